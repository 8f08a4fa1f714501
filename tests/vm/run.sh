#!/usr/bin/env bash
# Runs the tests that need their own kernel, in virtual machines, with dist/masterd or MASTERD_BIN. Needs root.
# It also needs two idle cores: in a guest that gets less than half a core, the guards of masterd look frozen.
#   run.sh [watchdog|ipmi|bond|nfs|nfs_cleanup|unit_kinds|drbd|fencing|lvm]...
# DEBIAN=13 selects the system of the guests. Their kernel is always from the packages of this machine.
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
readonly PARTS=(watchdog ipmi bond nfs nfs_cleanup unit_kinds drbd fencing lvm)
[[ "$*" != --list ]] || exec printf '%s\n' "${PARTS[@]}"
((EUID == 0)) || { echo "tests/vm/run.sh needs root" >&2 && exit 1; }
# Longer than a wait of guests.sh, whose message is more precise.
: "${STAGE_SILENCE_S:=1200}"
# shellcheck source=tools/test/stages.sh
source tools/test/stages.sh

main() {
  local part
  (($# > 0)) || set -- "${PARTS[@]}"
  for part; do
    [[ " ${PARTS[*]} " == *" ${part} "* ]] || { echo "Unknown part ${part}; use one of: ${PARTS[*]}" >&2 && exit 64; }
  done
  tools/apt.sh curl=curl ip=iproute2 ssh=openssh-client mmdebstrap=mmdebstrap \
    mkfs.ext4=e2fsprogs pgrep=procps
  [[ "$*" == @(nfs_cleanup|drbd|fencing|lvm) ]] || tools/apt.sh qemu-system-x86_64=qemu-system-x86
  [[ " $* " != *" drbd "* ]] || tools/apt.sh psql=postgresql-client jq=jq
  [[ " $* " != *" fencing "* ]] || tools/apt.sh ipmi_sim=openipmi
  tests/vm/image.sh
  for part; do stage "${part}" unshare --net --mount "tests/vm/${part}.sh"; done
  summary
}

main "$@"

#!/usr/bin/env bash
# Operates clusters on fresh hosts with a real systemd, with the commands of the manual. Needs root.
#   cluster.sh [tarball|deb|user|faults|flink|PART]...
# PART runs tests/packages/PART.sh, such as flink_hosts.sh, with the directory of the packages as its argument.
# faults takes SEED, STEPS (30), FAILOVER_MS (raise it on a busy machine) and EARLIER, the tarball of the earlier release.
# flink needs MASTERD_FLINK_HOME from `make interop-extra`, and flink_hosts also the single binary in MASTERD_BIN.
# PACKAGES is a directory with an existing tarball and .deb.
# DEBIAN=12 or 13 selects the system of the hosts. The default is 12, and 13 for hardened_hosts.
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
readonly PARTS=(tutorial tarball deb user single_binary shipped_zookeeper secure backup faults dead_disks stalled_disk floating_ip unit_setup short_reserve unit_group unit_cases unit_recipes fencing fence_virsh fence_redfish systemd_unit alerts haproxy keepalived survivor removal shared_witness advice repeated_checks unfit_hosts unit_fit logout hardened_hosts peak_load)
[[ "$*" != --list ]] || exec printf '%s\n' "${PARTS[@]}"
((EUID == 0)) || { echo "tests/packages/cluster.sh needs root" >&2 && exit 1; }
# shellcheck source=tools/test/stages.sh
source tools/test/stages.sh
# shellcheck source=tests/support/debian.sh
source tests/support/debian.sh
tools/apt.sh curl=curl openssl=openssl ip=iproute2 ssh=openssh-client /sbin/mkfs.ext4=e2fsprogs

needs_packages() { # PART...
  local part
  for part; do [[ "${part}" == @(backup|fencing|fence_redfish|flink_hosts|hardened_hosts|repeated_checks|shared_witness|short_reserve|tutorial|unit_cases|unit_recipes) ]] || return 0; done
  return 1
}

# Whether CASES selects this file of unit_cases/cases, or a case in it.
has_cases_of() { # NAME
  local name
  for name in ${CASES:-$1}; do
    if [[ "${name}" == "$1" ]] || grep -q "^case_${name}()" "tests/packages/unit_cases/cases/$1.sh"; then return; fi
  done
  return 1
}

prepare_unit_cases() {
  local layers=(e2fsprogs)
  if has_cases_of databases; then layers+=(mariadb-server redis-server); fi
  if has_cases_of ocf || has_cases_of ocf_files || has_cases_of ocf_stops; then layers+=(resource-agents psmisc); fi
  if has_cases_of fencing || has_cases_of secure_upgrade || [[ -n "${FENCED:-}" ]]; then
    layers+=(fence-agents)
    tools/apt.sh ipmi_sim=openipmi
  fi
  tests/packages/image.sh "${layers[@]}"
  ! has_cases_of ocf_stops || tools/apt.sh python3=python3
  ! has_cases_of file_systems || tools/apt.sh /sbin/mkfs.xfs=xfsprogs /sbin/mkfs.btrfs=btrfs-progs
  ! has_cases_of file_systems || [[ ! -c /dev/mapper/control ]] || tools/apt.sh /sbin/lvm=lvm2
  ! has_cases_of upgrade || WITHOUT_MEMBERS="${WITHOUT_MEMBERS:-$(tests/support/earlier_release.sh 78575291)}"
  if has_cases_of upgrade || has_cases_of secure_upgrade; then
    WITHOUT_TEMPLATES="${WITHOUT_TEMPLATES:-$(tests/support/earlier_release.sh 62f1c9f6)}"
  fi
  ! has_cases_of secure_upgrade || PREVIOUS="${PREVIOUS:-$(tests/support/earlier_release.sh)}"
  if has_cases_of ocf; then
    WITH_RECIPE="${WITH_RECIPE:-$(tests/support/earlier_release.sh abce8636)}"
    [[ -n "${PACKAGES:-}" ]] || { tools/build/dist.sh "${HOSTTYPE}" && tools/build/packages.sh dist "${HOSTTYPE}" && PACKAGES=dist; }
  fi
  export PACKAGES WITH_RECIPE PREVIOUS WITHOUT_MEMBERS WITHOUT_TEMPLATES UNIT_CASE_LAYERS="${layers[*]}"
}

main() {
  local part script
  (($# > 0)) || set -- "${PARTS[@]}"
  [[ "$*" == @(backup|fencing|fence_redfish|short_reserve|tutorial|unit_cases|unit_recipes) ]] || tools/apt.sh bindfs=bindfs /usr/sbin/keepalived=keepalived /usr/sbin/nft=nftables
  if [[ -z "${PACKAGES:-}" ]] && needs_packages "$@"; then
    tools/build/dist.sh "${HOSTTYPE}"
    [[ "$*" == faults ]] || tools/build/packages.sh dist "${HOSTTYPE}"
  fi
  [[ " $* " != *" "@(backup|fencing|fence_redfish|short_reserve|tutorial|unit_cases|unit_recipes|repeated_checks|single_binary|hardened_hosts|shipped_zookeeper|secure|shared_witness|faults)" "* || -n "${MASTERD_BIN:-}" ]] || tools/build/binary.sh
  tests/packages/image.sh
  [[ " $* " != *" hardened_hosts "* ]] || DEBIAN="${DEBIAN:-13}" tests/packages/image.sh tcsh rust-coreutils
  [[ " $* " != *" "@(logout|unit_group|unit_recipes)" "* ]] || tests/packages/image.sh "postgresql-${POSTGRESQL}"
  [[ " $* " != *" "@(faults|fencing|fence_virsh)" "* ]] || tests/packages/image.sh e2fsprogs fence-agents
  [[ " $* " != *" tutorial "* ]] || tests/packages/image.sh ufw
  [[ " $* " != *" fence_redfish "* ]] || tests/packages/image.sh fence-agents python3-requests
  [[ " $* " != *" "@(faults|fencing|fence_virsh|fence_redfish)" "* ]] || tools/apt.sh ipmi_sim=openipmi openssl=openssl
  [[ " $* " != *" "@(faults|stalled_disk)" "* ]] || tools/apt.sh gcc=gcc /usr/include/stdio.h=libc6-dev
  [[ " $* " != *" unit_cases "* ]] || prepare_unit_cases
  [[ " $* " != *" unit_group "* ]] || tests/packages/image.sh --download nginx nginx nginx-common
  [[ " $* " != *" faults "* ]] || EARLIER="${EARLIER:-$(tests/support/earlier_release.sh 78575291)}"
  [[ " $* " != *" shipped_zookeeper "* ]] ||
    WITHOUT_JARS="${WITHOUT_JARS:-$(tests/support/earlier_release.sh 51bb9925)}"
  [[ " $* " != *" secure "* ]] || WITHOUT_KEY="${WITHOUT_KEY:-$(tests/support/earlier_release.sh 78575291)}"
  export EARLIER WITHOUT_JARS WITHOUT_KEY
  # The parts have no network, so all that they need is installed above.
  for part; do
    script=(tests/packages/daily_operation.sh "${part}")
    [[ "${part}" != faults ]] || script=(tests/packages/random_faults.sh)
    [[ ! -x "tests/packages/${part}.sh" ]] || script=("tests/packages/${part}.sh")
    stage "${part}" unshare --net --mount "${script[@]}" "${PACKAGES:-dist}"
  done
  summary
}

main "$@"

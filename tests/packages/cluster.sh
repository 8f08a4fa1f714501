#!/usr/bin/env bash
# Operates clusters on fresh hosts with a real systemd, with the commands of the manual. Needs root.
#   cluster.sh [tarball|deb|user|faults|flink|PART]...
# PART runs tests/packages/PART.sh, such as flink_hosts.sh, with the directory of the packages as its argument.
# faults takes SEED, STEPS (30), FAILOVER_MS (raise it on a busy machine) and EARLIER, the tarball of the earlier release.
# flink needs MASTERD_FLINK_HOME from `make interop-extra`, and flink_hosts also the single binary in MASTERD_BIN.
# PACKAGES is a directory with an existing tarball and .deb.
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
((EUID == 0)) || { echo "tests/packages/cluster.sh needs root" >&2 && exit 1; }
# shellcheck source=tools/test/stages.sh
source tools/test/stages.sh
tools/apt.sh curl=curl openssl=openssl ip=iproute2 ssh=openssh-client /sbin/mkfs.ext4=e2fsprogs

needs_packages() { # PART...
  local part
  for part; do [[ "${part}" == @(flink_hosts|hardened_hosts|tutorial|unit_cases|unit_recipes) ]] || return 0; done
  return 1
}

main() {
  local part script
  (($# > 0)) || set -- tutorial tarball deb user single_binary shipped_zookeeper secure faults dead_disks stalled_disk floating_ip unit_setup unit_group unit_cases unit_recipes systemd_unit alerts haproxy keepalived survivor removal advice unfit_hosts unit_fit logout hardened_hosts peak_load
  [[ "$*" == @(tutorial|unit_cases|unit_recipes) ]] || tools/apt.sh bindfs=bindfs /usr/sbin/keepalived=keepalived /usr/sbin/nft=nftables
  if [[ -z "${PACKAGES:-}" ]] && needs_packages "$@"; then
    tools/build/dist.sh "${HOSTTYPE}"
    [[ "$*" == faults ]] || tools/build/packages.sh dist "${HOSTTYPE}"
  fi
  [[ " $* " != *" "@(tutorial|unit_cases|unit_recipes|single_binary|hardened_hosts|shipped_zookeeper|secure|faults)" "* || -n "${MASTERD_BIN:-}" ]] || tools/build/binary.sh
  tests/packages/image.sh
  [[ " $* " != *" hardened_hosts "* ]] || tests/packages/image.sh --debian-13
  [[ " $* " != *" "@(logout|unit_group|unit_recipes)" "* ]] || tests/packages/image.sh postgresql-15
  [[ " $* " != *" unit_cases "* ]] || tests/packages/image.sh e2fsprogs
  if [[ " $* " == *" unit_cases "* && "${CASES:-}" != moves ]]; then
    tests/packages/image.sh mariadb-server redis-server
    export WITHOUT_MEMBERS="${WITHOUT_MEMBERS:-$(tests/packages/random_faults/earlier_release.sh 78575291)}"
    (rm -rf .cache/ocf && mkdir .cache/ocf && cd .cache/ocf && apt-get -qq download resource-agents)
  fi
  [[ " $* " != *" unit_group "* ]] || (rm -rf .cache/nginx && mkdir .cache/nginx && cd .cache/nginx && apt-get -qq download nginx nginx-common)
  [[ " $* " != *" faults "* ]] || EARLIER="${EARLIER:-$(tests/packages/random_faults/earlier_release.sh)}"
  [[ " $* " != *" shipped_zookeeper "* ]] ||
    WITHOUT_JARS="${WITHOUT_JARS:-$(tests/packages/random_faults/earlier_release.sh 51bb9925)}"
  [[ " $* " != *" secure "* ]] || WITHOUT_KEY="${WITHOUT_KEY:-$(tests/packages/random_faults/earlier_release.sh 78575291)}"
  export EARLIER WITHOUT_JARS WITHOUT_KEY
  for part; do
    script=(tests/packages/daily_operation.sh "${part}")
    [[ "${part}" != faults ]] || script=(tests/packages/random_faults.sh)
    [[ ! -x "tests/packages/${part}.sh" ]] || script=("tests/packages/${part}.sh")
    stage "${part}" unshare --net --mount "${script[@]}" "${PACKAGES:-dist}"
  done
  summary
}

main "$@"

#!/usr/bin/env bash
# Runs all fault tests with dist/masterd. --soak runs more rounds of each, and the endurance tests.
#   fault_suite.sh [--soak|--list|PART...]
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools faults="${tools}/faults.sh"
cd -- "${tools}/.."
# The longest faults print nothing while they last.
: "${STAGE_SILENCE_S:=7200}"
# shellcheck source=tools/test/stages.sh
source "${tools}/test/stages.sh"
readonly PARTS=(campaigns simulation disk_simulation crashes partitions state random hosts)

failed_seed_stages() {
  local seed
  while read -r seed; do
    SEED="${seed}" STEPS=30 stage "random faults, seed ${seed}" tests/packages/cluster.sh faults
  done < <(grep -v '^#' tests/packages/random_faults/failed_seeds.txt)
}

# The tests that must not run beside other clusters, whose daemons have the same priority, must withstand a busy program.
busy_stages() {
  local busy="${tools}/test/busy.sh"
  stage "peak load under the units" tests/packages/cluster.sh peak_load
  stage "freezes and load with a virtual IP address" tests/packages/cluster.sh stalls
  stage "short sessions beside busy loops" "${busy}" "${faults}" brief partition state --timeouts 2
  stage "loss of ZooKeeper beside busy loops" "${busy}" "${faults}" hosts standby+zk quorum
}

# A starved machine would itself be a fault, so groups that expect no failover have a part of their own.
run_part() { # PART
  case "$1" in
    campaigns) stage "all rounds and variants" "${tools}/test/suite.sh" --campaigns ;;
    simulation) stage "simulation" "${faults}" simulation --hours "${hours}" ;;
    disk_simulation) stage "simulation with a disk" "${faults}" simulation --disk --hours "$((hours / 10))" ;;
    crashes) stage "crashes, switchovers and short outages" "${faults}" crash switchover rolling brief "${rounds[@]}" ;;
    partitions) stage "partitions and freezes" "${faults}" partition random frozen "${rounds[@]}" ;;
    state) stage "state" "${faults}" state "${rounds[@]}" ;;
    random) STEPS="${steps}" stage "random faults, judged by a client" tests/packages/cluster.sh faults ;;
    hosts) stage "loss of hosts" "${faults}" hosts --parallel 6 ;;
    *) echo "Unknown part $1; use one of: ${PARTS[*]}" >&2 && exit 64 ;;
  esac
}

main() {
  local part rounds=() hours=25 steps=8 archive=.cache/quick-starts/zookeeper.jsa
  [[ "$*" != --list ]] || { printf '%s\n' "${PARTS[@]}" && return; }
  if [[ "${1:-}" == --soak ]]; then
    shift
    rounds=(--runs 50) hours=1000 steps=120
    MASTERD_TEST_FULL=1 stage "all tests on both kinds of server" "${tools}/test/suite.sh"
    MASTERD_TEST_FULL=1 stage "other clients" "${tools}/test/interop.sh"
    stage "load" "${faults}" hosts load
    busy_stages
    failed_seed_stages
  fi
  (($# > 0)) || set -- "${PARTS[@]}"
  for part; do
    [[ ! -e "${archive}" || "${part}" == campaigns ]] || export MASTERD_TEST_CLASS_ARCHIVE="${PWD}/${archive}"
    run_part "${part}"
  done
  summary
}

main "$@"

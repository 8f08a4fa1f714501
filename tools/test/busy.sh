#!/usr/bin/env bash
# Runs a test beside BUSY busy loops (25 per core) in one cpu cgroup: `busy.sh COMMAND...`. Needs root.
# The test gets the priority of the system units, because it forwards the traffic and starts the servers.
set -euo pipefail

root="$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
# shellcheck source=tests/support/cpu_groups.sh
source "${root}/tests/support/cpu_groups.sh"
# shellcheck source=tests/support/probes.sh
source "${root}/tests/support/probes.sh"
group="$(create_cpu_group "masterd-busy-$$")"
loops=()
trap 'kill "${loops[@]}"; wait_for 60 find "${group}" -type d -delete 2>/dev/null' EXIT

exec_in_group() { # COMMAND...
  echo "${BASHPID}" >"${group}/cgroup.procs"
  exec setpriv --pdeathsig TERM -- "$@"
}

main() {
  while ((${#loops[@]} < ${BUSY:-25 * $(nproc)})); do
    exec_in_group sh -c 'while :; do :; done' &
    loops+=($!)
  done
  (exec_in_group nice -n -40 env MASTERD_OWN_NICE=-20 "$@")
}

main "$@"

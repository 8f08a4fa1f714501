#!/usr/bin/env bash
# Units and a disk in difficult situations. CASES selects files of unit_cases/cases, such as `moves`,
# or their functions `case_NAME` by NAME. No case may leave two hosts with a part of the group at any moment.
# With FENCED=1, the cases of `full_group` have fencing, and so share their cluster with those of the file `fencing`.
# Raise FAILOVER_MS on a busy machine. PREVIOUS is the tarball of the previous release. FENCED=1 also applies to OCF
# resources. It takes more than two minutes, because each set of options needs a new cluster, and failovers wait for leases.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
# shellcheck source=tests/systemd/fenced_hosts.sh
source tests/systemd/fenced_hosts.sh
# shellcheck source=tests/systemd/unit_cases/machines.sh
source tests/systemd/unit_cases/machines.sh
# shellcheck source=tests/systemd/unit_cases/operator.sh
source tests/systemd/unit_cases/operator.sh
# shellcheck source=tests/systemd/unit_cases/varied_disks.sh
source tests/systemd/unit_cases/varied_disks.sh
trap 'show_failure "${BASH_SOURCE[0]##*/}:${LINENO} (${FUNCNAME[*]:-} ${BASH_LINENO[*]}): ${BASH_COMMAND}"' ERR
trap 'remove_volumes; remove_machines' EXIT

readonly DIRECTORY=tests/systemd/unit_cases/cases

# A summary repeats only the last lines. The output of the last command can be minutes old.
show_failure() { # PLACE
  local logs=("${hosts_dir}"/[12]/root/opt/masterd/log/*session*.log)
  tail -n 20 "${logs[@]}" "${OUTPUT}" || true
  echo "==> last warnings and leaders, at $(date -u +%T) <=="
  grep -E ' (WARN|ERROR) |leadership acquired' "${logs[@]}" | sed 's/^[^:]*-//' | sort -t : -k 2 | tail -n 12 || true
  echo "FAILED: $1"
} >&2

selected_cases() {
  local name
  for name in ${CASES:-$(basename -s .sh "${DIRECTORY}"/*.sh)}; do
    if [[ -e "${DIRECTORY}/${name}.sh" ]]; then grep -Po '^case_\K\w+' "${DIRECTORY}/${name}.sh"; else echo "${name}"; fi
  done
}

main() {
  local file name
  # shellcheck source=/dev/null
  for file in "${DIRECTORY}"/*.sh; do source "${file}"; done
  for name in $(selected_cases); do
    declare -F "case_${name}" >/dev/null || { echo "There is no case ${name}" >&2 && exit 64; }
  done
  create_machines
  for name in $(selected_cases); do
    "case_${name}"
    is_healthy
    was_never_doubled
    [[ -z "${controllers}" ]] || orders_are ''
    echo "ok: ${name}, after ${SECONDS} s"
  done
}

main

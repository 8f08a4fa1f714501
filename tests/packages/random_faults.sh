#!/usr/bin/env bash
# The part `faults` of cluster.sh, which calls it in new namespaces: `random_faults.sh PACKAGES`. This script owns the
# machines. random_faults/main.ts runs the test, and calls the functions of machines.sh through two pipes.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/packages/hosts.sh
source tests/packages/hosts.sh
# shellcheck source=tests/packages/fenced_hosts.sh
source tests/packages/fenced_hosts.sh
# shellcheck source=tests/packages/random_faults/machines.sh
source tests/packages/random_faults/machines.sh
export SEED="${SEED:-${SRANDOM}}"
readonly packages="$1" results="dist/faults-${SEED}"
driver=

finish() {
  # A stopped stage gets several signals.
  trap '' INT TERM
  trap - ERR
  set +e
  [[ -z "${driver}" ]] || kill "${driver}" 2>/dev/null
  stop_controllers
  switch_off "${!machines[@]}"
  keep_logs "${results}"
  remove_disks
  remove_hosts
  ((${#cpu_groups[@]} == 0)) || rmdir "${cpu_groups[@]}"
  echo "SEED=${SEED}: the record and the logs of the hosts are in ${results}"
}

main() {
  local call calls replies
  rm -rf -- "${results}" && mkdir -p "${results}"
  create_networks
  mkfifo "${hosts_dir}"/{calls,replies}
  NO_PROXY='*' tools/deno.sh run --no-check --allow-all tests/packages/random_faults/main.ts "${hosts_dir}" \
    "${results}" "${packages}"/masterd-*-linux-"${HOSTTYPE/aarch64/arm64}".tar.gz 3>"${hosts_dir}/calls" &
  driver=$!
  exec {calls}<"${hosts_dir}/calls" {replies}<>"${hosts_dir}/replies"
  while read -ra call -u "${calls}"; do
    "${call[@]}" </dev/null
    echo >&"${replies}"
  done
  wait "${driver}" || exit
}

trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"' ERR
trap finish EXIT
main

#!/usr/bin/env bash
# Prints the masters, the leader, the workers and all problems of the cluster. `--wait SECONDS` waits until the cluster
# is healthy. All arguments are passed to `masterd status`.
set -euo pipefail
# shellcheck source=bin/config.sh
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/config.sh"

main() {
  run_masterd status "$@"
}

main "$@"

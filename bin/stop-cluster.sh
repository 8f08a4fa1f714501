#!/usr/bin/env bash
# Stops the workers and masters on all hosts. --help describes the options.
set -euo pipefail
# shellcheck source=bin/config.sh
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/config.sh"

main() {
  run_masterd stop-cluster "$@"
}

main "$@"

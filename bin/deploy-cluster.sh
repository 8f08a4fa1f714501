#!/usr/bin/env bash
# Copies masterd, bin and conf to all other hosts. --help describes the options.
set -euo pipefail
# shellcheck source=bin/config.sh
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/config.sh"

main() {
  run_masterd deploy-cluster "$@"
}

main "$@"

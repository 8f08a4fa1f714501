#!/usr/bin/env bash
# Restarts all daemons, one at a time. --help describes the options.
set -euo pipefail
# shellcheck source=bin/config.sh
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/config.sh"

main() {
  run_masterd rolling-restart "$@"
}

main "$@"

#!/usr/bin/env bash
# Starts or stops a master on this host. Arguments after host and port are passed to `masterd jobmanager`.
set -euo pipefail
# shellcheck source=bin/config.sh
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/config.sh"

main() {
  control_daemon jobmanager.sh "$@"
}

main "$@"

#!/usr/bin/env bash
# Starts or stops a worker on this host. Arguments after `start` are passed to `masterd taskmanager`.
set -euo pipefail
# shellcheck source=bin/config.sh
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/config.sh"

main() {
  control_daemon taskmanager.sh "$@"
}

main "$@"

#!/usr/bin/env bash
# Stops the ZooKeeper servers of conf/zoo.cfg. --help describes the options.
set -euo pipefail
# shellcheck source=bin/config.sh
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/config.sh"

main() {
  run_masterd stop-zookeeper-quorum "$@"
}

main "$@"

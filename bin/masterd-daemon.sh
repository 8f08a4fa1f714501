#!/usr/bin/env bash
# Runs a command as a daemon with a pid file and a log file, and stops such daemons.
#
# Environment (timeouts with their defaults, in seconds):
#   MASTERD_START_TIMEOUT    30  until a daemon is ready; after that the start fails
#   MASTERD_STOP_TIMEOUT     40  between SIGTERM and SIGKILL, plus the command's stop timeout
#   MASTERD_LOCK_TIMEOUT     60  for another start or stop to finish, plus the same
#   MASTERD_RELEASE_TIMEOUT  15  for closing the ZooKeeper session of a dead master
# Set for daemons: MASTERD_READY_FILE, which they write when they are ready, and for masters MASTERD_SESSION_FILE, which
# remains after a crash, so that `masterd release` can close the session.
set -euo pipefail
# shellcheck source=bin/config.sh
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/config.sh"

main() {
  control_daemon masterd-daemon.sh "$@"
}

main "$@"

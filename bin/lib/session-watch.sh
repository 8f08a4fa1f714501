#!/usr/bin/env bash
# Waits until its parent process, a master, dies, and then runs `masterd release` if the session file still exists. Do
# not call it directly: it needs the SIGURG that the kernel sends when the parent dies (setpriv --pdeathsig),
# or an interval at which it checks its parent.
set -euo pipefail

release() {
  # The kernel sends the signal again for each thread of the master.
  trap '' URG
  [[ -e ${session_file} ]] || exit 0
  # The log may have been rotated since the start.
  [[ ! -w ${MASTERD_LOG_FILE:-} ]] || exec 2>>"${MASTERD_LOG_FILE}"
  exec "${MASTERD_BIN}" release --session-file "${session_file}" >/dev/null
}

main() { # PID SESSION_FILE [SECONDS]
  local idle_pipe stat
  readonly session_file="$2"
  # Until here, the kernel discards SIGURG.
  trap release URG
  # Nothing is ever written to this pipe, so that `read` blocks until a signal arrives.
  exec {idle_pipe}<> <(:)
  while :; do
    # First, because the master may have died before the trap was set.
    read -r stat </proc/self/stat
    [[ ${stat##*) } == ?" $1 "* ]] || release
    read -r -u "${idle_pipe}" ${3:+-t "$3"} || true
  done
}

main "$@"

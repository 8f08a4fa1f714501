#!/usr/bin/env bash
# Runs a command with the lowest priority: `idle.sh SECONDS COMMAND...`. It would starve on a busy machine, so it gets
# the normal priority after that time, which needs root.
set -euo pipefail

set_nice() { # VALUE
  local threads
  # With autogroups, Linux first divides the time between sessions, whatever the priority of their processes.
  echo "$1" >/proc/self/autogroup
  mapfile -t threads < <(grep -lE "\) . [0-9]+ [0-9]+ $$ " /proc/[0-9]*/task/*/stat | cut -d / -f 5)
  renice "$1" -p "${threads[@]}"
} &>/dev/null

[[ "$1" == --in-session ]] || exec setsid --wait "$0" --in-session "$@"
set_nice 19 || true
{ timeout "$2" tail --pid=$$ -f /dev/null || set_nice 0 || true; } &
exec "${@:3}"

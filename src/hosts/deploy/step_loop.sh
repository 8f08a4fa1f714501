#!/bin/bash
# Runs the steps on its input. Arguments: the installation directory, the idle timeout, the text that follows each step.
# A step ends with a zero byte, so one that arrives incompletely is not run. The first failure ends the shell, so the
# unread input of a step is never taken for the next step.
set -euo pipefail; shopt -s nullglob; export LC_ALL=C; exec 3<&0 </dev/null
# shellcheck disable=SC2034 # Steps use it.
home=$(realpath -m -- "$1")
readonly idle_seconds=$2 end_of_step=$3
while IFS= read -r -d '' -t "$idle_seconds" -u 3 step; do
  [[ -n $step ]] || continue
  eval "$step"
  printf '\0%s\0' "$end_of_step"
done

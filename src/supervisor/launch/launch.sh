#!/bin/sh
# Reads the command to run, and then replaces itself with it. Slow preparations,
# especially joining the cgroup, are done before the command is known. It follows require_program.sh.
#
# - Argument: the cgroup, or an empty string.
# - Input: the working directory, or an empty string; the file for standard input; a number and that many
#   NAME=VALUE; a number and that many arguments.
#   A string is encoded as a line `=STRING`; if it has several lines, all except the last
#   precede it as `+LINE`. If the input ends early, the guard is dead, and no command is run.
# - Output: one character before the output of the command: `0`, or the reason why it cannot run.
# - All variables start with masterd_, because the shell may pass them on to the command.
# - With LC_ALL=C, the shell reads bytes and accepts invalid UTF-8.
exec 2>/dev/null
if [ -n "$1" ]; then echo $$ >"$1/cgroup.procs"; fi
shift
unset NOTIFY_SOCKET WATCHDOG_USEC WATCHDOG_PID MASTERD_UNIT MASTERD_LOG_FILE MASTERD_READY_FILE MASTERD_SESSION_FILE
unset MASTERD_OWN_NICE MASTERD_SHELL_SETTINGS

# Reads the next string into masterd_text.
next() {
  masterd_text=
  while IFS= LC_ALL=C TMOUT=0 read -r masterd_line || exit; do
    masterd_text=$masterd_text${masterd_line#?}
    case $masterd_line in =*) return ;; esac
    masterd_text="$masterd_text
"
  done
}

next
masterd_directory=$masterd_text
next
masterd_input=$masterd_text
next
masterd_left=$masterd_text
while [ "$masterd_left" -gt 0 ]; do
  next
  export "${masterd_text?}"
  masterd_left=$((masterd_left - 1))
done
next
masterd_left=$masterd_text
while [ "$#" -lt "$masterd_left" ]; do
  next
  set -- "$@" "$masterd_text"
done

if [ -n "$masterd_directory" ] && ! CDPATH='' cd -- "$masterd_directory" >/dev/null; then refuse 5; fi
require_program "$1"
exec <>"$masterd_input" || exit
unset masterd_input masterd_text masterd_line masterd_directories masterd_directory masterd_left
printf 0
exec 2>&1
exec "$@"

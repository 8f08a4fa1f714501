#!/bin/sh
# Outlives the subreaper of a workload, and lets masterd clean up if that is killed. It is a shell because it only
# waits, with a hundredth of masterd's memory.
# Arguments: ID CGROUP SESSION_FILE MASTERD...; the second and third can be empty.
# Input: a pipe that only the subreaper holds open. Its last line is the state: idle, running [GROUP] or dismissed.
trap '' TERM INT HUP QUIT PIPE USR1 USR2
masterd_id=$1 masterd_cgroup=$2 masterd_file=$3 masterd_state=idle
shift 3
# Bash takes TMOUT, which hardened hosts export, as the timeout of `read`.
while TMOUT=0 read -r masterd_line; do masterd_state=${masterd_line}; done

# Built-in commands first, because the disk may be dead.
case ${masterd_state} in running\ *) kill -s KILL -- "-${masterd_state#* }" 2>/dev/null ;; esac
if [ -d "${masterd_cgroup}" ]; then
  echo 1 >"${masterd_cgroup}/cgroup.kill"
  # In the background, because the processes need a moment to exit.
  for masterd_pause in 0.01 0.1 1 10; do
    sleep "${masterd_pause}"
    find "${masterd_cgroup}" -depth -type d -exec rmdir {} +
    [ -d "${masterd_cgroup}" ] || break
  done &
fi 2>/dev/null

case ${masterd_state} in
  running*) exec "$@" release --workload "${masterd_id}" ${masterd_file:+--session-file "${masterd_file}"} ;;
  idle) if [ -e "${masterd_file}" ]; then exec "$@" release --session-file "${masterd_file}" 2>/dev/null; fi ;;
esac

#!/bin/sh
# Arguments: INODE MASTER_PID UNIT...
# Prints "PID own|other NAME" for the first process with that socket; "own" if it belongs to the
# master or a unit. The daemon does not read these files itself, because they can block.
inode=$1 master=$2
shift 2
pids=$(find /proc/[0-9]*/fd -maxdepth 1 -lname "socket:?${inode}?" | cut -d/ -f3 | sort -nu)
kind=other first=
for pid in ${pids}; do
  first=${first:-${pid}}
  for unit; do
    grep -qF "/${unit}" "/proc/${pid}/cgroup" && kind=own
  done
  # With a socket unit, systemd is the first, and the service the second.
  [ "${pid}" = 1 ] || break
done
[ -n "${first}" ] || exit 0
while [ "${pid:-0}" -gt 1 ]; do
  pid=$(sed -n 's/^PPid:[[:space:]]*//p' "/proc/${pid}/status")
  [ "${pid}" != "${master}" ] || kind=own
done
printf '%s %s %s\n' "${first}" "${kind}" "$(cat "/proc/${first}/comm")"

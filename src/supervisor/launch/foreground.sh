#!/bin/sh
# Joins the cgroup and replaces itself with the command. systemd sends watchdog and socket variables for one pid,
# which is that of masterd.
if [ -n "$1" ]; then echo $$ >"$1/cgroup.procs"; fi 2>/dev/null
shift
unset MASTERD_SHELL_SETTINGS
if [ -n "$WATCHDOG_PID" ]; then export WATCHDOG_PID=$$; fi
if [ "$LISTEN_PID" = "$PPID" ]; then export LISTEN_PID=$$; fi
exec "$@"

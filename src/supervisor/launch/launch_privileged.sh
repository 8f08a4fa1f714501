#!/bin/sh
# Does what another user could not: joins the cgroup, and gives that user the pipes, which the launch script and the
# command (as /dev/stdout) open again.
if [ -n "$0" ]; then echo $$ >"$0/cgroup.procs"; fi
chown "+$1" /proc/self/fd/0 /proc/self/fd/1
shift
exec "$@"

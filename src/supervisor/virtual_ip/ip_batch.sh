#!/bin/sh
# Runs each argument as a command of `ip`. Failover waits for every process, so one handles all addresses.
if ! command -v ip >/dev/null; then
  echo "ip is missing; install the package iproute2" >&2
  exit 1
fi
IFS='
'
commands="$*"
exec ip -oneline -batch - <<END
$commands
END

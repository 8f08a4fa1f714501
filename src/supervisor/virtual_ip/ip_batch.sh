#!/bin/sh
# Runs each argument as a command of `ip`. Failover waits for every process, so one handles all addresses.
IFS='
'
commands="$*"
exec ip -oneline -batch - <<END
$commands
END

#!/bin/sh
# Both hooks: `hook.sh claim|release`. The file stands for a shared disk that is mounted on this host.
echo "$1 of the shared disk"
[ "$1" = release ] || exec touch /var/tmp/claimed
[ -e /var/tmp/claimed ] || exit 0
[ -e /var/tmp/failing_hook ] || exec rm -f /var/tmp/claimed
echo "target is busy" >&2
exit 1

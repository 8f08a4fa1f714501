#!/bin/bash
# Prints a new directory for the sockets of ssh. When its input ends, it closes their connections and removes it. So it
# also cleans up after a masterd that was killed. Arguments: the lines of the file `defaults` in that directory.
trap '' HUP INT TERM PIPE
# Not TMPDIR: the path of a socket must be short, and on a local file system.
directory=$(mktemp -d /tmp/masterd-ssh.XXXXXXXX || mktemp -d /dev/shm/masterd-ssh.XXXXXXXX) || exit
printf '%s\n' "$@" >"$directory/defaults" && echo "$directory"
exec >/dev/null
cat
find "$directory" -type s -print0 | xargs -0 -P 8 -I SOCKET timeout -s KILL 5 ssh -F /dev/null -S SOCKET -O exit host
rm -rf -- "$directory"

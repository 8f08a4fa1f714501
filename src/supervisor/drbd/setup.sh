#!/bin/sh
# Prints the configured and the running settings of the resource $1, each line with a label. It changes nothing.
PATH=${PATH}:/usr/sbin:/sbin
label() { tr '\t' ' ' | sed "s/^/$1 /"; }
as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi; }

command -v drbdadm >/dev/null || exit 0
echo "tools yes"
sed -n 's/^version: /version /p' /proc/drbd 2>/dev/null
# Without the module, the tools would load it.
[ -e /proc/drbd ] || exit 0
# Unlike a dump, a dry run includes what the section common contributes.
as_root drbdadm --dry-run up "$1" 2>/dev/null | label file
as_root drbdadm --dry-run fence-peer "$1" 2>/dev/null | label handler
as_root drbdadm --dry-run sh-b-pri "$1" 2>/dev/null | label startup
running=$(as_root drbdsetup show "$1" 2>/dev/null)
printf '%s\n' "${running}" | label running
minor=$(printf '%s\n' "${running}" | sed -n 's/^[[:space:]]*device.*minor \([0-9]*\);/\1/p' | head -n 1)
[ -z "${minor}" ] || as_root drbdsetup get-gi "${minor}" 2>/dev/null | label generations
for unit in "$2" drbd.service; do systemctl is-enabled -- "${unit}" 2>/dev/null | label boot; done

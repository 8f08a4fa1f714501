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
as_root drbdsetup show "$1" 2>/dev/null | label running
# drbdadm reads the files of all resources, and exits with 10 after an error in any of them.
backing=$(as_root drbdadm sh-ll-dev "$1" 2>/dev/null)
[ $? != 10 ] || as_root drbdadm sh-ll-dev "$1" 2>&1 | label invalid
[ ! -b "${backing}" ] || echo "backing yes"
for unit in "$2" drbd.service; do systemctl is-enabled -- "${unit}" 2>/dev/null | label boot; done
# Since drbd-utils 9.31.
[ ! -L "/etc/systemd/system/drbd-configured.target.wants/$2" ] || systemctl is-enabled drbd-configured.target | label group
systemctl show -p ActiveState,ExecMainStatus -- "${2%.target}.service" 2>/dev/null | label service

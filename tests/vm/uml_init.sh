#!/bin/sh
# The first process of a guest of uml.sh. The kernel sets `guest` and `home` from its command line.
# shellcheck disable=SC2154
set -e
export PATH=/usr/sbin:/usr/bin
ip address add "10.78.0.${guest}/24" dev eth0
ip link set eth0 up
# The clock falls behind while the kernel starts. A new file of the host has the right time.
mount -t hostfs -o "${home}" host /mnt
date --set "$(date --reference "$(mktemp -p /mnt)" --rfc-3339 ns)" >/dev/null
umount /mnt
mount -t sysfs sys /sys
modprobe softdog nowayout=0
# This kernel lacks CONFIG_WATCHDOG_SYSFS, so nothing shows whether softdog is armed. masterd accepts that only of
# ipmi_watchdog, so these two files imitate its parameters. The device, and the reset, are those of softdog.
mount -t tmpfs parameters /sys/module
mkdir -p /sys/module/ipmi_watchdog/parameters
echo N >/sys/module/ipmi_watchdog/parameters/nowayout
echo reset >/sys/module/ipmi_watchdog/parameters/action
exec /sbin/init

#!/usr/bin/env bash
# Self-fencing with a device of Linux's watchdog framework.
set -euo pipefail
# shellcheck source=tests/vm/fenced_master.sh
source tests/vm/fenced_master.sh

# The driver is blacklisted, as on Ubuntu. After the first boot, only the unit of the manual loads it.
boot_with_device() {
  boot 1 -device i6300esb
  if ! on 1 test -e /etc/modprobe.d/watchdog.conf; then
    on 1 "set -e; echo blacklist i6300esb >/etc/modprobe.d/watchdog.conf
$(sed -n 's/softdog/i6300esb/; /^cat .*watchdog-driver/,/^systemctl/p' docs/fencing.md); sync"
  fi
  on 1 test -c /dev/watchdog
}

device_is() { [[ "$(on 1 cat /sys/class/watchdog/watchdog0/state)" == "$1" ]]; }

test_without_systemd() {
  on 1 start-master
  for _ in 1 2 3; do
    lead_in_guest
    await move_to 254
    expect_no_reset switchover
  done
  for _ in 1 2 3; do
    lead_in_guest
    on 1 pkill -KILL -F /run/master.pid
    expect_no_reset crash
    on 1 start-master
  done
  lead_in_guest
  disconnect 1
  expect_no_reset partition
  lead_in_guest
  on 1 'mountpoint -q /mnt && sync && cd /mnt && setsid -f sleep infinity &>/dev/null'
  disconnect 1
  expect_reset "partition with a busy mount"
  boot_with_device
  on 1 start-master
  lead_in_guest
  on 1 'exec pkill -STOP -f masterd'
  expect_reset "all of masterd frozen"
}

test_program_units() {
  on 1 bash -e <<'END'
cd /opt/masterd
rm -r /etc/systemd/system/masterd-jobmanager@*
sed -i -E '/jobmanager.(command|after-stop):/d' conf/flink-conf.yaml
printf 'masterd.jobmanager.%s\n' 'units: mnt.mount shop' 'stop-timeout: 90 s' >>conf/flink-conf.yaml
echo 'tmpfs /mnt tmpfs noauto' >>/etc/fstab
printf '[Service]\nWorkingDirectory=/mnt\nExecStart=sleep infinity\nExecStop=touch /stopped\n' >/etc/systemd/system/shop.service
systemctl daemon-reload
MASTERD_START_TIMEOUT=300 ./masterd install-units --local --start
END
  lead_in_guest
  on 1 systemctl reboot || true
  await test -s "${work}/started" -a -s "${work}/1/reset"
  grep -a 'reboot: Restarting system' "${work}/1/console"
  boot_with_device
  on 1 'test -e /stopped && ! mountpoint -q /mnt && ! grep -E "ERROR|cannot stop" /opt/masterd/log/*.log'
  echo "ok: a reboot of the leader stops its units gracefully"

  lead_in_guest
  on 1 'mountpoint -q /mnt && sync && cd /mnt && setsid -f sleep infinity &>/dev/null'
  disconnect 1
  expect_reset "partition with a busy mount unit"
}

main() {
  boot_with_device
  install_masterd
  test_without_systemd
  boot_with_device
  test_unit
  test_program_units
}

main "$@"

#!/usr/bin/env bash
# Self-fencing with ipmi_watchdog and QEMU's management controller.
set -euo pipefail
# shellcheck source=tests/vm/fenced_master.sh
source tests/vm/fenced_master.sh

boot_with_controller() {
  boot 1 -device ipmi-bmc-sim,id=bmc -device isa-ipmi-kcs,bmc=bmc
  on 1 modprobe -a ipmi_si ipmi_devintf ipmi_watchdog
  await on 1 test -c /dev/watchdog
}

# The driver does not tell, so this asks the controller.
device_is() { # active|inactive
  local -A patterns=([active]='Running.*Hard Reset' [inactive]='No action')
  [[ "$(on 1 ipmitool mc watchdog get)" =~ ${patterns[$1]} ]]
}

test_refusals() {
  local parameters=/sys/module/ipmi_watchdog/parameters
  on 1 "echo 1 >${parameters}/nowayout && echo none >${parameters}/action && systemctl start ${UNIT}"
  await guest_says 'cannot be disarmed'
  on 1 "echo 0 >${parameters}/nowayout"
  await guest_says 'action=none'
  on 1 "echo reset >${parameters}/action"
  await ask 1 standby
  on 1 "systemctl stop ${UNIT} && ! dmesg | grep 'not stopping watchdog'"
  echo "ok: nowayout=1 and action=none are refused"
}

# systemd restarts the daemon meanwhile, which must neither feed nor disarm the device.
test_as_in_manual() {
  local seconds
  lead_in_guest
  sed -n '/^sync; touch/,/^SECONDS=/p' docs/fencing.md | on 1 bash >"${work}/seconds" || true
  expect_reset "crash with a failing hook"
  read -r seconds _ < <(tail -n 1 "${work}/seconds")
  ((seconds >= 14 && seconds <= 29))
  echo "ok: the test of the manual shows ${seconds} s for a timeout of 28 s"
}

main() {
  boot_with_controller
  install_masterd
  test_refusals
  test_unit
  on 1 systemctl start "${UNIT}"
  lead_in_guest
  disconnect 1
  expect_no_reset partition
  test_as_in_manual
  boot_with_controller
  on 1 "touch /run/fail-after-stop && systemctl start ${UNIT}"
  await guest_says 'the watchdog would reset its host'
  expect_no_reset "a hook that still fails after the reset"
  on 1 rm /run/fail-after-stop
  lead_in_guest
  on 1 touch /run/fail-after-stop
  disconnect 1
  expect_reset "partition with a failing hook"
}

main "$@"

#!/usr/bin/env bash
# Self-fencing with Linux's driver and an emulated device: `tools/faults.sh watchdog`. One master runs in the guest.
# ZooKeeper and a master without a watchdog run outside. Emulation is slow, so all timeouts are long.
# With the argument `units`, it tests only masterd.jobmanager.units.
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/watchdog/guest.sh
source tests/watchdog/guest.sh
readonly UNIT=masterd-jobmanager@8081 LIMIT_S=600 masterd="${work}/masterd/masterd"
daemons=()

install_masterd() {
  local conf="${work}/masterd/conf"
  mkdir -p "${conf}"
  cp "${MASTERD_BIN:-dist/masterd}" "${masterd}"
  cp -r bin conf/systemd tests/watchdog/install.sh "${work}/masterd"
  printf '%s:8081\n' "${GUEST}" "${HERE}" >"${conf}/masters"
  printf '%s\n' tickTime=1000 maxSessionTimeout=90000 clientPort=2181 "server.0=${HERE}:2888:3888" >"${conf}/zoo.cfg"
  cat >"${conf}/flink-conf.yaml" <<END
high-availability: zookeeper
high-availability.zookeeper.quorum: ${HERE}:2181
high-availability.zookeeper.client.session-timeout: 90 s
masterd.zookeeper.tick-time: 1 s
masterd.zookeeper.server: embedded
high-availability.storageDir: "zookeeper:"
masterd.failsafe: true
masterd.jobmanager.stop-grace: 1 s
END
  tar -C "${work}" -c masterd | in_guest 'tar -C /opt -x && /opt/masterd/install.sh'
  echo "masterd.jobmanager.command: sh -c 'date +%s%3N >${work}/started; exec sleep infinity'" >>"${conf}/flink-conf.yaml"
  export MASTERD_HOME="${work}/masterd" MASTERD_CONF_DIR="${conf}"
  "${masterd}" zookeeper &>"${work}/zookeeper.log" &
  daemons+=($!)
  "${masterd}" jobmanager --host "${HERE}" --webui-port 8081 &>"${work}/master.log" &
  daemons+=($!)
  await ask "${HERE}" leader
}

ask() { sleep 1 && curl -fsm 20 --noproxy '*' "http://$1:8081/$2"; }
await() { wait_for "${LIMIT_S}" "$@" >/dev/null || { echo "Timeout: $*" >&2 && false; }; }
guest_says() { [[ "$(ask "${GUEST}" api/v1/status)" == *"$1"* ]]; }
device_is() { [[ "$(in_guest cat /sys/class/watchdog/watchdog0/state)" == "$1" ]]; }
move_to() { ask "$1" leader || { "${masterd}" switchover --to "$1:8081" &>>"${work}/switchover.log" && false; }; }

lead_in_guest() {
  await ask "${GUEST}" standby
  await move_to "${GUEST}"
  device_is active
  rm "${work}/started"
}

expect_no_reset() { # FAULT
  await test -s "${work}/started"
  connect
  [[ ! -e "${work}/reset" ]]
  wait_for 30 device_is inactive
  echo "ok: $1: disarmed, no reset"
}

expect_reset() { # FAULT
  await test -s "${work}/started"
  [[ -s "${work}/reset" ]]
  local ahead_ms=$(($(<"${work}/started") - $(<"${work}/reset")))
  ((ahead_ms > 0))
  echo "ok: $1: reset ${ahead_ms} ms before the next command started"
}

test_unit() {
  in_guest "cd /opt/masterd && chown -R masterd state && touch state/broken && systemctl start ${UNIT}"
  await guest_says 'the watchdog would reset its host'
  expect_no_reset "a hook that is broken from the start"
  in_guest rm /opt/masterd/state/broken
  lead_in_guest
  in_guest systemctl kill --kill-who main --signal KILL "${UNIT}"
  expect_no_reset "crash under the unit"
  lead_in_guest
  in_guest systemctl stop "${UNIT}"
  expect_no_reset "stop of the unit"
}

test_without_systemd() {
  in_guest start-master
  for _ in 1 2 3; do
    lead_in_guest
    await move_to "${HERE}"
    expect_no_reset switchover
  done
  for _ in 1 2 3; do
    lead_in_guest
    in_guest pkill -KILL -F /run/master.pid
    expect_no_reset crash
    in_guest start-master
  done
  lead_in_guest
  disconnect
  expect_no_reset partition
  lead_in_guest
  in_guest 'mountpoint -q /mnt && sync && cd /mnt && setsid -f sleep infinity &>/dev/null'
  disconnect
  expect_reset "partition with a busy mount"
  boot
  in_guest start-master
  lead_in_guest
  in_guest 'exec pkill -STOP -f masterd'
  expect_reset "all of masterd frozen"
}

test_program_units() {
  in_guest bash -e <<'END'
cd /opt/masterd
rm -r /etc/systemd/system/masterd-jobmanager@*
sed -i -E '/jobmanager.(command|after-stop):/d' conf/flink-conf.yaml
printf 'masterd.jobmanager.%s\n' 'units: mnt.mount shop' 'stop-timeout: 90 s' >>conf/flink-conf.yaml
echo 'tmpfs /mnt tmpfs noauto' >>/etc/fstab
printf '[Service]\nWorkingDirectory=/mnt\nExecStart=sleep infinity\nExecStop=touch /stopped\n' >/etc/systemd/system/shop.service
systemctl daemon-reload
./masterd install-units --local --start
END
  lead_in_guest
  in_guest systemctl reboot || true
  await test -s "${work}/started" -a -s "${work}/reset"
  grep -a 'reboot: Restarting system' "${work}/console"
  boot
  in_guest 'test -e /stopped && ! mountpoint -q /mnt && ! grep -E "ERROR|cannot stop" /opt/masterd/log/*.log'
  echo "ok: a reboot of the leader stops its units gracefully"

  lead_in_guest
  in_guest 'mountpoint -q /mnt && sync && cd /mnt && setsid -f sleep infinity &>/dev/null'
  disconnect
  expect_reset "partition with a busy mount unit"
}

finish() {
  if (($? != 0)); then
    echo "FAILED" >&2
    tail -n 30 "${work}"/{console,*.log} || true
    connect
    in_guest "journalctl -n 60 -u ${UNIT}; tail -n 60 /var/log/master.log /opt/masterd/log/*.log" || true
  fi
  power_off
  kill "${daemons[@]}" 2>/dev/null || true
  wait
  rm -rf -- "${work}"
}

main() {
  trap finish EXIT
  create_guest
  boot
  install_masterd
  if [[ "${1:-}" != units ]]; then
    test_without_systemd
    boot
    test_unit
  fi
  test_program_units
}

main "$@"

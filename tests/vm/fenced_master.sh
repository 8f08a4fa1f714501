# shellcheck shell=bash
# A master with a watchdog in guest 1, and one without it outside. Emulation is slow, so all timeouts are long.
# Sourced by a script that defines `device_is active|inactive`.

# shellcheck source=tests/vm/guests.sh
source tests/vm/guests.sh
readonly UNIT=masterd-jobmanager@8081 masterd="${work}/masterd/masterd"

install_masterd() {
  local conf="${work}/masterd/conf"
  mkdir -p "${conf}"
  cp "${BINARY}" "${masterd}"
  cp -r bin conf/systemd tests/vm/watchdog_install.sh "${work}/masterd"
  printf '%s:8081\n' 10.78.0.1 "${HERE}" >"${conf}/masters"
  start_zookeeper 1
  cp "${work}/zookeeper/conf/zoo.cfg" "${conf}"
  cat >"${conf}/flink-conf.yaml" <<END
high-availability: zookeeper
high-availability.zookeeper.quorum: ${HERE}:2181
high-availability.zookeeper.client.session-timeout: 90 s
masterd.zookeeper.tick-time: 1 s
high-availability.storageDir: "zookeeper:"
masterd.failsafe: true
masterd.jobmanager.stop-grace: 1 s
END
  tar -C "${work}" -c masterd | on 1 'tar -C /opt -x && /opt/masterd/watchdog_install.sh'
  echo "masterd.jobmanager.command: sh -c 'date +%s%3N >${work}/started; exec sleep infinity'" >>"${conf}/flink-conf.yaml"
  export MASTERD_HOME="${work}/masterd" MASTERD_CONF_DIR="${conf}"
  "${masterd}" jobmanager --host "${HERE}" --webui-port 8081 &>"${work}/master.log" &
  daemons+=($!)
  await ask 254 leader
}

guest_says() { [[ "$(ask 1 api/v1/status)" == *"$1"* ]]; }
move_to() { ask "$1" leader || { "${masterd}" switchover --to "10.78.0.$1:8081" &>>"${work}/switchover.log" && false; }; }

lead_in_guest() {
  await ask 1 standby
  await move_to 1
  device_is active
  rm "${work}/started"
}

expect_no_reset() { # FAULT
  await test -s "${work}/started"
  connect 1
  [[ ! -e "${work}/1/reset" ]]
  wait_for 30 device_is inactive
  echo "ok: $1: disarmed, no reset"
}

expect_reset() { # FAULT
  await test -s "${work}/started"
  was_reset 1
  local ahead_ms=$(($(<"${work}/started") - $(<"${work}/1/reset")))
  ((ahead_ms > 0))
  echo "ok: $1: reset ${ahead_ms} ms before the next command started"
}

test_unit() {
  on 1 "cd /opt/masterd && chown -R masterd state && touch /run/fail-after-stop && systemctl start ${UNIT}"
  await guest_says 'the watchdog would reset its host'
  expect_no_reset "a hook that is broken from the start"
  on 1 rm /run/fail-after-stop
  lead_in_guest
  on 1 systemctl kill --kill-who main --signal KILL "${UNIT}"
  expect_no_reset "crash under the unit"
  lead_in_guest
  on 1 systemctl stop "${UNIT}"
  expect_no_reset "stop of the unit"
}

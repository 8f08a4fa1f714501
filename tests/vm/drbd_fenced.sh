#!/usr/bin/env bash
# Follows docs/drbd.md with a fence agent, on two guests with the real DRBD and fence_ipmilan. The checks are those of
# drbd.sh. CASES selects functions `case_NAME` by NAME.
set -euo pipefail
# shellcheck source=tests/vm/drbd_guide.sh
source tests/vm/drbd_guide.sh

expect_orders() { # ORDERS
  await orders_are "$1"
  forget_orders
}

report() { echo "$1: no commit for $(outage_ms) ms"; }

# The agent sends no order to a host that is off.
case_power_of_leader() {
  begin_fault
  power_off "${leader}"
  expect_takeover
  report 'power cut'
  orders_are ''
  start_guest "${leader}"
}

case_cut_off_leader() {
  begin_fault
  cut_link
  disconnect "${leader}"
  expect_takeover
  report 'cut-off leader'
  expect_orders "${leader} off ${leader} on"
}

case_paused_leader() {
  begin_fault
  pause_guest "${leader}"
  expect_takeover
  report 'paused leader'
  expect_orders "${leader} off ${leader} on"
}

# No process of masterd can kill or feed, and the host still accepts connections.
case_frozen_leader() {
  begin_fault
  on "${leader}" 'cat >/run/freeze.sh && systemd-run -q -p Nice=-20 bash /run/freeze.sh' <<'END'
shopt -s globstar dotglob
unit=$(echo /sys/fs/cgroup/system.slice/masterd-*-jobmanager-*.service)
while sleep 0.1; do
  for file in "${unit}"/**/cgroup.procs /sys/fs/cgroup/system.slice/guard-masterd-*/cgroup.procs; do
    while read -r pid; do kill -STOP "${pid}"; done <"${file}"
  done 2>/dev/null
done
END
  # The guest stays off after its reset, and its controller says so.
  await was_reset "${leader}"
  expect_takeover
  report 'frozen leader'
  orders_are ''
  start_guest "${leader}"
}

# It is reachable, so the successor waits for its unmount, which ends after the lease.
case_leader_without_zookeeper() {
  local n
  begin_fault
  for n in "${standby}" 3; do on "${leader}" ip rule add to "10.78.0.${n}" dport 2181-3888 blackhole; done
  on "${leader}" ip rule add sport 2888-3888 blackhole
  expect_takeover
  report 'leader without ZooKeeper'
  not was_reset "${leader}"
  orders_are ''
  on "${leader}" 'for _ in 1 2 3; do ip rule delete blackhole; done'
}

case_crash() {
  begin_fault
  crash
  expect_takeover
  report crash
  not was_reset "${leader}"
  orders_are ''
}

# expect_recovery fails if the successor was promoted before the reset.
case_dead_device() {
  stop_controller "${leader}"
  begin_fault
  cut_link
  disconnect "${leader}"
  # The agent takes almost the whole wait to give up, so the status that follows is too brief to catch.
  await status_has 'any(.findings[]; .name == "fence-pending")'
  expect_takeover
  report 'cut-off leader with a dead device'
  was_reset "${leader}"
  start_controller "${leader}" "${work}/${leader}"
  start_guest "${leader}"
}

# The lease ends, and the former leader records its replica late, so that it can unmount. The servers stay connected,
# because the time of their election varies.
case_standby_and_zookeeper() {
  on "${leader}" 'ip rule add pref 10 table local && ip rule delete pref 0'
  begin_fault
  on "${leader}" 'ip rule add pref 5 dport 2181 blackhole; sleep 10; ip rule delete pref 5' &
  power_off "${standby}"
  wait $!
  await is_served_or_reset
  not was_reset "${leader}"
  report 'standby lost, and 10 s without ZooKeeper'
  on "${leader}" 'ip rule add pref 0 table local && ip rule delete pref 10'
  start_guest "${standby}"
}

# With ZooKeeper's election and the unmount, this can take longer than the watchdog waits.
case_standby_and_witness() {
  begin_fault
  disconnect 3
  power_off "${standby}"
  sleep 12
  connect 3
  await is_served_or_reset
  if was_reset "${leader}"; then
    echo "reset after $(($(<"${work}/${leader}/reset") - fault_ms)) ms"
    start_guest "${leader}"
    expect_service
  fi
  report 'standby lost, and 12 s without the witness'
  start_guest "${standby}"
}

case_standby_and_witness_until_reset() {
  begin_fault
  disconnect 3
  power_off "${standby}"
  await was_reset "${leader}"
  echo "reset after $(($(<"${work}/${leader}/reset") - fault_ms)) ms without the standby and the witness"
  connect 3
  start_guest "${leader}"
  expect_service
  start_guest "${standby}"
}

is_served_or_reset() { wait_for 5 has_written $(($(write_count) + 10)) || was_reset "${leader}"; }

lose_standby() {
  local before
  give_zookeeper_to_standby
  before="$(invocation_of "postgresql@${POSTGRESQL}-main")"
  begin_fault
  power_off "${standby}"
  expect_degraded
  report "standby with ZooKeeper's leader"
  (($(outage_ms) <= 5000))
  start_guest "${standby}"
  await is_healthy
  [[ "$(invocation_of "postgresql@${POSTGRESQL}-main")" == "${before}" ]]
  orders_are ''
}

case_standby() {
  for _ in 1 2 3 4 5; do lose_standby; done
}

main() {
  local name
  select_cases "$0"
  start_hosts
  start_controllers
  create_resource
  copy_binary
  # init would set that key on physical hosts.
  run "$(page 'masterd init') -D masterd.jobmanager.fence-fallback=watchdog; $(fence_files 1 2)"
  run 'grep -q "session-timeout: 6 s" conf/flink-conf.yaml'
  start_cluster
  start_timed_client
  expect_recovery
  for name in ${CASES}; do run_case "${name}"; done
}

main "$@"

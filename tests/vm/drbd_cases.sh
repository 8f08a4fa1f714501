# shellcheck shell=bash
# The cases of drbd.sh, in their order. Each begins with a healthy cluster, and leaves the repair of the networks to
# `expect_recovery`. Sourced.
# shellcheck disable=SC2154

case_switchover() {
  masterd switchover --to "host${standby}:8081" &>>"${work}/switchover.log"
  expect_takeover
}

case_crash() {
  crash
  expect_takeover
}

case_witness() {
  kill_server 3
  expect_service
  await masterd switchover --to "host${standby}:8081" &>>"${work}/switchover.log"
  expect_takeover
  start_server 3
}

reboot_guests() { # N...
  local n
  for n; do on "${n}" systemctl reboot || true; done
  for n; do
    await was_reset "${n}"
    grep -aq 'reboot: Restarting system' "${work}/${n}/console"
    start_guest "${n}"
  done
}

case_reboot_of_leader() {
  reboot_guests "${leader}"
  expect_takeover
}

case_reboot_of_standby() {
  reboot_guests "${standby}"
  expect_service
  is_primary "${leader}"
}

case_reboot_of_both() { reboot_guests 1 2; }

# "Maintenance of a host" in docs/operations.md. At a boot, the logical volume can appear after DRBD has tried it.
case_maintenance() {
  local n
  for n in "${standby}" "${leader}"; do
    on $((3 - n)) "cd /opt/masterd; ./masterd maintenance on host${n} --reason 'new kernel'"
    reboot_guests "${n}"
    expect_service
    await_boot "${n}"
    on $((3 - n)) "cd /opt/masterd; ./masterd maintenance off host${n} && ./masterd start-cluster --wait" >>"${work}/maintenance.log"
  done
}

case_power_of_leader() {
  lose_guest "${leader}"
  expect_takeover
}

case_power_of_both() {
  local n
  cut_link
  for n in 1 2; do power_off "${n}"; done
  repair_link
  for n in 1 2; do start_guest "${n}"; done
}

# DRBD still has its link, so the leader can unmount.
case_partition() {
  disconnect "${leader}"
  expect_takeover
  not was_reset "${leader}"
}

case_partition_with_link() {
  disconnect "${leader}"
  cut_link
  await was_reset "${leader}"
  lose_guest "${leader}"
  expect_takeover
}

# The leader cannot unmount, so only its reset prevents two primaries. Its earlier daemon has left a magic character in
# the watchdog; see uml_init.sh.
case_crash_with_link() {
  on "${standby}" systemctl restart "'masterd-*-jobmanager-*'"
  await is_healthy
  case_switchover
  await is_healthy
  await find_roles
  cut_link
  on "${leader}" "systemctl kill --kill-who main --signal KILL 'masterd-*-jobmanager-*'"
  await was_reset "${leader}"
  start_guest "${leader}"
}

# The service must wait for the leader, and must then return without the link.
lose_only_replica() { # [COMMAND TO RUN MEANWHILE]...
  lose_guest "${leader}"
  connect "${standby}"
  expect_no_takeover
  "$@"
  connect "${leader}"
  expect_service
  is_primary "${leader}"
}

case_link_then_leader() {
  cut_link
  expect_degraded
  lose_only_replica
}

# This is also the power cut of the standby.
case_standby_then_leader() {
  lose_guest "${standby}"
  expect_degraded
  lose_only_replica
}

# Without its leader, the standby attaches a disk that could not even store that it has failed.
case_disk_then_leader() {
  break_disk "${standby}"
  expect_degraded
  lose_guest "${leader}"
  repair_disk "${standby}"
  await on "${standby}" grep -q cs:WFConnection /proc/drbd
  on "${standby}" "$(page 'drbdadm attach')"
  expect_no_takeover
  connect "${leader}"
  expect_service
}

case_resync_then_leader() {
  on "${standby}" drbdsetup disk-options 0 --resync-rate=40k
  cut_link
  expect_degraded
  on "${leader}" dd if=/dev/zero of=/var/lib/postgresql/filler bs=1M count=16 conv=fsync status=none
  repair_link
  await status_has 'any(..; .connection? == "SyncTarget" and .syncedPercent != null)'
  expect_degraded
  lose_only_replica refused Inconsistent on "${standby}" "cd /opt/masterd; $(page 'promote-replica --force')"
  on "${standby}" drbdsetup disk-options 0 --resync-rate=50M
}

case_disk_of_leader() {
  break_disk "${leader}"
  expect_takeover
  await reports drbd-degraded warning
  repair_disk "${leader}"
  on "${leader}" "$(page 'drbdadm attach')"
}

case_operations() {
  cut_link
  expect_degraded
  refused 'replica of r0 has been behind' masterd switchover --to "host${standby}:8081"
  refused 'is refused: ' masterd maintenance on "host${leader}"
  refused 'No failover is possible' run ./masterd rolling-restart
  masterd pause >/dev/null
  refused 'failovers are paused' on "${standby}" "cd /opt/masterd; $(page 'promote-replica --force')"
  masterd resume >/dev/null
  is_primary "${leader}"
  expect_recovery

  # The pause keeps a leader without a disk, which then depends on the standby.
  masterd pause >/dev/null
  break_disk "${leader}"
  await reports drbd-degraded warning
  refused 'the service needs its replica' masterd maintenance on "host${standby}"
  expect_service
  repair_disk "${leader}"
  on "${leader}" "$(page 'drbdadm attach')"
  masterd resume >/dev/null
}

case_zookeeper_and_link() {
  local count
  on_each kill_server 1 2 3
  cut_link
  await reports drbd-blocked critical
  count="$(write_count)"
  not wait_for 10 has_written $((count + 1))
  on_each start_server "${standby}" 3
  was_reset "${leader}" || start_server "${leader}" || await was_reset "${leader}"
  await is_served_or_reset $((count + 10))
  if was_reset "${leader}"; then start_guest "${leader}"; fi
  expect_service
}

is_served_or_reset() { has_written "$1" || was_reset "${leader}"; }

# The backup calls both replicas current, and the standby has been UpToDate all the time.
case_restored_zookeeper() {
  on 3 "cd /opt/masterd/state/zookeeper-3 && cp -a version-2 /tmp && tar -C /tmp -c --remove-files version-2" >"${work}/backup.tar"
  cut_link
  expect_degraded
  restore_server "${leader}"
  lose_guest "${leader}"
  on "${standby}" systemctl stop "'masterd-*-jobmanager-*'"
  on_each restore_server "${standby}" 3
  on_each start_server "${standby}" 3
  start_master "${standby}"
  expect_no_takeover
}

restore_server() { # N
  kill_server "$1"
  on "$1" "cd /opt/masterd/state/zookeeper-$1 && rm -r version-2 && tar -x && sync -f ." <"${work}/backup.tar"
}

start_master() { start_daemon "$1" jobmanager; }

case_forced_promotion() {
  acknowledged >"${work}/replicated"
  cut_link
  expect_degraded
  lose_guest "${leader}"
  expect_no_takeover
  not on "${standby}" "cd /opt/masterd; $(page promote-replica)" &>"${work}/promote.log"
  grep -Eq 'since [0-9]{4}' "${work}/promote.log"
  not is_primary "${standby}"
  on "${standby}" "cd /opt/masterd; $(page 'promote-replica --force')"
  expect_takeover
  give_up_lost_writes 'forced promotion'
  not grep -qFf "${work}/lost" "${work}/replicated"
  [[ "$(masterd events)" == *'promotion of the replica forced'* ]]

  connect "${leader}"
  repair_link
  await had_split_brain
  await reports drbd-split-brain critical
  not masterd switchover --to "host${leader}:8081" &>>"${work}/switchover.log"
  on "${leader}" "set -e; $(page discard-my-data)"
  on "${standby}" "$(page 'drbdadm adjust')"
  await is_healthy
  echo 0 resolved >>"${work}/roles.log"
  masterd switchover --to "host${leader}:8081" &>>"${work}/switchover.log"
  await is_primary "${leader}"
}

# Shows that the test can fail: hooks replace the key, and the handler always agrees. No case can follow this one.
case_without_record() {
  local n
  for n in "${standby}" "${leader}"; do on "${n}" systemctl stop "'masterd-*-jobmanager-*'"; done
  for n in 1 2; do
    on "${n}" bash -e <<'END'
sed -i 's/fence-peer ".*"/fence-peer "exit 7"/' /etc/drbd.d/r0.res
sed -i '/jobmanager.drbd:/d' /opt/masterd/conf/flink-conf.yaml
printf 'masterd.jobmanager.%s: drbdadm %s r0\n' before-start primary after-stop secondary >>/opt/masterd/conf/flink-conf.yaml
rm -r /run/masterd-drbd
sync
END
  done
  for n in 1 2; do start_master "${n}"; done
  expect_service
  await find_roles
  # Each check of the resource would create this directory.
  for n in 1 2; do on "${n}" test ! -e /run/masterd-drbd; done
  cut_link
  await on "${leader}" grep -q Outdated /proc/drbd
  expect_service
  power_off "${leader}"
  expect_takeover
  give_up_lost_writes 'without the record'
}

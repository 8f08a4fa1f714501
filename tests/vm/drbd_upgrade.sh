#!/usr/bin/env bash
# Times power cuts of a database on DRBD with the previous release and only a watchdog. Then it upgrades that cluster,
# follows the manual to a fence agent and the short lease, times them again, and goes back. Needs an idle machine.
# PREVIOUS is the tarball of the previous release.
set -euo pipefail
# shellcheck source=tests/vm/drbd_guide.sh
source tests/vm/drbd_guide.sh
readonly ROUNDS=3

# Sets `median_ms`.
time_power_cuts() { # LABEL
  local times=()
  while ((${#times[@]} < ROUNDS)); do
    begin_fault
    power_off "${leader}"
    expect_takeover
    times+=("$(outage_ms)")
    echo "$1: first commit ${times[-1]} ms after a power cut, load $(cut -d ' ' -f 1 /proc/loadavg)"
    start_guest "${leader}"
    expect_recovery
  done
  median_ms="$(printf '%s\n' "${times[@]}" | sort -n | sed -n "$((ROUNDS / 2 + 1))p")"
  forget_orders
}

step() { # DESCRIPTION COMMANDS
  run "$2" &>>"${work}/steps.log"
  await_cluster
  expect_recovery
  not was_reset 1
  not was_reset 2
  orders_are ''
  on 1 sync && on 2 sync
  echo "ok: $1, after ${SECONDS} s"
}

main() {
  local before_ms shorten restore
  shorten="$(page 'watchdog-reserve: none' docs/fencing.md)" restore="$(page 'watchdog-reserve:/d' docs/fencing.md)"
  start_hosts
  start_controllers
  create_resource
  copy_binary
  on 1 'mv /opt/masterd/masterd /root/masterd; cat >/root/previous.tar.gz' <"${PREVIOUS}"
  run "tar -xzf /root/previous.tar.gz --strip-components 1; $(init_without_agent)"
  start_cluster
  start_timed_client
  expect_recovery
  time_power_cuts 'previous release'
  before_ms="${median_ms}"

  step upgrade '/root/masterd upgrade /root/masterd'
  run "mkdir -m 700 conf/fence; umask 077; $(fence_files 1 2)
    echo 'masterd.jobmanager.fence-agent: fence_ipmilan' >>conf/flink-conf.yaml; cp -p conf/flink-conf.yaml /root"
  refused 'watchdog-reserve: none needs .* which host1:8081 and host2:8081 did not confirm' run "${shorten}"
  step 'fence agent' 'cp -p /root/flink-conf.yaml conf; ./masterd deploy-cluster; ./masterd install-units; ./masterd rolling-restart'
  step 'short lease' "${shorten}"
  time_power_cuts 'this release'
  echo "ratio of the medians: ${median_ms} / ${before_ms} ms"
  ((median_ms * 10 <= before_ms * 4))

  step 'long lease' "${restore}"
  step downgrade './masterd upgrade /root/previous.tar.gz'
}

main "$@"

# shellcheck shell=bash
# A cluster with units on guests 1 and 2, and its faults. Each fault returns when the other guest leads. Sourced.

# shellcheck source=tests/vm/guests.sh
source tests/vm/guests.sh
# masterd assumes that other servers grant sessions of at most 20 ticks.
readonly TICK_S=8
# Options of `init`. Emulation makes a cleanup about ten times slower.
# shellcheck disable=SC2034
readonly EMULATED="--zookeeper ${HERE}:2181 -z test --failover-time 150s -D masterd.zookeeper.tick-time=${TICK_S}s" AFTER_STOP=25s
leader=
standby=

run() { on 1 "set -e; cd /opt/masterd; $*"; }

copy_binary() {
  local n
  on 1 install -D /dev/stdin /opt/masterd/masterd <"${BINARY}"
  for n in 1 2; do on "${n}" 'echo export MASTERD_START_TIMEOUT=300 MASTERD_SSH_TIMEOUT=500 >.bashrc'; done
}

find_roles() {
  for leader in 1 2; do
    standby=$((3 - leader))
    if ask "${leader}" leader && ask "${standby}" standby; then return; fi
  done
  return 1
}

await_takeover() { await ask "${standby}" leader; }

switchover() {
  # It is refused until the standby has started its guards.
  await run ./masterd switchover --to "host${standby}:8081" 2>>"${work}/switchover.log"
  await_takeover
}

crash() {
  on "${leader}" "systemctl kill --kill-who main --signal KILL 'masterd-*-jobmanager-*'"
  await_takeover
}

partition() {
  disconnect "${leader}"
  await_takeover
  connect "${leader}"
  # A lookup of its address that began during the partition can still fail.
  await_boot "${leader}"
}

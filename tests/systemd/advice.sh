#!/usr/bin/env bash
# The rows of tests/shell/advice/table.ts that need real hosts: each causes a finding, runs the commands of its advice
# as printed, and sees it end. Usage: `advice.sh PACKAGES`. ROWS selects rows.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"; enter masterd doctor' ERR
trap remove_hosts EXIT
readonly packages="$1"
here=1 advice=

at() { on "$1" "cd /opt/masterd && PATH=/opt/masterd:\$PATH && ${*:2}"; } # N COMMAND...
enter() { at "${here}" "$@"; }
prints() { grep -E -- "$1" <<<"$(enter "${@:2}" 2>&1 || true)"; } # PATTERN COMMAND...

has_finding() { # NAME PATTERN
  sleep 1
  advice="$(grep -oP "\"name\":\"$1\",\"severity\".*?\"advice\":\K.*?}" <<<"$(enter masterd doctor --json || true)")" &&
    [[ "${advice}" =~ $2 ]]
}
finds() { wait_for 180 has_finding "$1" "${2:-}" && echo "found: $1"; } # NAME [PATTERN]

# Runs the first command of the advice that starts with these words. VALUE replaces HOST or N.
follow() { # WORDS [VALUE]
  local command
  command="$(grep -oP "$1[^\`;)]*" <<<"${advice}" | sed -nE "1{s/\b(HOST|N)\b/${2:-}/;p}")"
  [[ -n "${command}" ]] && enter "${command}"
}

drift() {
  at 2 "echo 'masterd.jobmanager.ready-timeout: 77 s' >>conf/flink-conf.yaml"
  finds configuration-differs
  follow "masterd apply"
}

crashing_server() {
  at 3 "bin/zookeeper.sh stop && cd state/zookeeper-3/version-2 && cp currentEpoch /tmp && echo x >currentEpoch"
  on 3 "systemctl start --all 'masterd*zookeeper*'"
  finds servers-missing start-zookeeper-quorum
  wait_for 120 on 3 "sleep 1; systemctl show -p NRestarts 'masterd*zookeeper*' | grep -v =0"
  local output
  if output="$(follow "masterd start-zookeeper-quorum" 2>&1)"; then false; fi
  echo "${output}"
  [[ "${output}" == *currentEpoch*"keeps crashing"* && "${output}" != *"already running on host3"* ]]
  at 3 "cat /tmp/currentEpoch >state/zookeeper-3/version-2/currentEpoch"
  follow "masterd start-zookeeper-quorum"
  follow "masterd quorum-status"
}

restart_server() {
  follow "bin/zookeeper.sh stop" 1
  follow "bin/zookeeper.sh start" 1
}

full_volume() {
  local data=state/zookeeper-1
  enter "bin/zookeeper.sh stop && cp -a ${data} /root/data && mount -t tmpfs -o size=400m none ${data} &&
    cp -a /root/data/. ${data} && bin/zookeeper.sh start 1"
  enter "cp /dev/zero ${data}/filler || true"
  finds zookeeper-disk
  enter "rm ${data}/filler"
  restart_server
}

connection_limit() {
  enter "sed -i.before '/^maxClientCnxns/s/=.*/=1/' conf/zoo.cfg && bin/zookeeper.sh stop && bin/zookeeper.sh start 1"
  enter "systemd-run --unit client bash -c 'while sleep 0.1; do cat </dev/tcp/host1/2181; done'"
  finds connections-exhausted
  enter "systemctl stop client && mv conf/zoo.cfg.before conf/zoo.cfg"
  restart_server
}

no_link() {
  ip -n host2 link set service down
  finds virtual-ip-unusable
  grep "link of service is down" <<<"$(here=2 follow "masterd check-config" 2>&1 || true)"
  ip -n host2 link set service up
}

outdated_unit() {
  on 2 "sed -i '/^WatchdogSignal/d; /^TimeoutAbortSec/d' /etc/systemd/system/masterd*jobmanager*.service &&
    systemctl daemon-reload && systemctl restart 'masterd*jobmanager*'"
  finds unit-outdated
  follow "masterd install-units"
}

lone_survivor() {
  power_off 2 3
  finds no-quorum takeover
  follow "masterd takeover"
  finds failsafe-forced
  start_hosts 2 3
}

unlist() { enter "cp conf/masters /tmp && sed -i /host3/d conf/masters"; }
list_again() { enter "cp /tmp/masters conf && rm -f conf/witnesses && masterd deploy-cluster"; }
is_well() { wait_for 240 has_finding well ''; }

remove_unlisted() { # LEADER FINDING
  enter "masterd switchover $1:8081"
  unlist
  finds "$2"
  follow "masterd remove-host" host3
  is_well
  list_again
  enter "masterd start-cluster && masterd reload"
}
unlisted_standby() { remove_unlisted host1 unlisted-masters; }
unlisted_leader() { remove_unlisted host3 merged-clusters; }

removed_master() {
  power_off 3
  enter masterd remove-host host3
  start_hosts 3
  finds removed-master
  follow "masterd remove-host"
}

retirement() {
  enter "masterd stop-cluster && masterd start-zookeeper-quorum && masterd remove-units"
  finds retired
  if prints critical masterd doctor; then false; fi
  follow "masterd start-cluster"
}

lost_host() {
  power_off 3
  start_hosts 4
  finds host-down
  advice="${advice/NEW/host4}"
  follow "masterd add-host" host3
}

# Each host has a second link for the virtual IP address.
start_hosts() { # N...
  local n
  boot "$@"
  for n; do
    ip -n "host${n}" link add service up type veth peer cable
    ip -n "host${n}" link set cable up
    ip -n "host${n}" address add "10.78.0.${n}/24" dev service
  done
}

create_network
start_hosts 1 2 3
cat "${packages}"/masterd-*-linux-*.tar.gz | on 1 "mkdir /opt/masterd && tar -xz -C /opt/masterd --strip-components=1"
# The client of connection_limit has no key.
enter "masterd init host1 host2 host3 --no-secure --no-workers --failover-time 20s --command 'sleep infinity' --virtual-ip 10.78.0.9/24"
enter masterd install-units
is_well
for row in ${ROWS:-drift crashing_server full_volume connection_limit no_link outdated_unit lone_survivor \
  unlisted_standby unlisted_leader removed_master retirement lost_host}; do
  "${row}"
  is_well
  echo "ok: ${row}"
done

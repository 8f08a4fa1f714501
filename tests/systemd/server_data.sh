#!/usr/bin/env bash
# ZooKeeper's data on hosts with daemon units: growth, lost disks, boots, and setup without SSH. CASES selects cases.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"; run 1 ./masterd logs --lines 15' ERR
trap remove_hosts EXIT

readonly PROGRAM="--no-workers --failover-time 20s --command 'sleep infinity'"
generation=0

run() { on "$1" "set -e; export MASTERD_START_TIMEOUT=120; cd /opt/masterd; ${*:2}"; } # N COMMANDS
has_state() { run "$1" './masterd status --wait=180 >/dev/null; ./masterd state get order | grep -qx 4711'; }
has_all_servers() { run "$1" ./masterd quorum-status | grep -q '2 follow\.$'; }

fails_saying() { # PATTERN N COMMANDS
  local text
  ! text="$(run "${@:2}" 2>&1)" && grep -Eq -- "$1" <<<"${text}"
}

new_hosts() { # N...
  power_off "${!machines[@]}"
  generation=$((generation + 1))
  boot "${@/#/${generation}}"
  on 1 install -D /dev/stdin /opt/masterd/masterd <"${MASTERD_BIN:-dist/masterd}"
}

# The hosts return without the data of their servers.
lose_disks() { # N...
  local n
  for n; do run "${n}" 'systemctl stop "masterd-*-zookeeper-*"; rm -r state/zookeeper-*'; done
  power_off "${@/#/${generation}}"
  boot "${@/#/${generation}}"
}

# The steps of docs/reference/zookeeper.md, and then those of docs/troubleshooting.md.
case_witness() {
  new_hosts 1 2 3
  run 1 "./masterd init host1 host2 ${PROGRAM}; ./masterd install-units; echo 4711 | ./masterd state put order"
  run 1 './masterd stop-cluster; ./masterd init --witness host3; ./masterd deploy-cluster; ./masterd install-units'
  has_state 1
  wait_for 120 has_all_servers 1

  power_off "${generation}1"
  lose_disks 2 3
  wait_for 120 fails_saying 'host3:2181 \(no data\) do not vote' 2 ./masterd status
  fails_saying 'form-quorum --force' 2 ./masterd doctor
  fails_saying zookeeper-waits 2 ./masterd doctor --json
  fails_saying 'Nothing was changed. Start server 0 on host1' 2 ./masterd form-quorum
  boot "${generation}1"
  fails_saying 'form-quorum. to continue with the data of server 0' 2 ./masterd start-zookeeper-quorum
  run 2 ./masterd form-quorum
  has_state 2
  wait_for 120 has_all_servers 1

  lose_disks 1
  wait_for 120 has_all_servers 1
  has_state 1
}

case_without_ssh() {
  local n
  new_hosts 1 2 3
  run 1 "./masterd init host1 host2 host3 --skip-checks ${PROGRAM}"
  for n in 2 3; do on 1 tar -C /opt -c masterd | on "${n}" tar -C /opt -x; done
  for n in 1 2 3; do run "${n}" 'rm /root/.ssh/id_*; ./masterd install-units --local --start'; done
  run 1 './masterd status --wait=180; echo 4711 | ./masterd state put order'

  # The replacement of a server without SSH.
  power_off "${generation}1"
  boot "${generation}4"
  for n in 2 3; do run "${n}" 'sed -i s/host1/host4/ conf/{zoo.cfg,masters,flink-conf.yaml}'; done
  on 2 tar -C /opt -c --exclude=masterd/{state,log,run} masterd | on 4 tar -C /opt -x
  run 4 ./masterd install-units --local --start
  wait_for 120 has_all_servers 4

  for n in 2 3 4; do run "${n}" 'systemctl stop "masterd-*-zookeeper-*"'; done
  lose_disks 2 3 4
  wait_for 120 fails_saying 'To start without data, run .masterd form-quorum' 2 ./masterd quorum-status
  run 3 './masterd install-units --local --start; ./masterd quorum-status --wait=120'
}

case_directory() {
  new_hosts 1
  run 1 "./masterd init host1 ${PROGRAM}; echo dataDir=/tmp/zookeeper >>conf/zoo.cfg"
  fails_saying 'would lose its data in /tmp/zookeeper' 1 ./masterd install-units
  on 1 '! ls /etc/systemd/system | grep masterd'
  run 1 './masterd start-cluster --wait=120; echo 4711 | ./masterd state put order; ./masterd stop-cluster'
  run 1 ./masterd install-units
  fails_saying 'a boot deletes its data in /tmp/zookeeper' 1 ./masterd doctor

  run 1 './masterd stop-cluster; sed -i /^dataDir/d conf/zoo.cfg'
  fails_saying 'the data of this host is in /tmp/zookeeper' 1 ./masterd start-zookeeper-quorum
  run 1 'mv -T /tmp/zookeeper state/zookeeper-0; ./masterd start-cluster'
  has_state 1

  lose_disks 1
  wait_for 120 fails_saying 'waits for an operator' 1 ./masterd doctor
  run 1 './masterd start-zookeeper-quorum; ./masterd quorum-status'
}

create_network
for name in ${CASES:-witness without_ssh directory}; do
  "case_${name}"
  echo "ok: ${name}, after ${SECONDS} s"
done

#!/usr/bin/env bash
# Changes the hosts of the README's cluster after its setup, and expects doctor to notice that before a failover does.
# CASES selects the functions `case_NAME`.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
trap 'cat "${OUTPUT}"; echo "FAILED: line ${LINENO} (${BASH_LINENO[*]}): ${BASH_COMMAND}"' ERR
trap remove_hosts EXIT
readonly OUTPUT="${hosts_dir}/output" ADDRESS=10.77.0.100
readonly FINDINGS='"(port-closed|host-name|routes-lost|zookeeper-would-not-start)"'
here=1 home=/opt/masterd

run() { on "${here}" "set -e; cd ${home}; $*" &>"${OUTPUT}" || return; }
not() { ! "$@"; }
said() { grep -Pzq "(?m)$1" "${OUTPUT}"; }
says() { run "${@:2}" || true; said "$1"; } # PATTERN COMMAND...
is_well() { wait_for 240 says '^ok: All is well' ./masterd doctor; }
serves() { curl -fs --noproxy '*' -m 2 -o /dev/null "http://${ADDRESS}/"; }
server_log_lines() { run ./masterd logs --lines 1000000 && grep -c "^host. zookeeper-" "${OUTPUT}"; }

close_ports() { # N VERDICT PORTS
  ip netns exec "host$1" nft "table inet f { chain input { type filter hook input priority 0;
    iif lo accept; tcp flags == syn tcp dport { $3 } $2; }; }"
}
open_ports() { for n in 1 2 3; do ip netns exec "host${n}" nft flush ruleset; done; }

# Sets `first` to the host of ZooKeeper's leader, and `second` and `third` to the others.
find_servers() {
  run ./masterd quorum-status
  first="$(sed -n 's/^Server \([123]\) .* leads.*/\1/p' "${OUTPUT}")"
  second=$((first % 3 + 1)) third=$(((first + 1) % 3 + 1))
}

# Asks doctor on host1 again and again while the command runs.
is_calm_during() { # COMMAND...
  local asker
  touch "${hosts_dir}/asking"
  while [[ -e "${hosts_dir}/asking" ]]; do on 1 "cd ${home}; ./masterd doctor --json" || true; done >"${hosts_dir}/reports" &
  asker=$!
  "$@"
  is_well
  rm "${hosts_dir}/asking"
  wait "${asker}"
  echo "$*: $(grep -c '"findings"' "${hosts_dir}/reports") reports"
  not grep -Eo "${FINDINGS}[^}]*" "${hosts_dir}/reports"
}

reboot_host() { shut_down "$1" && boot "$1"; }

case_healthy() {
  local before
  before="$(server_log_lines)"
  ((before > 0))
  for _ in 1 2 3; do says '^ok: All is well' ./masterd doctor; done
  not said 'run masterd doctor on'
  echo "lines in the logs of the servers: ${before} before three reports, and $(server_log_lines) after them"
  (($(server_log_lines) == before))
  is_calm_during run ./masterd switchover --to host2:8081
  is_calm_during run ./masterd rolling-restart --zookeeper
  is_calm_during reboot_host 3
}

case_foreign_servers() {
  find_servers
  local home=/opt/second
  on 1 install -D /opt/masterd/masterd "${home}/masterd"
  run "./masterd init host1:8082 host2:8082 --command 'sleep infinity' --failover-time 15s -z /second \
    --zookeeper host1:2181,host2:2181,host3:2181 --key-from /opt/masterd; ./masterd install-units"
  is_calm_during run ./masterd switchover
  close_ports "${second}" drop 2888
  says '^ok: All is well' ./masterd doctor
  open_ports
  run './masterd stop-cluster; ./masterd remove-units'
}

# As after a firewall was written from the output of `ss -ltn`.
case_closed_peer_port() {
  local verdict
  find_servers
  for verdict in 'reject with icmpx admin-prohibited' reject drop; do
    open_ports
    close_ports "${second}" "${verdict}" 2888
    not run ./masterd doctor
    said "^warning: .*no quorum.*host${third}[^;]* cannot connect to TCP port 2888 of host${second}"
  done
  not run ./masterd maintenance on "host${first}"
  said "host${third} cannot connect to port 2888 of host${second}.*--allow-quorum-loss"
  not run ./masterd rolling-restart --zookeeper
  said 'cannot connect to port 2888.*\n*.*No daemon was restarted'
  # The other two reach each other.
  run "./masterd maintenance on host${second}; ./masterd maintenance off host${second}"
  run "./masterd maintenance on host${first} --force; ./masterd maintenance off host${first}"
  open_ports
}

# As after `ufw allow ssh && ufw enable`. The host then looks dead to each new client.
case_only_ssh() {
  close_ports 3 drop '1-21, 23-65535'
  says 'cannot connect to TCP port 2181 of host3' ./masterd doctor
  said 'TCP port 8081 of host3'
  not run ./masterd maintenance on host2
  said 'cannot connect to port [23]888 of host3'
  open_ports
}

case_closed_port_of_clients() {
  run ./masterd switchover --to host1:8081
  close_ports 2 drop 80
  says 'clients may get no service after a failover.* TCP port 80 of host2' ./masterd doctor
  open_ports
}

case_lost_name() {
  on 2 'cp /etc/hosts /root && sed -i /host3/d /etc/hosts'
  says '"host-name".*on host2, .*host3' ./masterd doctor --json
  on 2 cp /root/hosts /etc
}

# Root can read the jar, so only a test with the user of the server finds that.
case_private_jar() {
  local jar="${home}/bin/lib/zookeeper/zookeeper-jute-*.jar"
  on 1 "chmod 600 ${jar}"
  on 2 "chmod 600 ${jar}"
  on 3 "cp -p ${jar} /root/jar && printf x | dd of=\$(echo ${jar}) bs=1 seek=1000 conv=notrunc status=none"
  says 'server 1: Cannot read [^;]*jute' ./masterd doctor
  said 'server 2: Cannot read [^;]*jute[^;]*; let the user [^;]*\(on host2\)'
  said 'server 3: [^;]*jute[^;]* is damaged[^;]*\(on host3\)'
  on 1 "chmod 644 ${jar}"
  on 2 "chmod 644 ${jar}"
  on 3 "cp /root/jar ${jar}"
}

# A network manager removes the address for a moment, and the kernel deletes the routes from it.
case_lost_routes() {
  source_is() { [[ "$(ip -n host1 route get 10.77.0.254)" == *" src $1 "* ]]; }
  run ./masterd switchover --to host1:8081
  is_well
  ip -n host1 route prepend 10.77.0.0/24 dev eth0 src "${ADDRESS}"
  ip -n host1 route prepend default via 10.77.0.254 src "${ADDRESS}"
  is_well
  on 1 "ip address delete \$(ip -o address | grep -o '${ADDRESS}/[0-9]*') dev eth0"
  wait_for 60 says '"routes-lost"' ./masterd doctor --json
  source_is 10.77.0.1
  wait_for 30 serves
  # shellcheck disable=SC2016 # The backticks around the commands in the advice.
  on 1 "$(grep -oP '`\Kip route[^`]*' "${OUTPUT}" | sed -n 1p)"
  source_is "${ADDRESS}"
  is_well
  run ./masterd switchover
}

create_network
boot 1 2 3
on 1 install -D /dev/stdin /opt/masterd/masterd <"${MASTERD_BIN:-dist/masterd}"
run "./masterd init host1 host2 host3 --unit nginx --virtual-ip ${ADDRESS}/24 --ready http://localhost/ \
  --failover-time ${FAILOVER_MS:-15000}ms; ./masterd install-units"
is_well
for name in ${CASES:-$(grep -Po '^case_\K\w+' "${BASH_SOURCE[0]}")}; do
  "case_${name}"
  is_well
  echo "ok: ${name}, after ${SECONDS} s"
done

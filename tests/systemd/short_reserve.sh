#!/usr/bin/env bash
# The cluster of the README, whose lease has no reserve for a cleanup. It must leave no second nginx,
# and bear the stalls that the manual names. CASES selects some of the last functions, and ROUNDS (5) repeats each fault.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
trap 'show_failure "${BASH_LINENO[*]} ${LINENO}: ${BASH_COMMAND}"' ERR
trap 'kill "${observer}" || true; remove_hosts' EXIT

INIT="$(grep '^./masterd init ' README.md)"
readonly INIT ROUNDS="${ROUNDS:-5}" OUTPUT="${hosts_dir}/output" DROP_IN=/etc/systemd/system/nginx.service.d/tidy.conf
observer='' installed=''

show_failure() { # PLACE
  tail -n 20 "${hosts_dir}"/*/root/opt/masterd/log/*session*.log "${OUTPUT}" || true
  echo "FAILED: line $1"
}

# Without `return`, the report of a failure would go into the file, too.
run() { on 1 "set -e; cd /opt/masterd; $1" &>"${OUTPUT}" || return; }
said() { grep -Pzq "(?ms)$1" "${OUTPUT}"; }
says() { run "$2" || true; said "$1"; } # PATTERN COMMANDS
not() { ! "$@"; }
is_healthy() { run './masterd status --wait 240' && wait_for 120 run './masterd status'; }
leader() { tail -n 1 "${hosts_dir}/active"; }
has_moved() { [[ "$(leader)" == [!"$1"] ]]; }
nginx_processes() { cat "${cgroups}"/?/system.slice/nginx.service/cgroup.procs 2>/dev/null || true; }
disconnect() { ip link set "port$1" nomaster; }
reconnect() { ip link set "port$1" master switch && wait_for 120 on "$1" true; }

uninstall() {
  local n
  [[ -z "${installed}" ]] || run './masterd stop-cluster; ./masterd stop-zookeeper-quorum; ./masterd remove-units'
  for n in 1 2 3; do on "${n}" "rm -rf /opt/masterd ${DROP_IN}; systemctl daemon-reload"; done
  on 1 install -D /dev/stdin /opt/masterd/masterd <"${MASTERD_BIN:-dist/masterd}"
  installed=''
}

# Keeps the cluster of the previous case if it has the same command.
cluster() { # INIT_COMMAND
  if [[ "${installed}" != "$1" ]]; then
    uninstall
    run "$1; ./masterd install-units"
    installed="$1"
  fi
  is_healthy
}

add_stop_action() { # N
  on "$1" "printf '[Service]\nExecStopPost=/bin/true\n' | install -D -m 644 /dev/stdin ${DROP_IN}; systemctl daemon-reload"
}

case_choice() {
  uninstall
  says 'after about 6 s' "${INIT} --skip-checks"
  says 'is up to date' "${INIT}"
  uninstall
  # One host is enough, because it can become the leader.
  add_stop_action 3
  says 'too short .* at least 6s' "${INIT} --failover-time 4s"
  says 'after about 6 s' "${INIT}"
  not said cleanup-reserve
  uninstall
  says 'after about 4 s.* more than 3 s' "${INIT}"
  says 'is up to date' "${INIT} --skip-checks"
  add_stop_action 3
  says 'host3: nginx.service has a stop action.*is up to date' "${INIT}"
}

# The host is also cut off, so that nothing but the end of the lease lets another master lead.
freeze_leaders() {
  local round old
  for ((round = 0; round < ROUNDS; round++)); do
    old="$(leader)"
    # shellcheck disable=SC2046 # One word for each process.
    kill -STOP $(find "${cgroups}/${old}"/system.slice/*masterd*jobmanager* -name cgroup.procs -exec cat {} +)
    disconnect "${old}"
    wait_for 60 has_moved "${old}"
    not grep -q -e '-- 10.77.0.100$' "/proc/${machines[old]}/net/fib_trie"
    reconnect "${old}"
    is_healthy
  done
}

case_frozen() { cluster "${INIT}" && freeze_leaders; }
case_frozen_without_address() { cluster "${INIT/--virtual-ip 10.77.0.100\/24/}" && freeze_leaders; }

# The whole machine stops, including its systemd, as in a snapshot.
stun_leaders() { # SECONDS
  local round before
  for ((round = 0; round < ROUNDS; round++)); do
    before="$(nginx_processes)"
    echo 1 >"${cgroups}/$(leader)/cgroup.freeze"
    sleep "$1"
    echo 0 >"${cgroups}/$(leader)/cgroup.freeze"
    # Until then, the lease from before the stun could still end.
    sleep "$((2 * $1))"
    is_healthy
    [[ "$(nginx_processes)" == "${before}" ]]
    run './masterd switchover'
    is_healthy
  done
}

case_stun() { cluster "${INIT}" && stun_leaders 2; }

case_long_stun() {
  local time
  time="$(grep -Po '^\| 4 s +\| `\K\w+' docs/failover-time.md)"
  cluster "${INIT} --failover-time ${time}"
  stun_leaders 4
}

case_lost_standby() {
  local round lost before
  cluster "${INIT}"
  for ((round = 0; round < ROUNDS; round++)); do
    run './masterd status --json'
    lost="$(perl -MJSON::PP -0ne 'print map { $_->{name} =~ /host(\d)/ } grep { $_->{state} eq "leader" } @{decode_json($_)->{servers}}' "${OUTPUT}")"
    [[ "${lost}" != "$(leader)" ]] || { run './masterd switchover' && is_healthy; }
    before="$(nginx_processes)"
    disconnect "${lost}"
    # Two session timeouts.
    sleep 8
    reconnect "${lost}"
    is_healthy
    [[ "$(nginx_processes)" == "${before}" ]]
  done
}

case_advice() {
  local cost='tolerates 1.2 s without the network instead of 3 s; write "[^"]+: always" and "[^"]+: 6 s"' line
  cluster "${INIT}"
  add_stop_action 2
  says "host2: nginx.service has a stop action.*${cost}" './masterd deploy-cluster'
  wait_for 60 says '"unit-needs-cleanup"' './masterd doctor --json'
  says "on host2, nginx.service has a stop action.*${cost}" './masterd status'
  while read -r line; do
    on 1 "sed -i 's/^${line%%:*}:.*/${line}/' /opt/masterd/conf/flink-conf.yaml" </dev/null
  done < <(tr '\n' ' ' <"${OUTPUT}" | grep -Po '"\K[\w.-]+: (always|6 s)(?=")')
  run './masterd deploy-cluster; ./masterd install-units; ./masterd rolling-restart'
  is_healthy
  installed=changed
}

# The steps of the manual, for a cluster that has kept the reserve.
case_new_times() {
  cluster "${INIT} --skip-checks"
  perl -0ne 'print $1 =~ s/^ +//gmr if /^ *```yaml\n((?:(?!```).)*cleanup-reserve.*?) *```/ms' docs/failover-time.md |
    on 1 'cd /opt/masterd/conf && sed -i /session-timeout:/d flink-conf.yaml && cat >>flink-conf.yaml'
  run './masterd deploy-cluster; ./masterd install-units; ./masterd rolling-restart'
  is_healthy
  says 'is up to date' "${INIT} --skip-checks"
  says '\A(?!.*^warning:).*All is well' './masterd doctor'
  on 1 'systemctl show --property WatchdogUSec "masterd-*-jobmanager-*"' | grep -qx 'WatchdogUSec=2.500000s'
  installed=changed
}

create_network
boot 1 2 3
tests/systemd/observer.pl "${cgroups}" nginx >"${hosts_dir}/active" &
observer=$!
for name in ${CASES:-choice frozen stun lost_standby advice frozen_without_address long_stun new_times}; do
  "case_${name}"
  kill -0 "${observer}"
  if grep ' ' "${hosts_dir}/active"; then echo "These hosts ran nginx together" && false; fi
  echo "ok: ${name}, after ${SECONDS} s"
done

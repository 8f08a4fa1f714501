#!/usr/bin/env bash
# The part `faults` of cluster.sh, which calls it in new namespaces: `random_faults.sh PACKAGES`. The cluster of the
# README must never run two commands, and must have a leader whenever that is safe. SEED repeats the steps.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/packages/hosts.sh
source tests/packages/hosts.sh
# shellcheck source=tests/packages/observed_service.sh
source tests/packages/observed_service.sh
readonly packages="$1" seed="${SEED:-${SRANDOM}}" steps="${STEPS:-30}"
readonly KINDS=(power_off power_off boot boot cut cut_zookeeper heal heal maintenance_on maintenance_off replace wipe)
# After a cut, ZooKeeper's election can wait for TCP, which retransmits only every two minutes in the end.
readonly QUORUM_LIMIT_S=300 LEADER_LIMIT_S=60
# By host: its current machine; up, off or cut; and whether it is in maintenance.
machine=([1]=1 2 3) state=([1]=up up up) in_maintenance=([1]=0 0 0)
deck=() retired=() client=

say() { echo "$(date -u +%T) $*"; }
hosts_up() { for n in 1 2 3; do [[ "${state[n]}" != up || "${n}" == "${1:-}" ]] || echo "${n}"; done; } # [EXCEPT]
has_quorum() { (($(hosts_up "$@" | wc -l) >= 2)); }                                                      # [EXCEPT]
run() { on "ann@$(hosts_up "${except:-}" | head -n 1)" "cd masterd && $*"; }
operate() { { say "$*" && wait_for "${QUORUM_LIMIT_S}" run "$@"; } &>>"${observed}/operations"; }
is_synced() { (exec 3<>"/dev/tcp/10.77.0.$1/2181" && echo srvr >&3 && timeout 5 grep -q ^Mode: <&3) 2>/dev/null; }

is_any_synced() {
  local n
  for n in $(hosts_up); do if is_synced "${n}"; then return 0; fi; done
  return 1
}

add_machine() { # MACHINE
  create_host "$1"
  install_service "$1"
  boot "$1"
  on "$1" loginctl enable-linger ann
}

is_possible() { # KIND N
  case "$1" in
    power_off) [[ "${state[$2]}" != off ]] ;;
    boot) [[ "${state[$2]}" == off ]] ;;
    cut | cut_zookeeper) [[ "${state[$2]}" == up ]] ;;
    heal) [[ "${state[$2]}" == cut ]] ;;
    maintenance_on) has_quorum && ((!in_maintenance[$2])) ;;
    maintenance_off) has_quorum && ((in_maintenance[$2])) ;;
    replace) has_quorum "$2" ;;
    wipe) has_quorum "$2" && [[ "${state[$2]}" == up ]] ;;
  esac
}

step_power_off() { power_off "${machine[$1]}"; state[$1]=off; }
step_boot() { boot "${machine[$1]}"; state[$1]=up; }
step_cut() { ip link set "port${machine[$1]}" nomaster; state[$1]="cut"; }

# The masters still reach each other, so a leader can continue in failsafe mode.
step_cut_zookeeper() {
  printf 'rule add priority 1 ipproto tcp %s 2181-3888 blackhole\n' sport dport | ip -n "host${machine[$1]}" -batch -
  state[$1]="cut"
}

step_heal() {
  ip link set "port${machine[$1]}" master switch
  ip -n "host${machine[$1]}" rule flush priority 1
  state[$1]=up
}

step_maintenance_on() {
  operate "./masterd maintenance on host$1 || ./masterd maintenance on host$1 --force"
  in_maintenance[$1]=1
}

step_maintenance_off() { operate "./masterd maintenance off host$1"; in_maintenance[$1]=0; }

# ZooKeeper can lose data if a server is emptied while another one is empty or behind.
await_other_servers() { # N
  local n
  for n in $(hosts_up "$1"); do wait_for "${QUORUM_LIMIT_S}" is_synced "${n}"; done
}

step_wipe() {
  await_other_servers "$1"
  on "ann@$1" "cd masterd && bin/zookeeper.sh stop $1 && rm -r state/zookeeper-$1/version-2 &&
    { bin/zookeeper.sh start $1 || true; }" &>>"${observed}/operations"
}

# The old machine keeps running until the next replacement, but never reaches the others again.
step_replace() {
  local except="$1"
  await_other_servers "$1"
  power_off "${retired[@]}"
  retired=()
  [[ "${state[$1]}" == off ]] || { step_cut "$1" && retired=("${machine[$1]}"); }
  machine[$1]=$((machine[$1] + 10)) state[$1]=up
  add_machine "${machine[$1]}"
  operate bin/deploy-cluster.sh
  ((!in_maintenance[$1])) || step_maintenance_off "$1"
  operate bin/start-cluster.sh
  operate ./masterd reload
}

# Draws the kinds like cards, so that a short run has all of them.
take_step() { # NUMBER
  local kind kinds n choices=()
  for kind in "${deck[@]}"; do
    for n in 1 2 3; do if is_possible "${kind}" "${n}"; then choices+=("${kind} ${n}"); fi; done
  done
  if ((${#choices[@]} == 0)); then
    deck=("${KINDS[@]}")
    take_step "$1"
    return
  fi
  read -r kind n <<<"${choices[RANDOM % ${#choices[@]}]}"
  kinds=" ${deck[*]} "
  read -ra deck <<<"${kinds/ ${kind} / }"
  say "step $1: ${kind} host${n}"
  # Most faults should hit the leader. Choosing the host by its role would make the steps depend on the timing.
  if ((RANDOM % 3 > 0)) && [[ "${state[n]}" == up ]] && has_quorum; then
    operate "./masterd switchover --to host${n}:8081 || true"
  fi
  "step_${kind}" "${n}"
}

# As in src/os/host_identity.ts.
host_identity() { # MACHINE
  local file
  file="$(echo "${hosts_dir}/$1"/root/home/ann/masterd/state/masterd-host-*.id)"
  printf '%s.%s' "$(basename "${file}" .id)" "$(<"${file}")" | sha256sum | head -c 32
}

# Whether the record of failsafe mode has members, and none of them is up with the disk that it had then.
needs_operator() {
  local record n
  record="$(run /usr/share/zookeeper/bin/zkCli.sh get /flink/cluster_one/masterd/failsafe | grep '"members":\[{')" || return 1
  for n in $(hosts_up); do [[ "${record}" != *"$(host_identity "${machine[n]}")"* ]] || return 1; done
}

check_leader() {
  local n candidates=() started
  for n in $(hosts_up); do ((in_maintenance[n])) || candidates+=("${n}"); done
  if ! has_quorum || ((${#candidates[@]} == 0)); then return 0; fi
  wait_for "${QUORUM_LIMIT_S}" is_any_synced
  started="${SECONDS}"
  if ! wait_for "${LEADER_LIMIT_S}" serves_client "${candidates[@]}"; then
    needs_operator
    [[ "$(run './masterd status 2>&1 >/dev/null | head -n 1')" == *"masterd reset-failsafe --force"* ]]
    say "no member is left, and status says what to do"
    operate ./masterd reset-failsafe --force
    wait_for "${LEADER_LIMIT_S}" serves_client "${candidates[@]}"
  fi
  say "host$(tail -n 1 "${observed}/answers") leads after $((SECONDS - started)) s (hosts: ${state[*]}; maintenance: ${in_maintenance[*]})"
}

# Faults overlap, or last until sessions have expired, or until the leader has removed dead members.
let_time_pass() {
  case $((RANDOM % 6)) in
    0 | 1) ;;
    2) check_leader; sleep 40; check_leader ;;
    *) sleep 8; check_leader ;;
  esac
  has_no_violation
}

restore_cluster() {
  local kind n
  for kind in boot heal maintenance_off; do
    for n in 1 2 3; do if is_possible "${kind}" "${n}"; then "step_${kind}" "${n}"; fi; done
  done
  check_leader
  run ./masterd status "--wait=${QUORUM_LIMIT_S}"
}

# systemd must restart the standby before its last promise ends. This needs an otherwise idle machine.
crash_standby_during_outage() {
  local n starts standby=$(($(tail -n 1 "${observed}/answers") % 3 + 1))
  sleep 5
  starts="$(wc -l <"${observed}/starts")"
  for n in 1 2; do on "ann@${n}" "cd masterd && bin/zookeeper.sh stop ${n}" &>>"${observed}/operations"; done
  sleep 8
  on "ann@${standby}" kill -KILL "$(get "${standby}:8081/api/v1/status" | grep -Po '"pid": ?\K\d+' | head -n 1)"
  sleep 8
  serves_client 1 2 3
  (($(wc -l <"${observed}/starts") == starts))
  say "the command outlasts the crash of a standby during an outage"
}

boot_each_pair() {
  local missing n
  for missing in 1 2 3; do
    power_off "${!machines[@]}"
    state=([1]=off off off)
    for n in 1 2 3; do ((n == missing)) || step_boot "${n}"; done
    wait_for "${QUORUM_LIMIT_S}" is_any_synced
    wait_for "${LEADER_LIMIT_S}" serves_client 1 2 3
    say "a leader after a power failure, without host${missing}"
  done
}

report_failure() {
  local logs="dist/faults-${seed}" directory
  set +e
  trap - ERR
  say "FAILED with SEED=${seed} (hosts: ${state[*]}; maintenance: ${in_maintenance[*]}). The logs are in ${logs}."
  run ./masterd doctor
  rm -rf -- "${logs}" && mkdir -p dist && cp -r "${observed}" "${logs}"
  for directory in "${hosts_dir}"/*/root; do
    cp -r "${directory}/home/ann/masterd/log" "${logs}/$(basename "${directory%/root}")"
  done
}

finish() {
  local status=$?
  # A stopped stage gets several signals.
  trap '' INT TERM
  ((status == 0)) || report_failure
  [[ -z "${client}" ]] || kill "${client}"
  remove_hosts
}

main() {
  local n step
  say "SEED=${seed} STEPS=${steps}"
  create_network
  for n in 1 2 3; do add_machine "${n}"; done
  cat "${packages}"/masterd-*-linux-*.tar.gz | on ann@1 "mkdir masterd && tar -xz -C masterd --strip-components=1"
  run ./masterd init host1 host2 host3 --command /opt/app/bin/master --ready 7000
  run ./masterd install-units
  touch "${observed}/answers"
  run_client &
  client=$!
  RANDOM="${seed}"
  for ((step = 1; step <= steps; step++)); do
    take_step "${step}"
    let_time_pass
  done
  restore_cluster
  crash_standby_during_outage
  boot_each_pair
  has_no_violation
  echo "ok: ${steps} steps, $(wc -l <"${observed}/starts") commands, $(wc -l <"${observed}/answers") answers"
}

trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"' ERR
trap finish EXIT
main

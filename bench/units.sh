#!/usr/bin/env bash
# What a client of the same group of units loses under masterd and under Pacemaker, both with their defaults, without
# and with fence_ipmilan: `tools/bench.sh units [ROUNDS [DIRECTORY]]`. Needs root, and the tarball in dist. With the
# tarball of another version in DIRECTORY, it also measures that one, and for IDLE_S seconds what idle hosts need.
# ROWS_OF is a regular expression that selects rows, such as 'fenced host-loss|agent'.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
# shellcheck source=tests/systemd/fenced_hosts.sh
source tests/systemd/fenced_hosts.sh
# shellcheck source=tests/systemd/unit_group/group.sh
source tests/systemd/unit_group/group.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"' ERR
trap 'stop_controllers; remove_group_hosts' EXIT

readonly EXTRA_PACKAGE="postgresql-15 pacemaker pacemaker-cli-utils fence-agents" ROUNDS="${1:-3}" OTHER="${2:-}"
readonly IDLE_S="${IDLE_S:-60}"
leader=

masterd_settles() { run ./masterd status --wait=180; }
masterd_moves() { run ./masterd switchover; }
pacemaker_is_complete() { sleep 1 && on "$1" crm_mon -1 | grep 'Online:.*host1 host2 host3'; }
pacemaker_settles() {
  local n
  for n in 1 2 3; do on "${n}" systemctl start pacemaker; done
  wait_for 180 pacemaker_is_complete 1
  on 1 crm_resource --wait
}
pacemaker_moves() { on 1 crm_resource --move --resource group --node "host$((leader % 3 + 1))"; }

# pcs gives a systemd resource a monitor every 60 s and timeouts of 100 s, and an address a monitor every 10 s.
install_pacemaker() {
  local n unit nodes='' group=''
  for n in 1 2 3; do printf -v nodes '%snode {\nname: host%s\nnodeid: %s\nring0_addr: 10.77.0.%s\n}\n' "${nodes}" "${n}" "${n}" "${n}"; done
  for n in 1 2 3; do
    printf 'totem {\nversion: 2\ncluster_name: bench\n}\nsystem {\nallow_knet_handle_fallback: yes\n}\nquorum {\nprovider: corosync_votequorum\n}\nnodelist {\n%s}\n' "${nodes}" |
      on "${n}" "cat >/etc/corosync/corosync.conf; groupadd -r haclient; useradd -r -g haclient hacluster; ldconfig
        install -d -o hacluster -g haclient /var/log/pacemaker /var/lib/pacemaker/{,cib,pengine,cores,blackbox}"
  done
  for unit in srv-db.mount postgresql@15-main shop nginx; do
    group+="<primitive id='${unit/@/-}' class='systemd' type='${unit}'><operations>
      <op id='${unit/@/-}-monitor' name='monitor' interval='60s' timeout='100s'/></operations></primitive>"
  done
  pacemaker_settles
  on 1 crm_attribute --name stonith-enabled --update false
  on 1 cibadmin --create --scope resources --xml-pipe <<<"<group id='group'>${group}
    <primitive id='ip' class='ocf' provider='heartbeat' type='IPaddr2'>
    <instance_attributes id='ip-options'><nvpair id='ip-address' name='ip' value='${ADDRESS}'/></instance_attributes>
    <operations><op id='ip-monitor' name='monitor' interval='10s'/></operations></primitive></group>"
}

fence_with_pacemaker() {
  local n
  pacemaker_settles
  for n in 1 2 3; do
    on 1 cibadmin --create --scope resources --xml-pipe <<<"<primitive id='fence${n}' class='stonith' type='fence_ipmilan'>
      <instance_attributes id='fence${n}-options'>$({ agent_options "${n}" && echo "pcmk_host_list=host${n}"; } |
      sed -E "s|(.*)=(.*)|<nvpair id='fence${n}-\1' name='\1' value='\2'/>|")</instance_attributes></primitive>"
  done
  on 1 crm_attribute --name stonith-enabled --update true
}

# Prints the longest time without a committed row.
measure() { # PRODUCT[-VARIANT] FAULT
  local first
  "${1%-*}_settles" >/dev/null
  is_served
  leader="$(active_host)" first="$(wc -l <"${ROWS}")"
  case "$2" in
    switchover) "${1%-*}_moves" >/dev/null ;;
    crash) on "${leader}" systemctl kill --kill-who main --signal KILL shop ;;
    daemon-crash) on "${leader}" "systemctl kill --kill-who main --signal KILL 'masterd-*-jobmanager-*'" ;;
    # The others see no difference, but the agent has less to do for a host that is already off.
    host-loss) if [[ "$1" == *-fenced ]]; then pause_machine "${leader}"; else power_off "${leader}"; fi ;;
  esac
  [[ "$2" == crash ]] || wait_for 240 has_left "${leader}"
  is_served
  tail -n "+${first}" "${ROWS}" |
    awk -v name="$*" 'NR > 1 && $2 - last > gap { gap = $2 - last } { last = $2 } END { printf "%s: %.2f s\n", name, gap / 1000 }'
  case "$*" in
    *-fenced\ host-loss) was_power_cycled "${leader}" ;;
    *host-loss) boot "${leader}" ;;
  esac
  orders_are ''
}

faults_of() { # PRODUCT
  local fault
  for fault in switchover crash daemon-crash host-loss; do
    if [[ "$1 ${fault}" =~ ${ROWS_OF:-.} && "$1 ${fault}" != pacemaker*daemon-crash ]]; then echo "${fault}"; fi
  done
}

is_selected() { [[ -n "$(faults_of "$1")" ]]; }

measure_agent() {
  local action
  for action in status off on; do
    { agent_options 3 && echo "action=${action}"; } |
      on 1 "TIMEFORMAT='agent ${action}: %2R s'; time fence_ipmilan &>/dev/null" 2>&1
  done
  was_power_cycled 3
}

measure_all() { # PRODUCT
  local fault
  for _ in $(seq "${ROUNDS}"); do
    for fault in $(faults_of "$1"); do measure "$1" "${fault}"; done
  done
}

# Of the master and its release unit, and of systemd, which answers their questions.
processor_us() { # HOST
  cat "${cgroups}/$1"/{init.scope,system.slice/*masterd*-{jobmanager,release}-*}/cpu.stat 2>/dev/null |
    awk '/^usage_usec/ { sum += $2 } END { printf "%.0f", sum }' || true
}

private_kb() { # HOST
  find "${cgroups}/$1" -regex '.*masterd.*-\(jobmanager\|release\)-.*/cgroup.procs' -exec sed 's,.*,/proc/&/smaps_rollup,' {} + |
    tr '\n' '\0' | xargs -0r grep -hs ^Pss_Anon | awk '{ sum += $2 } END { print sum }' || true
}

measure_idle() {
  local n before=()
  masterd_settles >/dev/null
  sleep 20
  for n in 1 2 3; do before[n]="$(processor_us "${n}")"; done
  sleep "${IDLE_S}"
  for n in 1 2 3; do
    echo "idle host${n} (host$(active_host) leads): $(private_kb "${n}") kB," \
      "$((($(processor_us "${n}") - before[n]) / 1000)) ms of processor time in ${IDLE_S} s"
  done
}

measure_version() { # PRODUCT DIRECTORY [OPTION_OF_INIT]...
  local n
  is_selected "$1" || return 0
  install_group "${@:2}" >/dev/null
  run "./masterd --version | head -n 1"
  [[ -z "${OTHER}" || "${IDLE_S}" == 0 ]] || measure_idle
  measure_all "$1"
  run "./masterd status --wait=180; ./masterd stop-cluster; ./masterd stop-zookeeper-quorum; ./masterd remove-units" >/dev/null
  for n in 1 2 3; do on "${n}" rm -r /opt/masterd; done
}

create_group_hosts 0
start_watchers
[[ ! agent =~ ${ROWS_OF:-.} ]] || measure_agent
[[ -z "${OTHER}" ]] || measure_version masterd-other "${OTHER}"
measure_version masterd dist
measure_version masterd-fenced dist --fence fence_ipmilan
if is_selected pacemaker || is_selected pacemaker-fenced; then install_pacemaker >/dev/null; fi
measure_all pacemaker
! is_selected pacemaker-fenced || fence_with_pacemaker >/dev/null
measure_all pacemaker-fenced

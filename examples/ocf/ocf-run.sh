#!/bin/bash
# masterd replaces this file unless you change it. Revision 2, checksum 70203a2aca82.
# Runs unchanged OCF resource agents for ocf@.service, with the parameters in conf/ocf/NAME. See docs/ocf.md.
#   ocf-run start|stop NAME    ocf-run monitor NAME...    ocf-run probe
# masterd also calls `describe CONF_DIR NAME...` and `metadata AGENT...`, which change nothing.
# No value of a parameter may appear in a command line or a message, because it can be a password.
set -uo pipefail
shopt -s extglob

# Tests set OCF_RUN_PREFIX. A mark is a copy of the file with which a resource was started, and exists until its stop.
readonly MARKS="${OCF_RUN_PREFIX:-}/var/lib/ocf-run" SHIMS="${OCF_RUN_PREFIX:-}/run/ocf-run"
readonly GATES="${OCF_RUN_PREFIX:-}/run/masterd-units" PROBE_LIMIT_S="${OCF_RUN_PROBE_LIMIT_S:-20}"
# Told less, the agent Filesystem fails without an unmount.
readonly SHORTEST_STOP_MS=2000
readonly NOT_RUNNING=7
readonly MEANINGS=([1]='failed' [2]='invalid parameters' [3]='not implemented' [4]='no permission' [5]='not installed'
  [6]='not configured' [7]='not running' [137]='killed, or out of time')
export OCF_ROOT="${OCF_ROOT:-/usr/lib/ocf}"
declare -A parameters lines unquoted
name='' agent='' limit_s='' boot_probe='' problem='' told_ms='' now_ms=0 stop_ends_ms=0
# systemd sets this variable for stop actions. An operator's shell is in no unit.
is_in_unit="${SERVICE_RESULT:-}"

fail() { problem="$*" && echo "${name:-ocf-run}: $*" >&2 && return 1; }
returned() { fail "$1 has returned $2${MEANINGS[$2]:+ (${MEANINGS[$2]})}"; } # ACTION CODE
is_running() { [[ "$1" == @(0|8|190|191) ]]; } # CODE_OF_MONITOR
is_installed() { [[ "$(stat -L -c %A "${OCF_ROOT}/resource.d/$1" 2>/dev/null)" == -*[xs]* ]]; } # AGENT
require_name() { [[ "${name}" =~ ^[A-Za-z0-9_][A-Za-z0-9_.-]*$ ]] || fail 'a name consists of letters, digits, _, . and -'; }
# masterd removes the gate after a crash and at the end of the lease.
has_gate() { [[ -e "${GATES}/ocf@${name}.service/environment" ]]; }
read_clock() { read -r now_ms _ </proc/uptime && now_ms=$((10#${now_ms/./} * 10)); }

load() { # FILE
  local line number=0 key value hint='' LC_ALL=C
  parameters=() lines=() unquoted=()
  [[ -e "$1" ]] || fail "cannot read $1, because it does not exist" || return
  [[ -f "$1" && -r "$1" ]] || fail "cannot read $1" || return
  while IFS= read -r line || [[ -n "${line}" ]]; do
    ((++number > 1)) || line="${line#$'\xef\xbb\xbf'}"
    [[ "${line}" != *$'\r'?* ]] || hint=', and lines that end with LF instead of CR'
    [[ ! "${line}" =~ ^[[:space:]]*(#|$) ]] || continue
    [[ "${line}" =~ ^[[:space:]]*([A-Za-z0-9_]+|action-timeout|boot-probe)[[:space:]]*=[[:space:]]*(.*[^[:space:]])?[[:space:]]*$ ]] ||
      fail "line ${number} of $1 must be UTF-8 text of the form name=value, with letters, digits or _ in the name" || return
    key="${BASH_REMATCH[1]}" value="${BASH_REMATCH[2]}"
    # The agent would ignore such a line, and a probe could then stop a resource of the leader.
    [[ "${key,,}" != @(action_timeout|boot_probe) ]] ||
      fail "line ${number} of $1 must have the name $(echo "${key}" | tr A-Z_ a-z-)" || return
    [[ -z "${parameters[${key}]+set}" ]] || fail "line ${number} of $1 repeats a name" || return
    if [[ "${value}" == @(\"*\"|\'*\') ]]; then value="${value:1:-1}"; else unquoted[${key}]="${value}"; fi
    parameters[${key}]="${value}" lines[${key}]="${number}"
  done <"$1"
  agent="${parameters[agent]:-}" limit_s="${parameters[action-timeout]:-60}" boot_probe="${parameters[boot-probe]:-yes}"
  unset 'parameters[agent]' 'parameters[action-timeout]' 'parameters[boot-probe]'
  [[ "${agent}" =~ ^(ocf::?)?([A-Za-z0-9_.-]+)[:/]([A-Za-z0-9_.-]+)$ ]] ||
    fail "$1 needs a line such as agent=ocf:heartbeat:Route${hint}" || return
  agent="${BASH_REMATCH[2]}/${BASH_REMATCH[3]}" limit_s="${limit_s%%?( )s}"
  [[ "${limit_s}" =~ ^[1-9][0-9]{0,3}$ ]] || fail "action-timeout in $1 must be a number of seconds, such as 60" || return
  [[ "${boot_probe}" == @(yes|no) ]] || fail "boot-probe in $1 must be yes or no"
}

load_for_start() { # FILE
  load "$1" || return
  [[ "$(stat -L -c %a "$1")" != *[2367] ]] || fail "every user may change $1; run chmod o= on it"
}

# Prints a block of properties, so that masterd needs no parser of its own.
describe() { # CONF_DIR
  local file="$1/ocf/${name}" key value
  printf '\nName=%s\n' "${name}"
  if ! { require_name && load_for_start "${file}"; } 2>/dev/null; then
    [[ ! -d "$1/ocf" || -x "$1/ocf" && ( -r "${file}" || ! -e "${file}" ) ]] || echo IsDenied=yes
    echo "Problem=${problem}"
    return
  fi
  printf '%s\n' "Agent=${agent}" "Program=${OCF_ROOT}/resource.d/${agent}"
  ! is_installed "${agent}" || echo IsInstalled=yes
  for key in "${!parameters[@]}"; do
    echo "Parameter=${lines[${key}]} ${key}${parameters[${key}]:+ set}"
    # What may not be meant as a part of the value: a no-break space, a comment, or the next parameter.
    value="${unquoted[${key}]:-}"
    [[ "${value}" != @($'\xc2\xa0'*|*$'\xc2\xa0') ]] || echo "Extra=${lines[${key}]} -"
    [[ ! "${value}" =~ [[:blank:]](#|[A-Za-z0-9_]+=) ]] || echo "Extra=${lines[${key}]} ${BASH_REMATCH[1]%=}"
  done
  [[ "${agent}" == */Filesystem ]] || return 0
  for key in device directory fstype options; do printf '%s\n' "${key^}=${parameters[${key}]:-}"; done
}

# It has no parameters yet, and may be asked by an ordinary user.
metadata() { # AGENT
  printf '\nAgent=%s\n' "$1"
  is_installed "$1" || return 0
  echo IsInstalled=yes
  OCF_RESOURCE_TYPE="${1#*/}" timeout --signal KILL 20 "${OCF_ROOT}/resource.d/$1" meta-data </dev/null 2>/dev/null | sed 's/^/Xml=/'
  echo
}

# An interval of 0 makes a monitor a probe. The health check has its own limit, and masterd must find its processes.
call() ( # ACTION [INTERVAL_MS]
  for key in "${!parameters[@]}"; do export "OCF_RESKEY_${key}=${parameters[${key}]}"; done
  export OCF_RA_VERSION_MAJOR=1 OCF_RA_VERSION_MINOR=1 HA_LOGFACILITY=none
  export OCF_RESOURCE_INSTANCE="${name}" OCF_RESOURCE_PROVIDER="${agent%/*}" OCF_RESOURCE_TYPE="${agent#*/}"
  # Agents derive their waits from the timeout, and some take a missing one for zero.
  export OCF_RESKEY_CRM_meta_interval="${2:-0}" OCF_RESKEY_CRM_meta_timeout="${told_ms:-$((limit_s * 1000))}"
  cd / || exit
  (($# == 1)) || exec "${OCF_ROOT}/resource.d/${agent}" "$1" </dev/null
  trap : TERM
  # The shell would print this whole command after a kill.
  { timeout --signal KILL "${limit_s}" "${OCF_ROOT}/resource.d/${agent}" "$1" </dev/null 2>&3 3>&-; } 3>&2 2>/dev/null
)

# pam_systemd would move a daemon behind su out of the unit's cgroup, where no kill finds it. It needs the bus for that.
install_shims() {
  local program
  mkdir -p "${SHIMS}" || return
  for program in su runuser; do [[ -L "${SHIMS}/${program}" ]] || ln -sf "$(realpath "$0")" "${SHIMS}/${program}" || return; done
}

run_without_session() { # PROGRAM ARGUMENT...
  PATH="${PATH//"${SHIMS}:"/}" DBUS_SYSTEM_BUS_ADDRESS=unix:path=/dev/null exec "$@"
}

forget() { rm -f "${MARKS}/${name}" "${GATES}/ocf@${name}.service.unprobed"; }

# The mark reaches the disk before the agent does anything.
write_mark() { # FILE
  install -d -m 700 "${MARKS}" && install -m 600 "$1" "${MARKS}/.${name}" && sync "${MARKS}/.${name}" &&
    mv "${MARKS}/.${name}" "${MARKS}/${name}" && sync "${MARKS}" "${MARKS%/*}"
}

start() {
  local file="${MASTERD_CONF_DIR:?is not set; only masterd starts a resource}/ocf/${name}" code undo is_ended=''
  is_in_unit=yes
  load_for_start "${file}" || return
  is_installed "${agent}" || fail "${OCF_ROOT}/resource.d/${agent} is not installed" || return
  install_shims || return
  # The new mark would hide what was started with other parameters.
  if [[ -e "${MARKS}/${name}" && "$(<"${MARKS}/${name}")" != "$(<"${file}")" ]]; then
    probe_one && stop_survivor
  fi
  write_mark "${file}" && load "${MARKS}/${name}" || return
  # If systemd ends the start, only the agent must exit, so that its work is undone below.
  trap is_ended=yes TERM
  call start
  code=$?
  # systemd runs no ExecStop= after a start that it has ended, even if the agent has still succeeded.
  [[ "${code}" != 0 || -n "${is_ended}" ]] || { rm -f "${GATES}/ocf@${name}.service.unprobed"; return 0; }
  if ((code == 0)); then fail 'systemd has ended the start'; else returned start "${code}"; fi
  stop_agent
  undo=$?
  end_leftovers
  if refuses_everything "${code}" "${undo}" || judge_stop "${undo}"; then forget; return 1; fi
  # An exit code would tell masterd that nothing is left.
  kill -KILL $$
}

# An agent that rejects its parameters, or lacks a program, does so before any action. A typo must not reset a host.
refuses_everything() { # CODE_OF_START CODE_OF_STOP
  [[ "$1" == [256] && "$2" == "$1" ]] || return
  call monitor
  [[ "$?" == @("$1"|"${NOT_RUNNING}") ]]
}

# Sets `daemons` to the other processes of the unit, and fails if there are none. An operator's shell is no such unit.
find_daemons() {
  local line root pid
  daemons=()
  while read -r line; do [[ "${line}" != 0::*"/ocf@${name}.service" ]] || break; done </proc/self/cgroup
  for root in /sys/fs/cgroup{,/unified}; do
    [[ -n "${line}" && -e "${root}${line#0::}/cgroup.controllers" ]] || continue
    while read -r pid; do ((pid == $$)) || daemons+=("${pid}"); done <"${root}${line#0::}/cgroup.procs"
  done
  ((${#daemons[@]} > 0))
}

kill_daemons() {
  local daemons
  for _ in {1..50}; do
    find_daemons || break
    kill -KILL "${daemons[@]}" 2>/dev/null
    sleep 0.02
  done
}

# systemd would wait for them until the limit of the unit, which must outlast every action-timeout.
end_leftovers() {
  local daemons
  find_daemons || return 0
  kill -TERM "${daemons[@]}" 2>/dev/null
  kill -CONT "${daemons[@]}" 2>/dev/null
  while find_daemons && has_gate && read_clock && ((now_ms < stop_ends_ms)); do sleep 0.02; done
  kill_daemons
}

# Agents decide by their timeout when to use force. masterd notes when the cleanup needs this stop to end. A stop that
# takes longer is not killed for that, because a late stop is better than none.
stop_in_time() {
  local end_ms told_ms=''
  if read -r end_ms 2>/dev/null <"${GATES}/ocf@${name}.service.stop-by" && [[ "${end_ms}" =~ ^[1-9][0-9]*$ ]] && read_clock; then
    told_ms=$((end_ms - now_ms > SHORTEST_STOP_MS ? end_ms - now_ms : SHORTEST_STOP_MS))
    ((told_ms < limit_s * 1000)) || told_ms=''
  fi
  call stop
}

# Without the gate, there is no time for an orderly stop, also if that has begun.
stop_agent() {
  local daemons orderly='' has_daemons=''
  read_clock && stop_ends_ms=$((now_ms + limit_s * 1000))
  [[ -n "${is_in_unit}" ]] || { call stop; return; }
  if has_gate; then
    ! find_daemons || has_daemons=yes
    call stop &
    orderly=$!
    while has_gate && kill -0 "${orderly}" 2>/dev/null; do sleep 0.02; done
    ! has_gate || { wait "${orderly}"; return; }
  fi
  if [[ -z "${orderly}" || -n "${has_daemons}" ]]; then
    kill_daemons
    stop_in_time
    return
  fi
  # Its work, such as a guest, is out of reach of a kill, and the agent counts on its whole time. It may be about to
  # succeed, so it continues beside a second one.
  for _ in {1..25}; do
    kill -0 "${orderly}" 2>/dev/null || { wait "${orderly}"; return; }
    sleep 0.02
  done
  stop_in_time || wait "${orderly}"
}

# Sets `copies` to "ADDRESS/PREFIX INTERFACE" for each copy of the resource's address, and `ip` to the command for them.
# Fails if the kernel cannot be asked. With lvs_support, all hosts have the address on lo.
find_address() {
  local address nic="${parameters[nic]:-}" only=() text interface found
  copies=() ip=(ip ${parameters[network_namespace]:+-netns "${parameters[network_namespace]}"})
  case "${agent#*/}" in
    IPaddr | IPaddr2) address="${parameters[ip]:-}" ;;
    IPv6addr) address="${parameters[ipv6addr]:-}" ;;
    *) return 0 ;;
  esac
  # ip would take a network, or a word such as "any", for the addresses of the host itself.
  address="${address%%/*}"
  [[ "${address}" =~ ^([0-9]{1,3}(\.[0-9]{1,3}){3}|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+)$ ]] || return 0
  # Another link may have the same address for another purpose.
  [[ -z "${nic}" ]] || ! "${ip[@]}" link show dev "${nic%%:*}" &>/dev/null || only=(dev "${nic%%:*}")
  # No agent can have added an address that ip rejects.
  text="$("${ip[@]}" -oneline address show "${only[@]}" to "${address}" 2>/dev/null)" ||
    { (($? == 1)) && "${ip[@]}" address show &>/dev/null; return; }
  while read -r _ interface _ found _; do
    [[ -z "${found}" || "${interface}" == lo ]] || copies+=("${found} ${interface}")
  done < <(echo "${text}")
}

# IPaddr2 finds its interface by a route, and reports success without one, as while the link is down.
remove_address() {
  local copies ip copy
  find_address || fail 'cannot ask the kernel whether the address is gone; ip address show fails' || return
  ((${#copies[@]} > 0)) || return 0
  for copy in "${copies[@]}"; do
    echo "${name}: removing the address that the agent has left on ${copy#* }"
    "${ip[@]}" address delete "${copy% *}" dev "${copy#* }" 2>/dev/null
  done
  { find_address && ((${#copies[@]} == 0)); } || fail 'the address is still there after the stop'
}

judge_stop() { # CODE_OF_STOP
  (($1 == 0)) || returned stop "$1"
  remove_address && (($1 == 0))
}

stop() {
  local file="${MARKS}/${name}" code
  # An operator may have stopped it, or deleted the mark, while its unit is active.
  [[ -e "${file}" || -z "${MASTERD_CONF_DIR:-}" ]] || file="${MASTERD_CONF_DIR}/ocf/${name}"
  [[ -e "${file}" || -n "${MASTERD_CONF_DIR:-}" ]] || { echo "${name}: it is not started on this host"; forget; return; }
  load "${file}" && install_shims && { stop_agent; judge_stop $?; } && forget
  code=$?
  end_leftovers
  return "${code}"
}

# systemd runs no ExecStop= after a start that was killed, or that was told to end just as it succeeded.
after_stop() { [[ "${SERVICE_RESULT:-}" != @(signal|timeout|oom-kill|success) || ! -e "${MARKS}/${name}" ]] || stop; }

# The status of masterd shows the output of a health check, so that of the agent goes to the journal.
monitor() {
  local output code
  [[ -e "${MARKS}/${name}" ]] || fail "it is not started on this host" || return
  load "${MARKS}/${name}" || return
  output="$(call monitor 10000 2>&1)"
  code=$?
  ! is_running "${code}" || return 0
  [[ -z "${output}" ]] || printf '%s\n' "${name}: ${output}" | logger --tag ocf-run 2>/dev/null
  returned monitor "${code}"
}

# Succeeds if a marked resource runs and must be stopped. Removes the mark if it is known that there is nothing to do.
probe_one() {
  local code copies ip
  load "${MARKS}/${name}" || return
  [[ "${boot_probe}" == yes ]] || { forget; return 1; }
  limit_s="${PROBE_LIMIT_S}" call monitor
  code=$?
  ! is_running "${code}" || return 0
  ! { find_address && ((${#copies[@]} > 0)); } || return 0
  if ((code == NOT_RUNNING)); then forget; else returned probe "${code}"; fi
  return 1
}

stop_survivor() {
  echo "${name}: stopping it, because this host has started and not stopped it"
  load "${MARKS}/${name}" || return
  limit_s="${PROBE_LIMIT_S}" call stop
  judge_stop $? && forget
}

# Starts wait for this, so the probes run at the same time. masterd reports each file `unprobed` that remains.
probe() {
  local names=() probes=() index status=0
  [[ -d "${MARKS}" ]] || return 0
  install_shims && install -d -m 700 "${GATES}" || return
  # The resource that was started last comes first.
  # shellcheck disable=SC2045
  for name in $(ls -t "${MARKS}"); do
    [[ "$(systemctl is-active "ocf@${name}.service" 2>/dev/null)" != @(active|*ing) ]] || continue
    : >"${GATES}/ocf@${name}.service.unprobed"
    probe_one &
    names+=("${name}") probes+=($!)
  done
  for index in "${!names[@]}"; do
    name="${names[index]}"
    ! wait "${probes[index]}" || stop_survivor
    [[ ! -e "${MARKS}/${name}" ]] || status=1
  done
  return "${status}"
}

main() {
  [[ "${0##*/}" != @(su|runuser) ]] || run_without_session "${0##*/}" "$@"
  PATH="${SHIMS}:${PATH}:/usr/sbin:/sbin"
  case "$# ${1:-}" in
    '1 probe') probe; return ;;
    *' describe') for name in "${@:3}"; do describe "$2"; done; return ;;
    *' metadata') for agent in "${@:2}"; do metadata "${agent}"; done; return ;;
    '2 start' | '2 stop' | '2 after_stop' | @([2-9]|[1-9][0-9])' monitor') ;;
    *) fail 'usage: ocf-run start|stop NAME, ocf-run monitor NAME..., or ocf-run probe' || return 64 ;;
  esac
  for name in "${@:2}"; do
    require_name && "$1" || return
  done
}

main "$@"

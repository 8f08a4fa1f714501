#!/usr/bin/env bash
# The cluster of the README, with masterd on a disk that stalls after its pages were evicted. If the leader's master then
# dies or freezes, neither nginx nor the address may be on two hosts. CASES selects some of the last functions.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
# shellcheck source=tests/systemd/evicted_pages.sh
source tests/systemd/evicted_pages.sh
readonly ADDRESS=10.77.0.100 MASTER="'masterd-*-jobmanager-*'" FREEZER="/sys/fs/cgroup/freezer/masterd-test-$$"
disks=() observer='' old=''
trap 'echo "FAILED: line ${BASH_LINENO[*]} ${LINENO}: ${BASH_COMMAND}"; resume; tail -n 20 "${hosts_dir}"/*/disk/log/*session*.log' ERR
trap 'resume; kill "${observer}" || true; remove_hosts; rmdir "${FREEZER}" 2>/dev/null || true; kill -KILL "${disks[@]}" 2>/dev/null || true' EXIT

resume() {
  kill -CONT "${disks[@]}" || true
  [[ ! -d "${FREEZER}" ]] || echo THAWED >"${FREEZER}/freezer.state"
}

masterd() { on 1 "cd /opt/masterd && ./masterd $*"; }
leader() { tail -n 1 "${hosts_dir}/active"; }
holds() { grep -q -e "-- ${ADDRESS}$" "/proc/${machines[$1]}/net/fib_trie"; }
not() { ! "$@"; }
# Of the old leader. The first is the one that has started first.
processes_in() { # PATTERN
  ps --sort start_time -o pid= -p "$(find "${cgroups}/${old}" -path "*/system.slice/$1/cgroup.procs" -exec cat {} + | paste -sd ,)" | xargs
}
master() { processes_in 'masterd-*-jobmanager-*.service' | cut -d ' ' -f 1; }
outer_guard() { processes_in 'guard-masterd-*.scope'; }
has_outer_guard() { [[ "$(outer_guard 2>/dev/null)" =~ ^[0-9]+$ ]]; }
has_ended() { ! ps -o stat= -p "$1" | grep -qv Z; }

settle() {
  masterd status --wait=120 >/dev/null || wait_for 60 masterd status >/dev/null
  old="$(leader)"
  wait_for 30 has_outer_guard
}

stall() {
  # A process locks its program half a second after its start.
  sleep 1
  evict_pages "${old}"
  kill -STOP "${disks[old]}"
  # For a second, the kernel still answers from its cache of attributes.
  sleep 2
}

# The observer finds two copies of nginx.
moves_alone() {
  local end=$((SECONDS + 60))
  until holds $((old % 3 + 1)) || holds $(((old + 1) % 3 + 1)); do
    ((SECONDS < end))
    sleep 0.01
  done
  not holds "${old}"
  wait_for 30 curl --silent --fail --noproxy '*' --max-time 1 --output /dev/null "http://${ADDRESS}"
  not grep -qs . "${cgroups}/${old}/system.slice/nginx.service/cgroup.procs"
}

case_crash() { stall; kill -KILL "$(master)"; moves_alone; }
case_freeze() { stall; kill -STOP "$(master)"; moves_alone; }

# As if its thread waited for the disk: it does not exit after SIGKILL. Only the freezer of cgroup v1 can imitate that.
case_unkillable() {
  mkdir "${FREEZER}"
  stall
  master >"${FREEZER}/cgroup.procs"
  echo FROZEN >"${FREEZER}/freezer.state"
  moves_alone
}

# systemd does not kill the outer guard with the unit.
case_frozen_guard() {
  local guard
  guard="$(outer_guard)"
  kill -STOP "${guard}"
  kill -KILL "$(master)"
  moves_alone
  has_ended "${guard}"
}

# The guard of a master that stops in order must neither be stopped early, nor remain.
case_restart() {
  local guard
  guard="$(outer_guard)"
  on "${old}" systemctl restart "${MASTER}"
  has_ended "${guard}"
  wait_for 30 has_outer_guard
}

# A standby relies on its last survey of the units, which has still seen the file.
case_lost_drop_in() {
  local n others=($((old % 3 + 1)) $(((old + 1) % 3 + 1)))
  for n in "${others[@]}"; do on "${n}" rm -r /etc/systemd/system/nginx.service.d; done
  kill -KILL "$(master)"
  wait_for 60 grep -qs 'lacks the drop-in file' "${hosts_dir}"/["${others[0]}${others[1]}"]/disk/log/*session*.log
  wait_for 120 curl --silent --fail --noproxy '*' --max-time 1 --output /dev/null "http://${ADDRESS}"
  holds "${old}"
  masterd install-units >/dev/null
}

case_replaced_guard() {
  local guard
  guard="$(outer_guard)"
  kill -KILL "${guard}"
  wait_for 30 has_ended "${guard}"
  wait_for 30 has_outer_guard
  settle
  case_crash
}

create_network
for n in 1 2 3; do
  create_host "${n}"
  allow_eviction "${n}"
  create_stallable_disk "${n}"
done
install "${MASTERD_BIN:-dist/masterd}" "${hosts_dir}/1/disk/masterd"
boot 1 2 3
tests/systemd/observer.pl "${cgroups}" nginx >"${hosts_dir}/active" &
observer=$!
on 1 "set -e; cd /opt/masterd; $(grep -E '^\./masterd (init|install-units)\b' README.md)" >/dev/null
for name in ${CASES:-crash freeze $([[ ! -d "${FREEZER%/*}" ]] || echo unkillable) frozen_guard restart replaced_guard lost_drop_in}; do
  settle
  "case_${name}"
  resume
  kill -0 "${observer}"
  if grep ' ' "${hosts_dir}/active"; then echo "These hosts ran nginx together" && false; fi
  echo "ok: ${name}, after ${SECONDS} s"
done
settle

#!/usr/bin/env bash
# Under the units, with the timing that init writes for a virtual IP address, the leader's
# program is evicted from memory, and the disk of its installation stalls for 30 s. That must cause no failover, and
# together with a partition no second holder of the address.
# ROUNDS (1) repeats both cases on the same cluster. MASTERD_BIN is a single binary to use instead of the tarball's program.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
# shellcheck source=tests/systemd/observed_service.sh
source tests/systemd/observed_service.sh
# shellcheck source=tests/systemd/evicted_pages.sh
source tests/systemd/evicted_pages.sh
readonly packages="$1" ADDRESS=10.77.0.100 STALL_S=30
disks=()
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"; tail -n 30 "${hosts_dir}"/*/disk/log/*standalonesession*.log' ERR
trap 'kill -CONT "${disks[@]}" || true; remove_hosts; kill -KILL "${disks[@]}" 2>/dev/null || true' EXIT

masterd() { on 1 "cd /opt/masterd && ./masterd $*"; }
settle() { masterd status --wait=120 >/dev/null || wait_for 60 masterd status >/dev/null; }
starts() { wc -l <"${observed}/starts"; }
leader() { sed -nE '$s/.* host(.),.*/\1/p' "${observed}/starts"; }
holds() { [[ "$(<"/proc/${machines[$1]}/net/fib_trie")" == *"-- ${ADDRESS}"* ]]; }
get() { curl --silent --show-error --fail --noproxy '*' --max-time 5 --output /dev/null "$1"; }

set_up() {
  local n first="${hosts_dir}/1/disk"
  create_network
  for n in 1 2 3; do
    create_host "${n}"
    install_service "${n}"
    allow_eviction "${n}"
    create_stallable_disk "${n}"
  done
  tar -xzf "${packages}"/masterd-*-linux-*.tar.gz -C "${first}" --strip-components=1
  if [[ -n "${MASTERD_BIN:-}" ]]; then
    rm -rf -- "${first}"/{bin/lib/runtime,SHA256SUMS}
    install "${MASTERD_BIN}" "${first}/masterd"
  fi
  boot 1 2 3
  masterd init "host{1,2,3} --no-workers --command /opt/app/bin/master --ready 7000 --virtual-ip ${ADDRESS}/24" | grep 'A lost host'
  masterd install-units >/dev/null
  masterd --version
}

# Sets old, before and end.
stall_leader() {
  settle
  old="$(leader)" before="$(starts)"
  evict_pages "${old}"
  kill -STOP "${disks[old]}"
  end=$((SECONDS + STALL_S))
}

stall_connected() {
  local old before end path
  stall_leader
  # For a second, the kernel still answers from its cache of attributes.
  sleep 2
  while ((SECONDS <= end)); do
    holds "${old}"
    get "http://${ADDRESS}:7000"
    # The first request for metrics loads modules.
    for path in leader metrics; do get "http://10.77.0.${old}:8081/${path}"; done
    sleep 1
  done
  kill -CONT "${disks[old]}"
  settle
  (($(starts) == before))
  echo "ok: the disk of host${old} stalls: no failover"
}

stall_cut_off() {
  local old before end held_at=0
  stall_leader
  ip link set "port${old}" nomaster
  until holds $((old % 3 + 1)) || holds $(((old + 1) % 3 + 1)); do
    ! holds "${old}" || held_at="${EPOCHREALTIME/./}"
    ((SECONDS <= end))
    sleep 0.01
  done
  local gap_ms=$(((${EPOCHREALTIME/./} - held_at) / 1000))
  while ((SECONDS <= end)); do
    ! holds "${old}" || { echo "host${old} still has the address" && false; }
    sleep 0.2
  done
  get "http://${ADDRESS}:7000"
  kill -CONT "${disks[old]}"
  ip link set "port${old}" master switch
  wait_for 120 on "${old}" true
  has_no_violation
  echo "ok: the disk of host${old} stalls in a partition: its address was gone ${gap_ms} ms before the takeover"
}

set_up
for ((round = 0; round < ${ROUNDS:-1}; round++)); do
  stall_connected
  stall_cut_off
done

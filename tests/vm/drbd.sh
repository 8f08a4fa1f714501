#!/usr/bin/env bash
# A part of run.sh: follows docs/drbd.md on two guests with the real DRBD. A client outside writes to PostgreSQL during
# faults. No acknowledged write may be lost, and no two hosts may be primary at once.
# CASES selects functions `case_NAME` of drbd*_cases.sh by NAME. `forced_promotion` follows the advice of the findings
# drbd-no-replica and drbd-split-brain. On a busy machine, SLOWDOWN=2 doubles the times of masterd.
set -euo pipefail
# shellcheck source=tests/vm/pair.sh
source tests/vm/pair.sh
# shellcheck source=tests/vm/uml.sh
source tests/vm/uml.sh
# shellcheck source=tests/vm/drbd_hosts.sh
source tests/vm/drbd_hosts.sh
# shellcheck source=tests/vm/drbd_checks.sh
source tests/vm/drbd_checks.sh
# shellcheck source=tests/vm/drbd_cases.sh
source tests/vm/drbd_cases.sh
# shellcheck source=tests/vm/drbd_operator_cases.sh
source tests/vm/drbd_operator_cases.sh
: "${SLOWDOWN:=1}"

# The first block of commands with the text, adapted to the guests and their slowness.
page() { # TEXT
  TEXT="$1" perl -0ne 'print +(grep { index($_, $ENV{TEXT}) >= 0 } /^```sh\n(.*?)^```/gms)[0] // "false"' docs/drbd.md |
    sed -e '/^apt-get/d; s|/dev/sdx|/dev/group/replica|; s/10\.0\.0\./10.78.0./; s/10\.0\.1\./10.79.0./' \
      -e "s|\(postgresql[/@]\)15|\1${POSTGRESQL}|g" \
      -e 's/--ready/-D masterd.jobmanager.health-timeout=30s -D masterd.jobmanager.health-interval=30s &/' \
      -e 's/protocol C;/& ping-timeout 100; socket-check-timeout 5;/' \
      -e 's/and-stonith;/& c-plan-ahead 0; c-min-rate 0; resync-rate 50M;/' |
    perl -pe "s/after-stop-timeout=\K\d+/\$& * ${SLOWDOWN}/e"
}

create_replica() { # N
  prepare_guest "$1"
  on "$1" "set -e; $(page apt-get && page create-md && page fstab)"
}

create_resource() {
  on_each create_replica 1 2
  on 1 "set -e; $(page mkfs)"
}

check_setup() {
  local init
  init="$(page 'masterd init')"
  refused watchdog run "${init/--watchdog/}"
  refused 'is on the DRBD resource r0.*add --drbd r0' run "${init/--drbd r0/}"
  on 2 "systemctl -q disable drbd@r0.target && sed -i.good '/fenc/d; s/protocol C;/protocol A; after-sb-0pri discard-least-changes;/' /etc/drbd.d/r0.res"
  refused 'host2: .*protocol C;.*after-sb-0pri disconnect;.*fencing resource-and-stonith;.*fence-peer ".*host2: .*at boot' run "${init}"
  on 2 'systemctl -q enable drbd@r0.target && mv /etc/drbd.d/r0.res.good /etc/drbd.d/r0.res'
  on 1 "sed -i.good \"s|^/dev/drbd0|UUID=\$(blkid -po value -s UUID -u filesystem /dev/group/replica)|\" /etc/fstab; systemctl daemon-reload"
  refused 'host1: .*can resolve to the backing device' run "${init}"
  on 1 "sed 's|^/dev/drbd0|/dev/ubdb|' /etc/fstab.good >/etc/fstab; systemctl daemon-reload"
  refused 'host1: .*this host mounts /dev/ubdb there' run "${init}"
  on 1 'mv /etc/fstab.good /etc/fstab; systemctl daemon-reload'
  echo "ok: setup refuses an unsafe resource, after ${SECONDS} s"
}

start_cluster() {
  run "$(page 'masterd init')"
  mkdir "${work}/operator"
  on 1 tar -C /opt/masterd -ch conf | tar -C "${work}/operator" -x
  await is_healthy
  await find_roles
  on "${leader}" "cd /; $(page 'CREATE USER')"
  on 1 sync
  on 2 sync
}

run_case() { # NAME
  "case_$1"
  [[ "$1" != without_record ]] || return 0
  expect_recovery
  echo "ok: $1: host${leader} has all of $(wc -l <"${work}/expected") acknowledged writes," \
    "except $(wc -l <"${work}/given-up") that were given up, after ${SECONDS} s"
}

main() {
  local name
  : "${CASES:=$(grep -Pho '^case_\K\w+' tests/vm/drbd_{operator_,}cases.sh)}"
  for name in ${CASES}; do
    declare -F "case_${name}" >/dev/null || { echo "There is no case ${name}" >&2 && exit 64; }
  done
  trap 'release_hardware $? && true; remove_guests' EXIT
  prepare_hardware
  start_witness
  start_guest 1
  start_guest 2
  create_resource
  copy_binary
  check_setup
  start_cluster
  start_client
  expect_recovery
  for name in ${CASES}; do run_case "${name}"; done
}

main "$@"

#!/usr/bin/env bash
# Runs a unit with examples/systemd-unit/masterd-unit.sh.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"; on 1 journalctl --lines 40 --unit "masterd*jobmanager*"' ERR
trap remove_hosts EXIT
readonly packages="$1"

run() { on 1 "set -e; cd /opt/masterd; $*"; }
active_units() {
  local n unit
  for n in 1 2 3; do
    for unit in var-www.mount nginx; do
      on "${n}" "! systemctl --quiet is-active ${unit} || echo host${n} ${unit}"
    done
  done
}

runs_only_on() { [[ "$(active_units | xargs)" == "$1 var-www.mount $1 nginx" ]]; }
has_left_host3() { runs_only_on host1 || runs_only_on host2; }

set_up() {
  local n
  create_network
  boot 1 2 3
  for n in 1 2 3; do on "${n}" "set -e; echo 'tmpfs /var/www tmpfs noauto 0 0' >>/etc/fstab; systemctl daemon-reload"; done
  cat "${packages}"/masterd-*-linux-*.tar.gz | on 1 "mkdir /opt/masterd && tar -xz -C /opt/masterd --strip-components=1"
  run "./masterd init host1 host2 host3 --no-workers --failover-time 20s; install examples/systemd-unit/masterd-unit.sh conf/"
  run "cat >>conf/flink-conf.yaml" <tests/systemd/unit_script.yaml
  run ./masterd install-units --as-root
}

# The master mounts it again when it leads, so only the loss of a file shows the unmount.
was_unmounted() { on 1 "! test -e /var/www/mark"; }

stop_with_busy_mount() {
  local output code=0
  run "./masterd status --wait=120; ./masterd switchover --to host1:8081"
  on 1 "touch /var/www/mark && systemd-run --unit busy sh -c 'cd /var/www && exec sleep infinity'"
  output="$(run ./masterd stop-cluster 2>&1 || exit)" || code=$?
  [[ ${code} == 71 && ${output} == *"on host1 has stopped, but its after-stop hook"* ]]
  run ./masterd start-zookeeper-quorum
  output="$(run '! ./masterd maintenance on host1 --force' 2>&1)"
  [[ ${output} == *"it may still hold the service from an earlier term"* ]]
  on 1 "test -e /var/www/mark && systemctl stop busy && systemctl start --all 'masterd-*-jobmanager-*'"
  wait_for 60 was_unmounted
  run ./masterd start-cluster
  echo "ok: a stop reports a busy mount, and the next start unmounts it"
}

main() {
  local host
  set_up
  for host in host1 host2 host3; do
    run ./masterd switchover --to "${host}:8081"
    runs_only_on "${host}"
  done
  on 3 "systemctl kill --kill-who main --signal KILL 'masterd-*-jobmanager-*'"
  wait_for 60 has_left_host3
  echo "ok: unit and mount follow the leader after switchovers and a crash"
  stop_with_busy_mount
  run "./masterd status --wait=120; ./masterd stop-cluster; ./masterd stop-zookeeper-quorum; ./masterd remove-units"
  [[ -z "$(active_units)" ]]
}

main

#!/usr/bin/env bash
# Runs the commands of docs/fencing.md on three masters. Raise FAILOVER_MS on a busy machine.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
# shellcheck source=tests/systemd/fenced_hosts.sh
source tests/systemd/fenced_hosts.sh
UNIT_CASE_LAYERS='e2fsprogs fence-agents'
# shellcheck source=tests/systemd/unit_cases/machines.sh
source tests/systemd/unit_cases/machines.sh
readonly OUTPUT="${hosts_dir}/output"
trap 'tail -n 25 "${hosts_dir}"/*/root/opt/masterd/log/*session*.log "${OUTPUT}"; echo "FAILED: line ${LINENO} ${BASH_LINENO[*]}"' ERR
trap remove_machines EXIT

# The first block of commands with the text.
page() { TEXT="$1" perl -0ne 'print +(grep { index($_, $ENV{TEXT}) >= 0 } /^```sh\n(.*?)^```/gms)[0] // "false"' "docs/${2:-fencing}.md"; }
run() { on "$1" "set -e; cd /opt/masterd; ${*:2}" 2>&1 | tee -a "${OUTPUT}.all" >"${OUTPUT}"; } # N COMMAND...
says() { run "${@:2}" || true; grep -Eq "$1" "${OUTPUT}"; } # PATTERN N COMMAND...
refuses() { ! run "${@:2}" && grep -Eq "$1" "${OUTPUT}"; }
has_moved() { runs 2 app || runs 3 app; }
boot_id() { on "$1" cat /proc/sys/kernel/random/boot_id; }

create_masters() {
  local n root
  create_network
  add_controllers 1 2 3
  create_host 4
  for n in 1 2 3 4; do
    root="${hosts_dir}/${n}/root"
    add_disk "${n}"
    mkdir "${root}/srv/app"
    sed -i s,/srv/data,/srv/app, "${root}/etc/fstab"
    printf '10.77.0.20%s host%s-bmc\n' 1 1 2 2 3 3 4 4 >>"${root}/etc/hosts"
    printf '%s\n' '[Service]' WorkingDirectory=/srv/app 'ExecStart=sleep infinity' >"${root}/etc/systemd/system/app.service"
  done
  boot 1 2 3
  tests/systemd/observer.pl "${cgroups}" --disk={"1=${disks[1]}","2=${disks[2]}","3=${disks[3]}","4=${disks[4]}"} app >"${hosts_dir}/active" &
  observer=$!
  on 1 install -D /dev/stdin /opt/masterd/masterd <"${MASTERD_BIN:-dist/masterd}"
}

set_up() {
  run 1 "$(page 'masterd init') ${FAILOVER_MS:+--failover-time ${FAILOVER_MS}ms}"
  run 1 "$(page password=)"
  run 1 "$(page install-units)"
  grep -Eq 'fencing: +fence_ipmilan' "${OUTPUT}"
  [[ "$(on 3 stat -Lc %a /opt/masterd/conf/fence/host1)" == 600 ]]
}

test_of_device() {
  local before
  refuses 'lead' 2 ./masterd fence test host1 --force
  before="$(boot_id 2)"
  run 1 "$(page 'fence test')"
  was_power_cycled 2
  [[ "$(boot_id 2)" != "${before}" ]]
}

crash() {
  on 1 "systemctl kill --kill-who main --signal KILL 'masterd-*-jobmanager-*'"
  wait_for 90 has_moved
}

paused_leader() {
  pause_machine 1
  wait_for 90 has_moved
  was_power_cycled 1
  wait_for 60 says 'host1 was fenced' 2 ./masterd history
}

power_loss_with_controller() {
  refuses answers 2 "$(page 'fence confirm')"
  stop_controller 1
  power_off 1
  wait_for 180 says 'fence confirm host1' 2 ./masterd status
  is_only_active ''
  run 2 "$(page 'fence confirm')"
  wait_for 90 has_moved
  add_controllers 1
  boot 1
}

# The failed attempts come first, because they impair the other masters.
replacement() {
  run 1 ./masterd switchover host3:8081
  stop_controller 3
  power_off 3
  wait_for 180 says 'Fencing of host3 fails' 1 ./masterd status
  add_controllers 4
  boot 4
  run 1 "$(page 'cp -p conf/fence' operations)"
  was_power_cycled 4
  run 1 './masterd status --wait 240; ./masterd switchover host4:8081'
  pause_machine 4
  wait_for 90 says 'host4 was fenced' 1 ./masterd history
  was_power_cycled 4
}

turning_off() {
  run 1 'mv conf/fence fence; sed -i.kept /^masterd.jobmanager.fence-/d conf/flink-conf.yaml'
  refuses 'running masters need' 1 ./masterd deploy-cluster
  run 1 'mv fence conf; mv conf/flink-conf.yaml{.kept,}'
  run 1 "$(page 'rm -r conf/fence')"
  wait_for 90 says 'srv-app.mount mounts a block device.*allow-unfenced-disks' 1 ./masterd status
  run 1 "echo 'masterd.jobmanager.allow-unfenced-disks: true' >>conf/flink-conf.yaml; ./masterd apply"
  # The masters examine their units every ten seconds.
  wait_for 90 says 'All is well' 1 ./masterd doctor
  run 1 './masterd status --wait 240; ./masterd switchover host2:8081; ./masterd status --wait 240'
  if grep -Ei 'fenc|warning' "${OUTPUT}"; then false; fi
  on 2 '[ ! -e /opt/masterd/conf/fence/host1 ]'
  power_off 2
  wait_for 90 eval 'runs 1 app || runs 4 app'
  boot 2
}

secret_password() {
  if grep -ral "${CONTROLLER_PASSWORD}" "${OUTPUT}.all" "${hosts_dir}"/*/root/{opt/masterd/{log,state},var/log}; then false; fi
}

create_masters
for step in set_up test_of_device crash paused_leader power_loss_with_controller replacement turning_off secret_password; do
  "${step}"
  run 1 './masterd status --wait 240; ./masterd switchover host1:8081; ./masterd status --wait 240'
  was_never_doubled
  orders_are ''
  echo "ok: ${step}, after ${SECONDS} s"
done

# shellcheck shell=bash disable=SC2154
# With fence_ipmilan. After each case, unit_cases.sh checks that no other host has lost power.

fenced_group() { FENCED=1 full_group; }

case_crash_without_power_off() {
  fenced_group
  crash_master 1
  moves_to 2
  orders_are ''
}

# Only the loss of power takes the disk from it.
case_paused_leader() {
  fenced_group
  pause_machine 1
  moves_to 2
  was_power_cycled 1
}

# The files stay the same, and so do the keys of the devices.
connect_controllers() { # MACHINE_OF_THE_FIRST MACHINE_OF_THE_SECOND
  start_controller 1 "${hosts_dir}/$1"
  start_controller 2 "${hosts_dir}/$2"
}

# With swapped cables, the command loses its host, and ZooKeeper its quorum. After the repair, the test passes.
case_test_that_hits_own_host() {
  local server="'masterd-*-zookeeper-*'"
  fenced_group
  run ./masterd switchover --to host2:8081
  connect_controllers 2 1
  on 1 "systemctl --quiet is-active ${server} && systemctl stop ${server}"
  run 'setsid --fork ./masterd fence test host1 --force &>/test/output'
  wait_for 120 orders_are '1 off 1 on'
  forget_orders
  wait_for 120 on ann@2 true &>/dev/null
  on 1 "systemctl start --all ${server}"
  wait_for 120 says 'fence device of host1 \(the host has survived' ./masterd doctor
  connect_controllers 1 2
  wait_for 120 run ./masterd switchover --to host2:8081
  wait_for 60 run ./masterd fence test host1 --force
  was_power_cycled 1
  wait_for 60 says 'All is well' ./masterd doctor
}

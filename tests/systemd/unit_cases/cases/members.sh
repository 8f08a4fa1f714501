# shellcheck shell=bash disable=SC2154
# All that belongs to a unit moves with it: its parts, its socket and path, instances of templates, the job of a timer, and the work of a stop action.

has_all_members() { # N
  local name
  for name in container job scheduler; do wait_for 30 runs "$1" "${name}"; done
  is_served_by "$1" 7001
}

case_members() {
  full_group
  grep -q 'leader only: .*scheduler.service' "${SETUP}"
  grep -q 'leader only: .*dump@\.service' "${SETUP}"
  has_all_members 1
  on 2 systemctl start volume job.timer job scheduler web.socket import.path dump@daily
  on 2 'touch /test/order && ! systemctl --quiet is-active import.path'
  on 1 systemctl start dump@daily
  not on 2 curl -s -m 5 http://localhost:7001/
  run ./masterd switchover
  moves_to 2
  has_all_members 2
  [[ "$(events 1 scheduler) $(events 1 job) $(events 1 container)" == 'stopped stopped stopped' ]]
  [[ "$(events 1 daily), $(events 2 daily)" == 'started stopped, ' ]]
  wait_for 30 on 2 test ! -e /test/order
}

case_stop_action_after_crash() {
  full_group
  crash_master 1
  moves_to 2
  has_all_members 2
  [[ "$(events 1 container)" == stopped ]]
}

case_failed_stop_action() {
  full_group
  on 1 touch /test/volume.broken
  not run ./masterd switchover
  said 'systemctl reset-failed volume.service'
  said 'cancelled the switchover.*the stop of volume.service has failed'
  # The resource runs again, so undoing its work would end the service.
  not said 'cancelled the switchover.*undo its work'
  wait_for 75 is_served_by 1
  wait_for 30 says 'restarted without releasing.*volume.service has failed\)' ./masterd status
  on 1 rm /test/volume.broken
  run ./masterd switchover
  moves_to 2
}

case_failed_stop_action_after_crash() {
  full_group
  # With fencing, the next leader switches that host off instead.
  [[ -z "${FENCED:-}" ]] || return 0
  on 1 touch /test/volume.broken
  crash_master 1
  wait_for 120 says 'the cleanup on host1:8081 has not succeeded.*volume.service' ./masterd doctor
  not on 2 systemctl --quiet is-active volume
  on 1 'rm /test/volume.broken; systemctl stop container; systemctl reset-failed volume'
  moves_to 2
}

# Twice, because the master must return by itself, and be protected again. A reload rereads the transient units.
case_frozen_master() {
  for _ in 1 2; do
    full_group
    on 1 systemctl daemon-reload
    freeze_master 1
    moves_to 2
    is_healthy
  done
}

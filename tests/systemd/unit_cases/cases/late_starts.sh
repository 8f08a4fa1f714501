# shellcheck shell=bash disable=SC2016
# The leadership moves while a unit with a stop action still starts. Its work is a file, which no kill reaches.

# Leaves host2 in a start that lasts until /test/slow is removed. Each step handles SIGTERM in its own way.
begin_late_start() { # SETTING...
  on_both 'install /dev/stdin /opt/late <<"END"
#!/bin/sh -e
case $1 in
  succeed) trap "rm -f /test/slow" TERM; touch /test/work; while [ -e /test/slow ]; do sleep 0.1 || true; done ;;
  await_child) trap "rm -f /test/slow" TERM; touch /test/work; [ ! -e /test/slow ] || sleep 18 ;;
  fail) trap "rm -f /test/slow; exit 1" TERM; while [ -e /test/slow ]; do sleep 0.1 || true; done ;;
esac
END'
  on_both "printf '%s\n' [Service] Type=oneshot RemainAfterExit=yes ${*@Q} 'ExecStop=rm -f /test/work' \
    >/etc/systemd/system/late.service; systemctl daemon-reload"
  cluster --unit={late,app} --ready http://localhost:7000/
  on 2 touch /test/slow
  on 1 systemd-run --quiet --collect --working-directory /opt/masterd /opt/masterd/masterd switchover
  wait_for 60 has_test_file 2 work
}

late_work_moves_back() {
  run ./masterd switchover --to host1:8081
  moves_to 1
  has_test_file 1 work
  not has_test_file 2 work
}

case_start_that_succeeds_after_sigterm() {
  begin_late_start 'ExecStart=/opt/late succeed'
  late_work_moves_back
}

case_late_start_with_kill_mode() {
  begin_late_start KillMode=mixed 'ExecStart=/opt/late await_child'
  late_work_moves_back
}

# systemd runs no stop action, although ExecStart= has succeeded.
case_start_that_fails_after_sigterm() {
  begin_late_start 'ExecStart=touch /test/work' 'ExecStartPost=/opt/late fail'
  not run ./masterd switchover --to host1:8081
  said 'the start of late.service was interrupted'
  moves_to 2
  not has_test_file 1 work
  late_work_moves_back
}

# The stop job of the shutdown waits for the master, so the master must not wait for that job.
case_shutdown_during_start() {
  begin_late_start TimeoutStopSec=5min 'ExecStart=/opt/late succeed'
  shut_down 2
  moves_to 1
  boot 2
  not has_test_file 2 work
}

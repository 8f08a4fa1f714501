# shellcheck shell=bash
# The ordinary moves of a group with a disk.

case_start_on_standby() {
  plain_group
  on 2 systemctl restart srv-data.mount db app backup
  not has_disk 2
  [[ -z "$(events 2 db)$(events 2 app)$(events 2 backup)" ]]
  on 1 systemctl start backup
  [[ "$(events 1 backup)" == started ]]
}

case_switchover() {
  plain_group
  on 1 'echo 2 >/test/db.stop'
  run ./masterd switchover
  moves_to 2
  has_disk 2
  [[ "$(events 1 app) $(events 1 db)" == 'stopped stopped' ]]
}

# Only a kill ends the services in time.
delay_stops() { on 1 'echo 600 | tee /test/app.stop >/test/db.stop'; }

case_crash() {
  plain_group
  delay_stops
  crash_master 1
  moves_to 2
}

case_partition() {
  plain_group
  delay_stops
  disconnect 1
  moves_to 2
  reconnect 1
}

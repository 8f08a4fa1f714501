# shellcheck shell=bash disable=SC2154,SC2034
# What the cases do with a cluster, and ask of it. Commands run on host2, because the faults hit host1.

readonly ADDRESS=10.77.0.100 MASTER="'masterd-*-jobmanager-*'" OUTPUT="${hosts_dir}/output" SETUP="${hosts_dir}/setup"
installed=''

# Without `return`, the report of a failure would go into the file, too.
run() { on 2 "set -e; cd /opt/masterd; $*" &>"${OUTPUT}" || return; }
on_both() { on 1 "$@" && on 2 "$@"; }
# Unlike `!`, this ends the script.
not() { ! "$@"; }
said() { grep -Pzq "(?m)$1" "${OUTPUT}"; }
says() { run "${@:2}" || true; said "$1"; } # PATTERN COMMAND...
is_healthy() { run ./masterd status --wait 240; }
is_served_by() { [[ "$(curl -fs --noproxy '*' -m 2 "http://${ADDRESS}:${2:-7000}/")" == "host$1" ]]; } # N [PORT]
moves_to() { # N [PORT]
  wait_for 75 is_served_by "$@" || { echo "host$1 does not serve; active: $(tail -n 1 "${hosts_dir}/active")" >>"${OUTPUT}" && return 1; }
  wait_for 10 is_only_active "$1"
}
# systemd refuses while the unit still starts, and version 257 sometimes reports an abort.
freeze_master() { wait_for 30 on "$1" systemctl freeze "${MASTER}"; }
crash_master() { on "$1" systemctl kill --kill-who main --signal KILL "${MASTER}"; }

# Each case begins with this. It keeps the cluster of the previous case if the options are the same, and lets host1 lead.
cluster() { # OPTION_OF_INIT...
  on_both 'rm -f /test/*'
  if [[ "${installed}" != "$*" ]]; then
    uninstall
    on 2 install -D /dev/stdin /opt/masterd/masterd <"${MASTERD_BIN:-dist/masterd}"
    set_up "$@"
  fi
  run ./masterd switchover --to host1:8081
  is_healthy
  wait_for 10 is_only_active 1
  on_both 'rm -f /test/*'
}

set_up() { # OPTION_OF_INIT...
  local address="--virtual-ip ${ADDRESS}/24" fencing=
  [[ "$*" != *--virtual-ip* ]] || address=
  [[ "$*" != *--fence* ]] || fencing="$(fence_files 1 2); ./masterd deploy-cluster"
  run "./masterd init host1 host2 --witness host3 --no-watchdog ${address} \
    --failover-time ${FAILOVER_MS:-15000}ms --property=masterd.jobmanager.{after-stop-timeout=5s,stable-after=2s} ${*@Q}
    ${fencing}
    ./masterd install-units"
  cp "${OUTPUT}" "${SETUP}"
  installed="$*"
  is_healthy
}

uninstall() {
  local n
  [[ -n "${installed}" ]] || return 0
  run './masterd stop-cluster; ./masterd stop-zookeeper-quorum; ./masterd remove-units'
  on_both '! find /etc/systemd/system /usr/local/sbin -name "zz-masterd*" -o -name "ocf[-@]*" ! -type d | grep .'
  for n in 1 2 3; do on "${n}" 'rm -r /opt/masterd; systemctl reset-failed'; done
  installed=''
}

plain_group() { cluster --unit={srv-data.mount,db,app} --ready http://localhost:7000/; }
# The port of the health check belongs to a socket that is not listed.
full_group() {
  cluster ${FENCED:+--fence fence_ipmilan} --unit={srv-files.mount,volume,srv-data.mount,db,job.timer,app,web} --ready http://localhost:7001/
}

# A process of host1 outside the units, such as the shell of an operator. WorkingDirectory= would make it depend on a mount.
start_stranger() { # DIRECTORY [ARGUMENT_OF_SYSTEMD_RUN...]
  on 1 "systemd-run --quiet --collect --unit stranger --service-type exec ${*:2} env --chdir $1 sleep infinity"
}

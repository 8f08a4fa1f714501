#!/usr/bin/env bash
# Runs the patch loop of docs/operations.md, as that page has it, on three hosts with two services. host4 is the
# operator's machine.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]} ${LINENO}: ${BASH_COMMAND}"; events; cat "${OUTPUT}"' ERR
trap remove_hosts EXIT

readonly OUTPUT="${hosts_dir}/output" EVENTS=/var/lib/events
# With the default, stalls of a busy machine would cause events of their own.
readonly SETTINGS="--failover-time ${FAILOVER_TIME:-10s} -D 'masterd.notify=tee -a ${EVENTS}/all'"
LOOP="$(sed -n '/^for host in host1/,/^done/p' docs/operations.md)"
rebooted=()

run() { on "$1" "set -e; cd /opt/${3:-masterd}; $2"; } # N COMMANDS [DIRECTORY]
events() { cat "${hosts_dir}"/[123]/root"${EVENTS}"/all; }
is_healthy() { run 4 './masterd clusters --check' &>/dev/null; }
reports_host3() { run 4 './masterd status' &>"${OUTPUT}" || true; grep -q 'host3 is down' "${OUTPUT}"; }
is_down() { grep -qx 'populated 0' "${cgroups}/$1/cgroup.events"; }

# A slow unit keeps the daemons running after `ssh HOST reboot` has returned, as on a real server.
prepare_host() { # N
  on "$1" bash -e <<END
install -d ${EVENTS}
touch ${EVENTS}/all
printf '%s\n' '[Unit]' "After=\$(systemctl list-units --plain --no-legend 'masterd-*.service' | awk '{ printf "%s ", \$1 }')" \
  '[Service]' 'RemainAfterExit=yes' 'ExecStart=true' 'ExecStop=sleep 8' >/run/systemd/system/slow.service
systemctl start slow
END
}

set_up() {
  local n directory
  for directory in masterd second; do install -D "${MASTERD_BIN:-dist/masterd}" "${hosts_dir}/1/root/opt/${directory}/masterd"; done
  for n in 1 2 3; do on "${n}" "systemctl disable --now nginx; install -d ${EVENTS}"; done
  run 1 "./masterd init host1 host2 host3 --unit nginx --virtual-ip 10.77.0.100/24 --ready http://localhost/ \
    -D masterd.drift.paths=/etc/nginx ${SETTINGS}; ./masterd install-units"
  run 1 "./masterd init host1:8082 host2:8082 host3:8082 --unit second --zookeeper host1:2181,host2:2181,host3:2181 \
    -z /second --key-from /opt/masterd ${SETTINGS}; ./masterd install-units" second
  on 4 'mkdir -m 700 /opt/masterd && scp -qrp host1:/opt/masterd/masterd host1:/opt/masterd/conf /opt/masterd'
  wait_for 240 is_healthy
  for n in 1 2 3; do prepare_host "${n}"; done
  # The events of the setup must have arrived.
  sleep 12
  for n in 1 2 3; do on "${n}" ": >${EVENTS}/all"; done
}

# Does what the firmware would: a machine that has ended starts again.
patch_all() {
  local n loop
  on 4 "cd /opt/masterd; ${LOOP}" &>"${OUTPUT}" &
  loop=$!
  while kill -0 "${loop}" 2>/dev/null; do
    for n in 1 2 3; do
      is_down "${n}" || continue
      power_off "${n}"
      # Longer than a session, and than the time after which a problem is reported.
      sleep 20
      boot "${n}"
      rebooted+=("${n}")
    done
    sleep 0.5
  done
  wait "${loop}"
  cat "${OUTPUT}"
}

check_result() {
  [[ "${rebooted[*]}" == '1 2 3' ]]
  (($(grep -c '^the maintenance of host. has ended for /cluster_one and /second$' "${OUTPUT}") == 3))
  (($(grep -c '^waiting for a reboot' "${OUTPUT}") == 3))
  if grep -Ei 'warning|no reboot' "${OUTPUT}"; then false; fi
  is_healthy
  sleep 15
  events | grep -o '"severity":"[a-z]*"' | sort | uniq -c
  (($(events | grep -c '"event":"leader"') >= 2))
  if events | grep -E '"severity":"(warning|critical)"'; then false; fi
  echo "ok: the loop has rebooted three hosts with two services without a warning, after ${SECONDS} s"
}

stops_for_dead_host() {
  power_off 3
  wait_for 60 reports_host3
  on 4 "cd /opt/masterd; ${LOOP}" &>"${OUTPUT}" || true
  grep 'nothing was changed: ZooKeeper loses its quorum.*does not serve on host3' "${OUTPUT}"
  if grep -q waiting "${OUTPUT}"; then false; fi
  run 4 './masterd maintenance on host3 --all'
  echo "ok: with a dead host, the loop reboots no other, and that host is not refused"
}

create_network
for n in 1 2 3; do
  create_host "${n}"
  printf '%s\n' '[Service]' 'ExecStart=sleep infinity' >"${hosts_dir}/${n}/root/etc/systemd/system/second.service"
done
boot 1 2 3 4
set_up
patch_all
check_result
stops_for_dead_host

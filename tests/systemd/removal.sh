#!/usr/bin/env bash
# Removes hosts and retires a service. Usage: `removal.sh PACKAGES`.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
# shellcheck source=tests/systemd/observed_service.sh
source tests/systemd/observed_service.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"; on 2 journalctl --lines 40 --unit "masterd*"' ERR
trap remove_hosts EXIT
readonly packages="$1" FIRST=10.77.0.100:7000 SECOND=10.77.0.101:8082/leader

# The first service uses the package, the second a tarball.
masterd() { on 2 "masterd $*"; }
second() { on 2 "cd /opt/second && ./masterd $*"; }
serves() { curl --noproxy '*' -fs -m 2 -o /dev/null "http://$1"; }
prints() { grep -E -- "$1" <<<"$("${@:2}" 2>&1 || true)"; } # PATTERN COMMAND...
is_healthy() { "$1" status --wait=180 >/dev/null && { wait_for 20 "$1" status &>/dev/null || "$1" status; }; }
has_no_master() { on "$1" "! pgrep -f '[w]ebui-port $2' && ! find /etc/systemd/system | grep -e -$2.service"; } # N PORT
timed() { local started="${SECONDS}" && "$@" && echo "ok: $* took $((SECONDS - started)) s"; }

set_up() {
  local n
  for n in 1 2 3 4; do create_host "${n}" && install_service "${n}"; done
  boot 1 2 3 4
  for n in 1 2 3 4; do cat "${packages}"/masterd_*.deb | on "${n}" 'cat >/tmp/m.deb && dpkg --install /tmp/m.deb >/dev/null'; done
  masterd init host{1,2,3,4} --worker host1 --failover-time 15s --command /opt/app/bin/master --ready 7000 --virtual-ip 10.77.0.100/24
  masterd deploy-cluster
  masterd install-units --as-root
}

remove_leader() {
  masterd switchover host1:8081
  prints 'systemctl stop masterd-' on 1 masterd remove-units --local
  timed masterd remove-host host1
  has_no_master 1 8081
  on 1 "! pgrep -f '[t]askmanager' && systemctl is-active 'masterd-*-zookeeper-1.service'"
  serves "${FIRST}"
  is_healthy masterd
}

remove_dead_host() {
  masterd switchover host4:8081
  power_off 4
  timed masterd remove-host host4
  is_healthy masterd
  boot 4
  wait_for 180 prints 'Removed, but still running' masterd doctor
  # It is the only master for longer than the failover time.
  for n in 2 3; do on "${n}" /usr/lib/masterd/bin/jobmanager.sh stop-all; done
  if wait_for 20 serves 10.77.0.4:7000; then false; fi
  masterd start-cluster --wait=180
  masterd remove-host host4
  has_no_master 4 8081
  is_healthy masterd
  echo "ok: the dead host did not lead after its boot"
}

# The command that remove-host prints.
replace_witness() {
  masterd add-host host4 --replace host1 --all
  power_off 1
  is_healthy masterd
  echo "ok: the witness is replaced"
}

retire_first() {
  cat "${packages}"/masterd-*-linux-*.tar.gz | on 2 "mkdir /opt/second && tar -xz -C /opt/second --strip-components=1"
  prints 'add --config-dir conf' second init host{2,3}:8082
  second init host{2,3}:8082 --zookeeper host2:2181,host3:2181,host4:2181 -z /second --key-from /etc/masterd --no-workers \
    --config-dir conf --failover-time 15s --command "'sleep infinity'" --virtual-ip 10.77.0.101/24
  second install-units
  masterd stop-cluster
  masterd remove-units
  power_off 2 3 4
  boot 2 3 4
  timed wait_for 240 serves "${SECOND}"
  is_healthy second
  for n in 2 3 4; do has_no_master "${n}" 8081; done
  wait_for 60 second clusters --check
  echo "ok: after the boot of all hosts, only the second service runs"
}

remove_own_host() {
  second remove-host host2
  has_no_master 2 8082
  serves "${SECOND}"
  prints 'has the last master' second remove-host host3 --force
}

create_network
set_up
remove_leader
remove_dead_host
replace_witness
retire_first
remove_own_host
has_no_violation

#!/usr/bin/env bash
# The life of a package, inside the machine that run.sh boots: `lifecycle.sh deb|rpm|npm`.
set -Eeuo pipefail

cd /test
# shellcheck source=tests/support/probes.sh
source probes.sh
trap 'echo "FAILED: line ${LINENO}: ${BASH_COMMAND}"; journalctl --no-pager --lines 30' ERR
export DEBIAN_FRONTEND=noninteractive
readonly format="$1" UNITS=(masterd-zookeeper@0 masterd-jobmanager@{8081,8082} masterd-taskmanager masterd-forward@7001)
conf=/etc/masterd home=/var/lib/masterd command_user=masterd

# run.sh passes the network of the real machine as this file descriptor.
online() { nsenter --net=/proc/self/fd/8 "$@"; }
apt_install() { online apt-get -qq update && online apt-get -qq install --no-install-recommends "$@" &>apt.log; }

install_deb() { apt-get -qq install ./old/*.deb; }
upgrade_deb() { apt-get -qq install ./new/*.deb; }
remove_deb() {
  apt-get -qq remove masterd
  grep -q edited "${conf}/flink-conf.yaml"
  apt-get -qq purge masterd
  [[ ! -e "${conf}" && ! -e /usr/lib/masterd ]]
}

# The database of rpm does not know Debian's packages.
install_rpm() {
  apt_install rpm
  useradd --system --uid 850 --user-group --home-dir /var/lib/masterd --shell /usr/sbin/nologin masterd
  rpm --install --nodeps old/*.rpm
  [[ "$(stat -c %u "${home}")" == 850 ]]
}
upgrade_rpm() { rpm --upgrade --nodeps new/*.rpm; }
remove_rpm() {
  rpm --erase masterd
  grep -q edited "${conf}/flink-conf.yaml.rpmsave"
  [[ ! -e /usr/lib/masterd ]]
}

install_npm() {
  apt_install npm git
  conf=/opt/masterd/conf home=/opt/masterd
  useradd --system masterd
  install -d -o masterd -g masterd "${home}/state"
  cd "${home}"
  online npm install --no-audit /test/old/*.tgz
  PATH="${home}/node_modules/.bin:${PATH}"
  cp node_modules/masterd/dist/npm/conf.example/systemd/*.service /etc/systemd/system
  ln -s node_modules/masterd/dist/npm/{masterd,bin} .
}
upgrade_npm() { online npm install --no-audit git+file:///test/clone; }
remove_npm() {
  systemctl disable --now "${UNITS[@]}"
  npm uninstall --no-audit masterd
}

pid_of() { systemctl show --value --property MainPID "$@"; }
leader() { answering /leader 8081 8082 2>/dev/null; }
command_pids() { pgrep --uid "${command_user}" --exact sleep; }
# A frozen leader can obtain a promise between the watchdog's SIGCONT and its kill. Its next process then leads again.
has_replaced() { [[ "$(command_pids)" =~ ^[0-9]+$ && "${BASH_REMATCH[0]}" != "$1" && "$(leader)" == 808[12] ]]; } # PID
has_logged() { journalctl --quiet --unit "masterd-jobmanager@$1" --grep "$2" >/dev/null; }
is_healthy() { masterd status --wait=60 >/dev/null; }

fail_over() { # DESCRIPTION EXPECTED_LOG_LINE COMMAND...
  local old pid started
  old="$(leader)" pid="$(command_pids)" started="${EPOCHREALTIME/./}"
  "${@:3}" "masterd-jobmanager@${old}"
  wait_for 60 has_replaced "${pid}"
  echo "ok: failover after $1 in $(((${EPOCHREALTIME/./} - started) / 1000)) ms"
  wait_for 10 has_logged "${old}" "$2"
  wait_for 60 systemctl --quiet is-active "masterd-jobmanager@${old}"
  is_healthy
}

# Stops the release unit and the guard first, so that only ExecStopPost= can close the session.
kill_unit() {
  systemctl stop "${1/jobmanager/release}"
  systemctl kill --signal STOP "$1"
  systemctl kill --signal KILL "$1" || true
}

# Tokens that only root can read, and the drop-in of the manual for a command with its own user.
restrict_access() {
  local unit
  (umask 077 && printf '%s\n' 'admin operate token-of-the-admin' 'workers worker token-of-the-workers' >/root/tokens)
  for unit in jobmanager@ taskmanager; do
    mkdir "/run/systemd/system/masterd-${unit}.service.d"
    printf '[Service]\nLoadCredential=masterd.token-file:/root/tokens\n' \
      >"/run/systemd/system/masterd-${unit}.service.d/access.conf"
  done
  sed -n '/^CapabilityBoundingSet=/,/^RuntimeDirectoryMode=/p' /test/clone/docs/security.md \
    >>/run/systemd/system/masterd-jobmanager@.service.d/access.conf
  command_user=nobody
  echo "masterd.jobmanager.user: ${command_user}" >>"${conf}/flink-conf.yaml"
  systemctl daemon-reload
  systemctl restart masterd-taskmanager masterd-jobmanager@{8081,8082}
  is_healthy
  echo hello | masterd state put greeting - -D masterd.token-file=/root/tokens
  wait_for 10 has_logged "$(leader)" "state put requested by=admin"
  fail_over "SIGKILL with credentials and another user" "session released" kill_unit
}

# A stop of the unit waits for a slow command, and sends it one SIGTERM.
stop_slowly() {
  cp "${conf}/flink-conf.yaml" /test/saved.yaml
  # shellcheck disable=SC2016
  printf '%s\n' '#!/bin/sh' "trap 'printf TERM >>state/signals; left=8' TERM; : >state/signals; left=-1" \
    'until [ $((left -= 1)) = 0 ]; do sleep 1 & wait; done; printf ,saved >>state/signals' |
    install /dev/stdin /usr/local/bin/slow
  sed -i 's|^\(masterd.jobmanager.command:\).*|\1 /usr/local/bin/slow|' "${conf}/flink-conf.yaml"
  systemctl stop masterd-jobmanager@{8081,8082}
  systemctl start masterd-jobmanager@8081
  wait_for 60 test -e "${home}/state/signals"
  systemctl stop masterd-jobmanager@8081
  [[ "$(<"${home}/state/signals")" == TERM,saved ]]
  echo "ok: a slow command gets one SIGTERM and its time"
}

# Both masters share the units here. So each has a new invocation only if it was stopped before the next start.
move_units() { # COMMAND...
  local old before
  old="$(leader)" before="$(invocations)"
  "$@" "masterd-jobmanager@${old}"
  wait_for 60 are_restarted "${before}"
  is_healthy
  systemctl --quiet is-active nginx
  mountpoint --quiet /var/www
  echo "ok: the recipe moves unit and mount after $*"
}
invocations() { systemctl show --value --property InvocationID nginx var-www.mount | grep .; }
are_restarted() { [[ "$(invocations | grep -cvFx "$1")" == 2 ]]; } # INVOCATIONS

run_unit_recipe() {
  local recipe=/test/clone/examples/systemd-unit
  apt_install nginx polkitd
  systemctl --quiet disable --now nginx
  echo 'tmpfs /var/www tmpfs noauto 0 0' >>/etc/fstab
  systemctl daemon-reload
  install "${recipe}/masterd-unit.sh" "${conf}"
  install -m 644 "${recipe}/masterd.rules" /etc/polkit-1/rules.d
  sed '/^masterd.jobmanager.command:/d; s/\(session-timeout:\).*/\1 10 s/' /test/saved.yaml |
    cat - /test/clone/tests/systemd/unit_script.yaml | sed "s| conf/masterd-unit| ${conf}/masterd-unit|" >"${conf}/flink-conf.yaml"
  systemctl start masterd-jobmanager@{8081,8082}
  is_healthy
  move_units systemctl restart
  move_units kill_unit
  move_units systemctl kill --kill-who main --signal KILL
  move_units systemctl kill --kill-who main --signal STOP
  systemctl stop masterd-jobmanager@{8081,8082}
  rm "${conf}/masterd-unit.sh"
  [[ -z "$(pgrep --exact nginx || findmnt /var/www || true)" ]]
  cat /test/saved.yaml >"${conf}/flink-conf.yaml"
}

main() {
  local pids build
  "install_${format}"
  masterd init localhost:8081 localhost:8082 --command 'sleep infinity'
  echo "# edited" >>"${conf}/flink-conf.yaml"
  masterd check-config >/dev/null
  systemctl --quiet enable --now "${UNITS[@]}"
  is_healthy
  setpriv --reuid nobody --regid nogroup --clear-groups masterd status
  echo hello | runuser -u masterd masterd state put greeting -
  fail_over "SIGKILL of all processes (ExecStopPost)" "session released" kill_unit
  fail_over "SIGSTOP (watchdog)" "Watchdog timeout" systemctl kill --kill-who main --signal STOP

  pids="$(pid_of "${UNITS[@]}")" build="$(masterd --version)"
  "upgrade_${format}"
  grep -q edited "${conf}/flink-conf.yaml"
  masterd switchover
  is_healthy
  masterd switchover
  is_healthy
  [[ "$(pid_of "${UNITS[@]}")" == "${pids}" && "$(masterd --version)" != "${build}" ]]
  masterd rolling-restart
  [[ "$(pid_of "${UNITS[@]}")" != "${pids}" && "$(masterd state get greeting)" == hello ]]
  echo "ok: the upgrade keeps daemons, configuration and state"
  if [[ "${format}" == deb ]]; then
    stop_slowly
    run_unit_recipe
  fi
  restrict_access

  "remove_${format}"
  hash -r
  [[ -z "$(pgrep --uid masterd || type -P masterd || find /etc/systemd -type l -name 'masterd*')" ]]
  [[ -d "${home}/state/zookeeper-0" ]]
  echo "ok: the removal stops the daemons and keeps the data"
}

main

# shellcheck shell=bash disable=SC2154,SC2034
# Follows docs/ocf.md with the unchanged agents of Debian's package, and the source address of docs/clients.md.

readonly OCF_RESOURCES=(jobs route worker web address) OCF_DOUBLES="${hosts_dir}/doubles"

code_block() { # PAGE NUMBER
  awk -v block="$2" '/^```/ { fences++; next } fences == 2 * block - 1' "$1" | sed "s/10\.0\.0\.9/${ADDRESS}/; s/10\.0\.0\./10.77.0./"
}

# Prints the commands of the page. The group gets one more daemon, which its agent starts with `su -`.
ocf_page_commands() {
  code_block docs/ocf.md 2
  cat <<'END'
printf '%s\n' agent=ocf:heartbeat:anything binfile=/bin/sleep cmdline_options=infinity user=ann pidfile=/run/worker/pid \
  'monitor_hook="test ! -e /test/slow || sleep 600; test ! -e /test/broken # password"' >conf/ocf/worker
chmod 600 conf/ocf/worker
END
  code_block docs/ocf.md 3 | sed "s/--unit ocf@web/--unit ocf@worker &/; ${FENCED:+s/--witness host3/& --fence fence_ipmilan/}" |
    while IFS= read -r line; do
      [[ -z "${FENCED:-}" || "${line}" != *deploy-cluster ]] || fence_files 1 2
      echo "${line}"
    done
}

# The hosts have their packages.
prepare_ocf_hosts() {
  uninstall
  on_both "set -e; rm -f /test/*; hostname >/var/www/html/index.html; $(code_block docs/ocf.md 1 | sed '/^apt-get /d')"
  : >"${OCF_DOUBLES}"
  observe_resources >>"${OCF_DOUBLES}" &
  ocf_observer=$!
}

end_ocf_observer() {
  kill -0 "${ocf_observer}"
  rm "${OCF_DOUBLES}"
  wait "${ocf_observer}"
}

follow_ocf_page() {
  on 1 install -D /dev/stdin /opt/masterd/masterd <"${MASTERD_BIN:-dist/masterd}"
  installed=ocf
  on 1 "set -e; cd /opt/masterd; $(ocf_page_commands)" &>"${OUTPUT}" || return
  not said 'WARN|warning'
  on 1 test -e /opt/masterd/conf/haproxy.cfg
  is_healthy
  run ./masterd switchover --to host1:8081
}

# Asks only the kernel. The link of a host that has lost its power counts again when that host has booted.
has_resource() { # N NAME
  local pid
  read -r pid 2>/dev/null <"${hosts_dir}/$1/pid" || return
  case "$2" in
    jobs) [[ -L "${hosts_dir}/$1/root/etc/cron.d/shop" && ! -e "${hosts_dir}/$1/is_down" ]] ;;
    route) grep -qs 000200C0 "/proc/${pid}/net/route" ;;
    address) grep -qsF "${ADDRESS}" "/proc/${pid}/net/fib_trie" ;;
    *) grep -qs 'populated 1' "${cgroups}/$1/system.slice/system-ocf.slice/ocf@$2.service/cgroup.events" ;;
  esac
}

resources_of() { # N
  local name
  for name in "${OCF_RESOURCES[@]}"; do if has_resource "$1" "${name}"; then echo "${name}"; fi; done | xargs
}

observe_resources() {
  local name
  while [[ -e "${OCF_DOUBLES}" ]]; do
    for name in "${OCF_RESOURCES[@]}"; do
      # Twice, because the hosts are not read at the same moment.
      if has_resource 1 "${name}" && has_resource 2 "${name}" && has_resource 1 "${name}"; then echo "${name}"; fi
    done
    sleep 0.1
  done
}

has_whole_group() { is_served_by "$1" 80 && [[ "$(resources_of "$1")" == "${OCF_RESOURCES[*]}" ]]; }

group_moves_to() { # N EVENT
  wait_for 180 has_whole_group "$1"
  [[ -z "$(resources_of $((3 - $1)))" && ! -s "${OCF_DOUBLES}" ]]
  echo "ok: $2, after ${SECONDS} s"
}

# Its agent would then wait for longer than the lease.
freeze_worker() { on "$1" "kill -STOP \$(cat /run/worker/pid)"; }

ocf_files() {
  on 1 "grep ocf@worker.service /proc/\$(cat /run/worker/pid)/cgroup" >/dev/null
  on 1 "! (( 0x\$(sed -n 's/^SigIgn:\s*//p' /proc/\$(cat /run/worker/pid)/status) & 1 << 12 ))"
  [[ "$(on 1 systemctl show --value -p TasksMax ocf@worker)" == infinity ]]
  on 2 systemctl start ocf@route
  not has_resource 2 route
  [[ "$(on 2 stat -c %a /opt/masterd/conf/ocf/worker)" == 600 ]]
  run 'sed -i s/infinity/9999/ conf/ocf/worker'
  wait_for 60 says 'configured differently: conf/ocf/worker' ./masterd doctor
  run 'sed -i s/9999/infinity/ conf/ocf/worker; chmod 644 conf/ocf/worker'
  says 'every user can read \S+/ocf/worker' ./masterd check-config
  run chmod 600 conf/ocf/worker
}

ocf_lost_hosts() {
  is_healthy
  freeze_worker 1
  disconnect 1
  group_moves_to 2 partition
  reconnect 1
  [[ -z "${FENCED:-}" ]] || was_power_cycled 1
  is_healthy
  run ./masterd switchover
  is_healthy
  touch "${hosts_dir}/1/is_down"
  power_off 1
  group_moves_to 2 'power failure'
  [[ -L "${hosts_dir}/1/root/etc/cron.d/shop" ]]
  boot 1
  on 1 'systemctl is-system-running --wait >/dev/null; ! systemctl --quiet is-failed ocf-probe'
  rm "${hosts_dir}/1/is_down"
  # It belongs to the units of other cases, which have no protection now.
  on 1 systemctl stop import.path
  group_moves_to 2 reboot
  [[ -z "${FENCED:-}" ]] || forget_orders
}

ocf_failed_monitor_and_start() {
  is_healthy
  on 2 touch /test/broken
  group_moves_to 1 'failed monitor'
  run ./masterd program start
  is_healthy
  # The agent starts its daemon before it notices that file.
  on 2 journalctl --quiet --cursor-file /test/cursor >/dev/null
  not run ./masterd switchover
  wait_for 60 on 2 "cp /test/cursor /test/since && journalctl --cursor-file /test/since | grep -q 'worker: start has returned 1'"
  group_moves_to 1 'failed start'
  on 2 '! pgrep -u ann -x sleep && ! ls /var/lib/ocf-run/* 2>/dev/null && rm /test/broken'
  run ./masterd program start
}

hang_start_on_host2() {
  is_healthy
  on 2 touch /test/slow
  on 1 systemd-run --quiet --collect --working-directory /opt/masterd /opt/masterd/masterd switchover
  wait_for 60 on 2 "pgrep -xf 'sleep 600' >/dev/null"
  on 2 rm /test/slow
}

ocf_hanging_starts() {
  hang_start_on_host2
  run ./masterd switchover --to host1:8081
  group_moves_to 1 'switchover during a start'
  hang_start_on_host2
  crash_master 2
  group_moves_to 1 'crash during a start'
  # The runner has undone the start, so there is no reason to fence.
  [[ -z "${FENCED:-}" ]] || orders_are ''
  on 2 '! ls /var/lib/ocf-run/* 2>/dev/null && systemctl reset-failed ocf@worker'
}

ocf_failed_stop() {
  is_healthy
  on 1 mount --bind -o ro /etc/cron.d /etc/cron.d
  not run ./masterd switchover
  said 'the stop of ocf@jobs.service has failed'
  group_moves_to 1 'failed stop in a switchover'
  is_healthy
  [[ -z "${FENCED:-}" ]] || { ocf_fenced_failed_stop; return; }
  crash_master 1
  wait_for 180 says 'the cleanup on host1:8081 has not succeeded' ./masterd doctor
  [[ -z "$(resources_of 2)" ]]
  not on 1 systemctl start ocf-probe 2>/dev/null
  wait_for 60 says 'on host1, ocf@jobs.service was started before' ./masterd doctor
  on 1 'umount /etc/cron.d && ocf-run stop jobs && systemctl reset-failed ocf@jobs' 2>/dev/null
  group_moves_to 2 'failed stop after a crash'
  wait_for 60 not says ocf@jobs ./masterd doctor
}

# The link outlasts the power-off, but nothing runs until the probe of the next boot has removed it.
ocf_fenced_failed_stop() {
  touch "${hosts_dir}/1/is_down"
  crash_master 1
  group_moves_to 2 'failed stop after a crash'
  was_power_cycled 1
  on 1 'systemctl is-system-running --wait >/dev/null; systemctl stop import.path'
  rm "${hosts_dir}/1/is_down"
  group_moves_to 2 'reboot after fencing'
}

case_ocf_page() {
  prepare_ocf_hosts
  follow_ocf_page
  group_moves_to 1 setup
  ocf_files
  run ./masterd switchover
  group_moves_to 2 switchover
  is_healthy
  freeze_worker 2
  crash_master 2
  group_moves_to 1 crash
  ocf_lost_hosts
  ocf_failed_monitor_and_start
  ocf_hanging_starts
  ocf_failed_stop
  end_ocf_observer
}

# Other cases expect their cluster in /opt/masterd, so this one ends with such a cluster.
case_ocf_package() {
  local n
  prepare_ocf_hosts
  for n in 1 2 3; do cat "${PACKAGES}/masterd_"*"_$(dpkg --print-architecture).deb" | on "${n}" 'cat >m.deb && dpkg --install m.deb' >/dev/null; done
  on 1 "set -e; $(ocf_page_commands | sed 's,\./masterd,masterd,; s,conf/,/etc/masterd/,')
    masterd status --wait 240; masterd switchover --to host1:8081" &>"${OUTPUT}"
  group_moves_to 1 'setup with a package'
  on 1 masterd status --wait 240 &>"${OUTPUT}"
  crash_master 1
  group_moves_to 2 crash
  on 1 'set -e; masterd status --wait 240; masterd stop-cluster; masterd stop-zookeeper-quorum; masterd remove-units' &>"${OUTPUT}"
  on_both '! ls /usr/local/sbin/ocf-run /etc/systemd/system/{,*.wants/}ocf*.service 2>/dev/null | grep .'
  for n in 1 2 3; do on "${n}" 'dpkg --purge masterd && rm -rf /etc/masterd /var/lib/masterd' &>"${OUTPUT}"; done
  end_ocf_observer
  plain_group
}

routes_of() { ip -n "host$1" route | sort; }

case_source_address() {
  local own
  uninstall
  code_block docs/clients.md 3 >"${hosts_dir}/unit"
  on 1 'cat >/etc/systemd/system/source-address.service' <"${hosts_dir}/unit"
  on 2 'cat >/etc/systemd/system/source-address.service' <"${hosts_dir}/unit"
  on_both 'systemctl daemon-reload; ip route add default via 10.77.0.254'
  own="$(routes_of 1)"
  cluster --unit={source-address,app} --ready http://localhost:7000/
  ip -n host1 route get 192.0.2.1 | grep -q "src ${ADDRESS}"
  run ./masterd program restart
  is_healthy
  not says route ./masterd doctor
  ip -n host1 route delete default via 10.77.0.254 metric 0
  ip -n host1 route replace default via 10.77.0.254 src "${ADDRESS}"
  wait_for 60 says 'no route to 0.0.0.0/0,' ./masterd doctor
  ip -n host1 route append default via 10.77.0.254
  wait_for 60 not says route ./masterd doctor
  crash_master 1
  moves_to 2
  [[ "$(routes_of 1)" == "${own}" ]]
  on_both ip route flush exact default
}

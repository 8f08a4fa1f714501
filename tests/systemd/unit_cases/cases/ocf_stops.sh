# shellcheck shell=bash disable=SC2154,SC2034,SC2016
# Stops of OCF resources that take their time, leave something behind, or follow an OOM kill.

# The guest is a file, which no kill reaches. It obeys a shutdown only if /test/obedient exists.
install_libvirt() {
  on_both 'cat >/etc/systemd/system/libvirtd.service <<END
[Service]
ExecStart=/bin/sleep infinity
[Install]
WantedBy=multi-user.target
END
printf "[Unit]\nRequires=libvirtd.service\n" >/etc/systemd/system/virt-guest-shutdown.target
echo "<name>guest</name>" >/etc/guest.xml
install /dev/stdin /usr/local/bin/virsh <<"END"
#!/bin/sh
systemctl --quiet is-active libvirtd || { echo "error: failed to connect to the hypervisor" >&2; exit 1; }
case " $* " in
  *" domstate "*) if [ -e /test/guest ]; then echo running; else echo "shut off"; fi ;;
  *" create "*) touch /test/guest ;;
  *" shutdown "*) touch /test/asked; [ ! -e /test/obedient ] || { sleep 2; rm /test/guest; } >/dev/null 2>&1 & ;;
  *" destroy "*) rm -f /test/guest; touch /test/destroyed ;;
esac
END
systemctl enable --quiet --now libvirtd'
}

has_test_file() { [[ -e "${hosts_dir}/$1/root/test/$2" ]]; } # N NAME

guest_moves_to() { # N
  wait_for 120 has_test_file "$1" guest
  not has_test_file $((3 - $1)) guest
}

case_ocf_guest() {
  install_libvirt
  ocf_cluster "$(resource_file guest agent=ocf:heartbeat:VirtualDomain config=/etc/guest.xml autoset_utilization_{cpu,host_memory,hv_memory}=false)
    touch /test/obedient; ssh host1 touch /test/obedient" --unit ocf@guest
  on_both 'rm -f /test/{obedient,asked}'
  crash_master 1
  guest_moves_to 2
  is_healthy

  # The orderly stop has been told 60 s.
  on 1 systemd-run --quiet --collect --working-directory /opt/masterd /opt/masterd/masterd switchover
  wait_for 60 has_test_file 2 asked
  crash_master 2
  guest_moves_to 1
  is_healthy

  on_both 'rm -f /test/destroyed; touch /test/obedient'
  shut_down 1
  guest_moves_to 2
  not has_test_file 1 destroyed
  boot 1
  on 1 'systemctl is-system-running --wait >/dev/null; systemctl stop import.path'
}

has_address() { ip -n "host$1" -o address | grep -qF " $2/"; } # N ADDRESS

# Without nic=, the agent needs a route to find its interface.
case_ocf_address_without_link() {
  local n
  for n in 1 2; do
    on "${n}" "ip link add lan up type veth peer name switch && ip link set switch up && ip address add 10.99.0.${n}/24 dev lan"
  done
  ocf_cluster "$(resource_file address agent=ocf:heartbeat:IPaddr2 ip=10.99.0.9 cidr_netmask=24)" --unit ocf@address
  has_address 1 10.99.0.9
  on 1 ip link set lan down
  wait_for 180 has_address 2 10.99.0.9
  not has_address 1 10.99.0.9
  on 1 "ip link set lan up; journalctl --quiet --unit ocf@address | grep -q 'removing the address'"
  has_address 1 10.99.0.1
  run ./masterd program start
  is_healthy
  uninstall
  on_both ip link delete lan
  ocf_cluster "$(dummy_files)" '--unit=ocf@{one,two}'
}

# Setup refuses this, so the resource changes under a running cluster.
case_ocf_file_system() {
  on_both 'mkdir -p /srv/ocf; type modprobe || ln -s /bin/true /usr/sbin/modprobe' &>/dev/null
  ocf_cluster "$(dummy_files)" '--unit=ocf@{one,two}'
  run "$(resource_file one agent=ocf:heartbeat:Filesystem device=/dev/shared directory=/srv/ocf fstype=ext4 force_unmount=safe)
    ./masterd check-config; ./masterd deploy-cluster; ./masterd program restart"
  said 'WARN.*ocf@one.service mounts a block device'
  wait_for 60 says '"unit-unsafe".*list srv-ocf.mount instead' ./masterd doctor --json
  is_healthy
  has_disk 1
  on 1 "systemd-run --quiet --collect --unit stranger --service-type exec env --chdir /srv/ocf --ignore-signal=TERM sleep infinity"
  crash_master 1
  wait_for 75 has_disk 2
  not has_disk 1
}

case_ocf_leftover() {
  local began
  on_both 'printf "#!/bin/sh\n(trap \"\" TERM; exec sleep 3600) &\nexec sleep infinity\n" | install /dev/stdin /opt/parent'
  ocf_cluster "$(resource_file parent agent=ocf:heartbeat:anything binfile=/opt/parent action-timeout=10)" --unit ocf@parent
  began="${SECONDS}"
  run ./masterd switchover
  ((SECONDS - began < 30))
  on 1 "! pgrep -xf 'sleep 3600'"
  is_healthy
  crash_master 2
  wait_for 75 runs_resource 1 parent
  on 2 "! pgrep -xf 'sleep 3600' && ! systemctl --quiet is-failed ocf@parent"
}

# The agent outlasts the SIGTERM of systemd, and then reports success. Its work is a file, which no kill reaches.
case_ocf_late_success() {
  on_both 'install -D /dev/stdin /usr/lib/ocf/resource.d/test/Late <<"END"
#!/bin/sh
case $1 in
  start) trap "rm -f /test/slow" TERM; touch /test/work; while [ -e /test/slow ]; do sleep 0.1; done; exit 0 ;;
  stop) rm -f /test/work ;;
  monitor) [ -e /test/work ] || exit 7 ;;
  *) exec /usr/lib/ocf/resource.d/heartbeat/Dummy "$1" ;;
esac
END'
  ocf_cluster "$(resource_file late agent=ocf:test:Late)" --unit ocf@late
  on 2 touch /test/slow
  on 1 systemd-run --quiet --collect --working-directory /opt/masterd /opt/masterd/masterd switchover
  wait_for 60 has_test_file 2 work
  run ./masterd switchover --to host1:8081
  has_test_file 1 work
  not has_test_file 2 work
}

# systemd-oomd reports its kills by this attribute, which has the same effect as the kernel's report.
kill_for_memory() { # N CGROUP
  local group="${cgroups}/$1/system.slice/$2" pids
  python3 -c 'import os, sys; os.setxattr(sys.argv[1], "user.oomd_ooms", b"1")' "${group}"
  mapfile -t pids <"${group}/cgroup.procs"
  kill -KILL "${pids[@]}"
}

case_ocf_oom_kill() {
  local start
  ocf_cluster "$(resource_file daemon agent=ocf:heartbeat:anything binfile=/bin/sleep cmdline_options=infinity)" --unit ocf@daemon
  kill_for_memory 1 system-ocf.slice/ocf@daemon.service
  wait_for 120 runs_resource 2 daemon
  run ./masterd program start
  is_healthy
  not says 'stop of .* has failed' ssh host1 "'cat /opt/masterd/log/*session*.log'"
}

# systemd stops this unit itself, and calls it failed whatever the stop does.
case_oom_kill_of_oneshot() {
  on_both 'printf "%s\n" [Service] Type=oneshot RemainAfterExit=yes "ExecStart=sh -c \"sleep infinity &\"" \
    "ExecStop=sh -c \"! test -e /test/stop.broken\"" >/etc/systemd/system/hungry.service; systemctl daemon-reload'
  cluster --unit={hungry,app} --ready http://localhost:7000/ -D masterd.jobmanager.restart-attempts=1 -D masterd.jobmanager.stable-after=10min
  kill_for_memory 1 hungry.service
  moves_to 2
  [[ "$(on 1 systemctl show --value -p Result hungry)" == oom-kill ]]
  # systemd now forgets how the stop has ended.
  on 1 "systemctl daemon-reload; systemctl restart ${MASTER}"
  run ./masterd program start
  is_healthy
  run ./masterd switchover --to host1:8081
  is_healthy
  on 1 touch /test/stop.broken
  kill_for_memory 1 hungry.service
  wait_for 60 on 1 "grep -q 'the stop of hungry.service has failed' /opt/masterd/log/*session*.log"
  not runs 2 app
  on 1 'rm /test/stop.broken; systemctl reset-failed hungry'
  moves_to 2
  run ./masterd program start
}

# shellcheck shell=bash
# The hardware of drbd.sh: two guests with a watchdog, a disk each and a replication link, and three ZooKeeper servers.
# The servers run outside the guests, where they are faster. Sourced after uml.sh.
# shellcheck disable=SC2154

prepare_hardware() {
  local n
  ip link add replication up type bridge
  for n in 1 2; do
    ip tuntap add "replica${n}" mode tap
    ip link set "replica${n}" master replication up
    truncate -s 256M "${work}/disk${n}"
  done
  # So that the commands of masterd can run here, too.
  { echo 127.0.0.1 localhost "${HOSTNAME}" && printf '10.78.0.%s host%s\n' 1 1 2 2; } >"${work}/hosts"
  mount --bind "${work}/hosts" /etc/hosts
}

cut_link() { ip link set replication down; }
repair_link() { ip link set replication up; }

# The writes to an immutable file fail, and the guest gets I/O errors.
break_disk() { chattr +i "${work}/disk$1"; }
repair_disk() { chattr -i "${work}/disk$1"; }

start_guest() { # N
  await test ! -e "${work}/$1/pid"
  power_on "$1" "ubd1=${work}/disk$1" "eth1=tuntap,replica$1,02:00:00:00:01:0$1" > >(note_roles "$1")
  await test -s "${work}/$1/pid"
}

# Follows the events of DRBD, which arrive on a serial port, and so also during a partition.
note_roles() { # N
  local event
  while read -r event; do
    case "${event}" in
      *' resource '*role:Primary*) echo "$1 primary" ;;
      *' resource '*role:Secondary*) echo "$1 secondary" ;;
      *helper:split-brain*) echo "$1 split-brain" ;;
    esac
  done >>"${work}/roles.log"
  echo "$1 off" >>"${work}/roles.log"
}

prepare_guest() { # N
  await_boot "$1"
  on "$1" bash -e <<END
cd /etc/systemd/system
printf '%s\n' [Unit] DefaultDependencies=no After=systemd-modules-load.service Before=drbd@r0.service [Service] \
  'ExecStartPre=ip address add 10.79.0.$1/24 dev eth1' 'ExecStartPre=ip link set eth1 up' \
  'ExecStart=drbdsetup events2 all' StandardOutput=file:/dev/ttyS1 >replica.service
ln -sf ../replica.service multi-user.target.wants
systemctl start replica
END
}

# For the others, the guest is off until `connect` and `repair_link`. It boots meanwhile, which saves minutes.
lose_guest() { # N
  power_off "$1"
  cut_link
  repair_disk "$1"
  start_guest "$1"
  disconnect "$1"
}

start_servers() { # ID...
  local id home
  for id; do
    home="${work}/server${id}"
    mkdir -p "${home}"
    echo "${id}" >"${home}/myid"
    printf '%s\n' "tickTime=${SERVER_TICK_S}000" initLimit=10 syncLimit=5 admin.enableServer=false forceSync=no \
      '4lw.commands.whitelist=*' "dataDir=${home}" "clientPort=218${id}" \
      server.1="${HERE}:2881:3881" server.2="${HERE}:2882:3882" server.3="${HERE}:2883:3883" >"${home}/zoo.cfg"
    java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '.tools/zookeeper/*' \
      org.apache.zookeeper.server.quorum.QuorumPeerMain "${home}/zoo.cfg" &>>"${home}.log" &
    echo $! >"${home}/pid"
    daemons+=($!)
  done
}

stop_servers() { # ID...
  local id
  for id; do kill -KILL "$(<"${work}/server${id}/pid")"; done
  for id; do await not is_open "218${id}"; done
}

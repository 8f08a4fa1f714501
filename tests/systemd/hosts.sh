# shellcheck shell=bash
# Hosts host1 to host5 (10.77.0.N) with Debian, systemd and sshd, on a bridge without a route out. Sourced by a
# script that has its own network and mount namespaces. A power failure keeps the page cache, unlike a real one.
# The machines 11, 21 and so on replace machine 1: they have its name and address, but their own disk and machine ID.
# If EXTRA_PACKAGE is set, the hosts also have the layer of `image.sh PACKAGE` for each of its words.

# shellcheck source=tests/support/debian.sh
source tests/support/debian.sh
readonly IMAGE="${PWD}/.cache/host-${DEBIAN_SUITE}"
hosts_dir="$(mktemp -d)"
cgroups="$(findmnt --first-only -n -t cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)/masterd-hosts-$$"
readonly hosts_dir cgroups
machines=()
# A further cgroup for each machine that needs one.
cpu_groups=()

create_network() {
  mkdir -p /run/netns
  mount -t tmpfs none /run/netns
  ip link set lo up
  ip link add switch address 02:00:00:00:00:fe up type bridge
  ip address add 10.77.0.254/24 dev switch
  ssh-keygen -q -t ed25519 -N '' -f "${hosts_dir}/key"
}

mount_root() { # N
  local base="${hosts_dir}/$1" package layers=
  for package in ${EXTRA_PACKAGE:-}; do layers+="${IMAGE}-${package}:"; done
  mkdir -p "${base}"/{upper,work,root}
  mount -t overlay -o "lowerdir=${layers}${IMAGE},upperdir=${base}/upper,workdir=${base}/work" none "${base}/root"
}

# A fresh host on which root and the user ann can log in to the others.
create_host() { # N
  local root="${hosts_dir}/$1/root" home
  mount_root "$1"
  echo "host$(($1 % 10))" >"${root}/etc/hostname"
  tr -d - </proc/sys/kernel/random/uuid >"${root}/etc/machine-id"
  { echo 127.0.0.1 localhost && printf '10.77.0.%s host%s\n' 1 1 2 2 3 3 4 4 5 5; } >"${root}/etc/hosts"
  rm -f "${root}"/etc/{resolv.conf,systemd/system/*.wants/{nginx.service,*.timer}}
  # The default key exchange takes most of the processor time of a login.
  echo 'KexAlgorithms curve25519-sha256' >"${root}/etc/ssh/sshd_config.d/test.conf"
  chroot "${root}" useradd --create-home --shell /bin/bash ann
  for home in root home/ann; do
    install -D -m 600 "${hosts_dir}/key" "${root}/${home}/.ssh/id_ed25519"
    cp "${hosts_dir}/key.pub" "${root}/${home}/.ssh/authorized_keys"
  done
  chroot "${root}" chown -R ann: /home/ann
  echo "* $(<"${root}/etc/ssh/ssh_host_ed25519_key.pub")" | tee "${hosts_dir}/known" >"${root}/etc/ssh/ssh_known_hosts"
}

# These hosts have no udev. This lets them mount the block devices in fstab.
do_without_udev() { # ROOT
  # No unit of a device ever starts.
  sed 's/%i\.device//' "$1/lib/systemd/system/systemd-fsck@.service" >"$1/etc/systemd/system/systemd-fsck@.service"
  # systemd ignores the devices in fstab while /sys is read-only.
  install -D /dev/stdin "$1/etc/systemd/system-generators/systemd-fstab-generator" <<'END'
#!/usr/bin/env -S unshare --mount sh -e
mount -t tmpfs none /sys
exec /lib/systemd/system-generators/systemd-fstab-generator "$@"
END
}

boot() { # N...
  local n host
  for n; do
    host=$((n % 10))
    [[ -d "${hosts_dir}/${n}" ]] || create_host "${n}"
    ip netns add "host${n}"
    ip link add "port${n}" master switch up type veth peer eth0 address "02:00:00:00:00:0${host}" netns "host${n}"
    ip -n "host${n}" address add "10.77.0.${host}/24" dev eth0
    ip -n "host${n}" link set eth0 up
    start_machine "${n}"
  done
  for n; do wait_for 120 on "ann@${n}" true &>/dev/null; done
}

# The PID is also in a file, because a management controller switches the machine from another process.
start_machine() { # N
  local n="$1"
  mkdir -p "${cgroups}/${n}"
  (echo "${BASHPID}" >"${cgroups}/${n}/cgroup.procs" &&
    echo "${BASHPID}" >"${cpu_groups[n]:-${cgroups}/${n}}/cgroup.procs" && exec nsenter "--net=/run/netns/host${n}" \
    unshare --pid --fork --kill-child --mount --uts --ipc --cgroup \
    tests/systemd/boot.sh "${hosts_dir}/${n}/root" multi-user.target) &>"${hosts_dir}/${n}/console" &
  machines[n]=$!
  echo $! >"${hosts_dir}/${n}/pid"
  disown $!
}

has_power() { [[ -e "${hosts_dir}/$1/pid" ]]; }

kill_machine() { ! has_power "$1" || kill -KILL "$(<"${hosts_dir}/$1/pid")" 2>/dev/null || true; }

await_machine_end() { # N
  has_power "$1" || return 0
  wait_for 60 find "${cgroups}/$1" -type d -delete 2>/dev/null
  [[ -z "${cpu_groups[$1]:-}" ]] || wait_for 60 find "${cpu_groups[$1]}" -mindepth 1 -type d -delete 2>/dev/null
  rm "${hosts_dir}/$1/pid"
}

on() { # [USER@]N COMMAND...
  local user=root
  [[ "$1" != *@* ]] || user="${1%@*}"
  timeout "${LIMIT_S:-400}" ssh -F /dev/null -i "${hosts_dir}/key" -o "UserKnownHostsFile=${hosts_dir}/known" \
    -o BatchMode=yes -o ConnectTimeout=20 "${user}@10.77.0.${1: -1}" "${@:2}"
}

power_off() { # N...
  local n
  for n; do ip link delete "port${n}"; done
  for n; do kill_machine "${n}"; done
  for n; do
    unset 'machines[n]'
    await_machine_end "${n}"
    ip netns delete "host${n}"
  done
}

shut_down() { # N
  on "$1" systemctl poweroff &>/dev/null || true
  wait_for 120 grep -qx 'populated 0' "${cgroups}/$1/cgroup.events"
  power_off "$1"
}

remove_hosts() {
  power_off "${!machines[@]}"
  umount --quiet --recursive "${hosts_dir}"/*/root || true
  rm -rf --one-file-system -- "${hosts_dir}"
  [[ ! -d "${cgroups}" ]] || rmdir "${cgroups}"
}

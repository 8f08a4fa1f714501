#!/usr/bin/env bash
# The first process of a simulated host, in its own namespaces: `host.sh boot DIRECTORY USER ADDRESSES SHARED_PATH...`.
# Builds a file system with only the necessary files of the machine, waits for a line on its input (the network link is
# ready), configures the network, and runs sshd until its input closes. All processes of the host die with it.
set -euo pipefail
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

readonly READY_LIMIT=200 # looks, one every 50 ms

# System files are shared with the machine: programs, libraries and their settings.
mount_system() {
  local path
  for path in /bin /sbin /lib* /usr /etc /dev; do
    if [[ -L ${path} ]]; then cp -P "${path}" "${root}/"; else share "${path}"; fi
  done
  for path in "${directory}/etc"/*; do
    [[ ! -e ${root}/etc/${path##*/} ]] || mount --bind "${path}" "${root}/etc/${path##*/}"
  done
}

# The host's own files: /opt and /home are kept when it dies, the rest is not.
mount_own() {
  local path
  for path in opt home; do
    mkdir "${root}/${path}"
    mount --bind "${directory}/${path}" "${root}/${path}"
  done
  mkdir -m 0755 "${root}"/{run,run/sshd,var,proc,old}
  mkdir -m 1777 "${root}"/{tmp,var/tmp}
  mount -t proc proc "${root}/proc"
}

# Mounted under the same path as on the machine, above the host's own files.
share() { # PATH
  # It is inside a directory that is already shared.
  [[ ! ${root}$1 -ef $1 ]] || return 0
  if [[ -d $1 ]]; then
    mkdir -p "${root}$1"
  else
    mkdir -p "${root}${1%/*}"
    touch "${root}$1"
  fi
  mount --rbind "$1" "${root}$1"
}

enter_root() {
  cd "${root}"
  pivot_root . old
  cd /
  umount -l /old
}

set_up_network() {
  local address
  hostname "$(cat "/home/hostname")"
  # IPv6 may be disabled by default in a container.
  echo 0 >/proc/sys/net/ipv6/conf/all/disable_ipv6
  # Without root, sshd cannot use a privileged port.
  echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start
  ip link set lo up
  for address in "$@"; do
    [[ ${address} != *:* ]] || address+=" nodad"
    # shellcheck disable=SC2086 # an address and an option
    ip address add ${address} dev eth0
  done
  ip link set eth0 up
}

boot() { # DIRECTORY USER ADDRESSES SHARED_PATH...
  local path root
  readonly directory="$1" user="$2" addresses="$3"
  shift 3
  root="${directory}/root"
  mount -t tmpfs -o mode=0755 tmpfs "${root}"
  mount_system
  mount_own
  for path in "$@"; do share "${path}"; done
  enter_root
  read -r _
  # shellcheck disable=SC2086 # words
  set_up_network ${addresses}
  if [[ ${user} == root ]]; then serve; fi
  # As root of a namespace, sshd would switch to other users, which do not exist.
  exec unshare --user --map-user=1000 --map-group=1000 -- "${BASH_SOURCE[0]}" serve
}

serve() {
  local look
  /usr/sbin/sshd -D -e -f /home/sshd_config </dev/null >/home/sshd.log 2>&1 &
  for ((look = 0; look < READY_LIMIT; look++)); do
    if (exec 3<>/dev/tcp/127.0.0.1/22) 2>/dev/null; then echo ready && break; fi
    sleep 0.05
  done
  # The input closes when the parent dies. The shell also reaps orphaned processes.
  while read -r _; do :; done
  exit
}

"$@"

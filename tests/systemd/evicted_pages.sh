# shellcheck shell=bash disable=SC2034,SC2154
# Evicts the files in /opt/masterd of one machine from memory, as memory pressure would. Sourced after hosts.sh. Needs gcc.
# If that directory is on bindfs, it needs `-o kernel_cache`: otherwise, opening a file drops even its locked pages.

# Call this before masterd starts on the machine.
allow_eviction() { # MACHINE
  local library="${hosts_dir}/unmap_program.so" root="${hosts_dir}/$1/root"
  [[ -e "${library}" ]] || gcc -std=gnu23 -shared -fPIC -o "${library}" tests/systemd/unmap_program.c
  install "${library}" "${root}/usr/lib"
  echo "/usr/lib/${library##*/}" >"${root}/etc/ld.so.preload"
}

# Call this just before the disk stalls. Pages that are in constant use stay in memory.
evict_pages() { # MACHINE
  local pid file files
  mapfile -t files < <(find "${hosts_dir}/$1/root/opt/masterd/" -ignore_readdir_race -xdev -type f \( -name masterd -o -name modules \))
  while read -r pid; do
    [[ "$(readlink "/proc/${pid}/exe")" != */opt/masterd/* ]] || kill -URG "${pid}" || true
  done < <(find "${cgroups}/$1" -name cgroup.procs -exec cat {} + || true)
  sleep 0.1
  for file in "${files[@]}"; do dd "if=${file}" iflag=nocache count=0 status=none; done
}

# The disk stalls while its file server, disks[N], is stopped. ZooKeeper's data is on another one.
create_stallable_disk() { # N
  local disk="${hosts_dir}/$1/disk" home="${hosts_dir}/$1/root/opt/masterd"
  mkdir -p "${disk}/state" "${home}"
  bindfs -f -o kernel_cache "${disk}" "${home}" &
  disks[$1]=$!
  disown
  wait_for 30 mountpoint -q "${home}"
  mount --bind "${disk}/state" "${home}/state"
}

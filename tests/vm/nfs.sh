#!/usr/bin/env bash
# Follows examples/nfs on two guests with a shared disk. The third one writes during faults.
set -euo pipefail
# shellcheck source=tests/vm/pair.sh
source tests/vm/pair.sh
# shellcheck source=tests/vm/uml.sh
source tests/vm/uml.sh
readonly SHARED_DISK="ubd1c=${work}/shared"
readonly SYNCED="${work}/synced"
client=

recipe() { # NUMBER OF THE BLOCK
  awk -v block="$1" '/^```/ { marks++; next } marks == 2 * block - 1' examples/nfs/README.md |
    sed -e "s|/dev/sdx|/dev/ubdb|; s/10\.0\.0\./10.78.0./; s/--witness host3/${EMULATED}/" \
      -e "s/after-stop-timeout=.*/after-stop-timeout=${AFTER_STOP} -D masterd.jobmanager.watchdog-timeout=40s/"
}

follow_recipe() {
  local n
  # This kernel does not load them on demand.
  for n in 1 2; do on "${n}" "printf '%s\n' dm-mod nfsd >>/etc/modules && modprobe -a dm-mod nfsd"; done
  on 1 "set -e; $(recipe 1)" >/dev/null
  # As after the installation of the package.
  on 1 systemctl enable --now --no-reload nfs-server
  for n in 1 2; do
    tar -C examples/nfs -c . | on "${n}" "set -e; mkdir nfs; cd nfs; tar -xm; $(recipe 2)"
  done
  copy_binary
  run "$(recipe 3)"
  await find_roles
  for n in 1 2; do on "${n}" sync; done
  on 3 "$(recipe 4)"
}

synced_count() { wc -l <"${SYNCED}"; }
has_synced_or_ended() { (($(synced_count) >= $1)) || ! kill -0 "${client}"; }

expect_service() {
  await has_synced_or_ended $(($(synced_count) + 20))
  kill -0 "${client}"
  on "${leader}" "grep -q \"POSIX .* WRITE .*:\$(stat -c %i /srv/nfs/export/locked) \" /proc/locks"
  on "${standby}" test ! -e /sys/block/dm-0
}

partition_with_shell() {
  on "${leader}" "cd /srv/nfs/export && setsid -f bash -c 'echo \$\$ >/run/shell.pid; while :; do sleep 600; done' &>/dev/null"
  partition
  on "${leader}" 'test -s /run/shell.pid && ! pgrep -F /run/shell.pid'
}

power_cut() {
  power_off "${leader}"
  await_takeover
  boot "${leader}" "${SHARED_DISK}" >/dev/null
}

step() { # FAULT
  "$1"
  [[ ! -e "${work}/1/reset" && ! -e "${work}/2/reset" ]]
  await find_roles
  expect_service
  echo "ok: $1: no reset, host${leader} has the client's lock, $(synced_count) files are synced"
}

# Reads the disk itself, because the client could answer from its cache.
check_disk() {
  on 3 touch /run/stop
  await test ! -e "/proc/${client}"
  wait "${client}"
  on 3 umount /mnt
  run ./masterd program stop
  on "${standby}" 'vgchange --activate y nfs && e2fsck -fn /dev/nfs/data && mount -o ro /dev/nfs/data /mnt'
  on "${standby}" cat "/mnt/export/file{1..$(synced_count)}" | cmp - "${SYNCED}"
  on "${standby}" cat /mnt/export/locked | cmp - "${SYNCED}"
  echo "ok: e2fsck is clean, and the disk has all $(synced_count) synced files"
}

main() {
  local n fault
  truncate -s 1G "${work}/shared"
  start_zookeeper "${TICK_S}"
  for n in 1 2; do power_on "${n}" "${SHARED_DISK}" >/dev/null; done
  power_on 3 >/dev/null
  for n in 1 2 3; do await_boot "${n}"; done
  follow_recipe
  : >"${SYNCED}"
  SSH_LIMIT_S=0 on 3 python3 - <tests/vm/nfs_client.py >>"${SYNCED}" &
  client=$!
  expect_service
  for fault in switchover crash partition_with_shell power_cut; do step "${fault}"; done
  check_disk
}

main "$@"

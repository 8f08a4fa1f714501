# shellcheck shell=bash
# A virtual machine with Debian 12 and an emulated watchdog, on a bridge without a route out. Sourced by a script that
# has its own network namespace. A reset ends QEMU, and the file `reset` then contains its time.

readonly IMAGE="${PWD}/.cache/watchdog-guest" GUEST=10.78.0.1 HERE=10.78.0.254
work="$(mktemp -d)"
readonly work

create_guest() {
  ip link set lo up
  ip link add switch address 02:00:00:00:00:fe up type bridge
  ip address add "${HERE}/24" dev switch
  ip tuntap add port mode tap
  cp --sparse=always "${IMAGE}/disk" "${work}"
}

connect() { ip link set port master switch up; }
disconnect() { ip link set port nomaster; }

# shellcheck disable=SC2120 # Most callers need no options.
boot() { # [OPTION OF QEMU]...
  rm -f "${work}/reset"
  connect
  {
    # With fixed addresses, QEMU need not translate each program again at every start.
    qemu-system-x86_64 -accel tcg -cpu Nehalem -m 1024 -nodefaults -display none \
      -kernel "${IMAGE}/vmlinuz" -initrd "${IMAGE}/initrd" -drive "file=${work}/disk,format=raw,if=virtio" \
      -append 'console=ttyS0 quiet norandmaps nokaslr mitigations=off cryptomgr.notests tsc=reliable' \
      -netdev tap,id=net,ifname=port,script=no,downscript=no -device virtio-net-pci,netdev=net,romfile= \
      -device i6300esb -action watchdog=reset -no-reboot -serial "file:${work}/console" -pidfile "${work}/pid" "$@" &&
      date +%s%3N >"${work}/reset"
  } &
  wait_for 600 in_guest true 2>/dev/null
}

in_guest() { # COMMAND...
  timeout 600 ssh -F /dev/null -i "${IMAGE}/key" -o "UserKnownHostsFile=${IMAGE}/known" -o BatchMode=yes \
    -o ConnectTimeout=60 -o ServerAliveInterval=20 -o KexAlgorithms=curve25519-sha256 "root@${GUEST}" "$@"
}

power_off() { [[ ! -s "${work}/pid" ]] || kill "$(<"${work}/pid")"; }

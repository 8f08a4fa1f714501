#!/usr/bin/env bash
# Builds the kernels, initramfs and disk of the guests in guests.sh, unless they are up to date. Call it in the directory
# of the project, on Debian 12 for x86_64.
set -euo pipefail
# shellcheck source=tests/support/debian.sh
source tests/support/debian.sh

readonly IMAGE="${PWD}/.cache/vm-${DEBIAN_SUITE}"
readonly PACKAGES=(
  systemd-sysv udev dbus kmod mount busybox-static openssh-server iproute2 procps
  ipmitool                            # for ipmi.sh
  fence-agents                        # for fencing.sh
  e2fsprogs lvm2 nfs-kernel-server    # for nfs.sh
  drbd-utils postgresql               # for drbd.sh
  default-jre-headless                # for its ZooKeeper servers
  certbot wireguard-tools podman crun # for unit_kinds.sh
)

# Installing the package would take minutes, for an initramfs with drivers that the guest does not need.
unpack_kernel() {
  local package module
  package="$(apt-cache depends linux-image-amd64 | awk '/Depends/ { print $2 }')"
  apt-get -qq -o APT::Sandbox::User=root download "${package}"
  dpkg -x "${package}"_*.deb kernel
  mv kernel/boot/vmlinuz-* vmlinuz
  mv kernel/lib/modules root/usr/lib
  rm -r kernel "${package}"_*.deb root/usr/lib/modules/*/kernel/{sound,drivers/{gpu,media,input,net/{wireless,ethernet}}}
  chroot root depmod "${package#linux-image-}"
  mkdir -p initramfs/{dev,root}
  cp root/bin/busybox initramfs
  {
    echo '#!/busybox sh'
    chroot root modprobe -S "${package#linux-image-}" -aD virtio_pci virtio_blk virtio_net crc32c_generic ext4 |
      awk '/^insmod/ && !seen[$2]++ { print $2 }' | while read -r module; do
      cp "root${module}" initramfs
      echo "/busybox insmod /${module##*/}"
    done
    # shellcheck disable=SC2016 # The kernel sets this variable from its command line.
    echo '/busybox ip address add 10.78.0.${guest}/24 dev eth0; /busybox ip link set eth0 up'
    echo '/busybox mount -t devtmpfs dev /dev; /busybox mount -t ext4 /dev/vda /root'
    echo 'exec /busybox switch_root /root /sbin/init'
  } >initramfs/init
  chmod +x initramfs/init
  (cd initramfs && find . | ./busybox cpio -oH newc) >initrd
}

# A second kernel for the same disk; see uml.sh.
unpack_user_mode_linux() {
  apt-get -qq -o APT::Sandbox::User=root download user-mode-linux
  dpkg -x user-mode-linux_*.deb uml
  mv uml/usr/bin/linux.uml .
  mv uml/usr/lib/uml/modules/* root/usr/lib/modules
  rm -r uml user-mode-linux_*.deb
  chroot root depmod "$(./linux.uml --version)"
}

configure() {
  local unit
  ssh-keygen -q -t ed25519 -N '' -f key
  install -D -m 600 key.pub root/root/.ssh/authorized_keys
  install -m 600 key root/root/.ssh/id_ed25519
  echo "* $(<root/etc/ssh/ssh_host_ed25519_key.pub)" | tee known >root/etc/ssh/ssh_known_hosts
  printf '%s\n' 'UsePAM no' 'KexAlgorithms curve25519-sha256' >root/etc/ssh/sshd_config.d/fast.conf
  { echo 127.0.0.1 localhost && printf '10.78.0.%s host%s\n' 1 1 2 2 3 3; } >root/etc/hosts
  : >root/etc/machine-id
  rm -f root/etc/{hostname,resolv.conf}
  rm -f root/etc/systemd/system/*.wants/{e2scrub*,*.timer,getty*,podman*,ipmi*,nfs*,rpcbind*,postgresql*,lvm2-monitor*,blk-availability*}
  for unit in systemd-logind getty-static serial-getty@ttyS0 modprobe@; do
    ln -s /dev/null "root/etc/systemd/system/${unit}.service"
  done
}

main() {
  ! cmp -s "$0" "${IMAGE}/built-by" || return 0
  rm -rf --one-file-system "${IMAGE}" "${IMAGE}.new"
  install -D "$0" "${IMAGE}.new/built-by"
  cd "${IMAGE}.new"
  unshare --mount mmdebstrap --quiet --variant=essential --dpkgopt=force-unsafe-io --include="${PACKAGES[*]}" "${DEBIAN_SUITE}" root
  unpack_kernel
  unpack_user_mode_linux
  configure
  mkfs.ext4 -q -E lazy_itable_init=0 -d root disk 3G
  rm -rf --one-file-system root initramfs
  mv "${IMAGE}.new" "${IMAGE}"
}

main "$@"

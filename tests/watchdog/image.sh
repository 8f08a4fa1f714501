#!/usr/bin/env bash
# Builds the kernel, initramfs and disk of the guest in guest.sh, unless they exist. Call it in the directory of the
# project, on Debian 12 for x86_64.
set -euo pipefail

readonly IMAGE="${PWD}/.cache/watchdog-guest"

# Installing the package would take minutes, for an initramfs with drivers that the guest does not need.
unpack_kernel() {
  local package module
  package="$(apt-cache depends linux-image-amd64 | awk '/Depends/ { print $2 }')"
  apt-get -qq -o APT::Sandbox::User=root download "${package}"
  dpkg -x "${package}"_*.deb kernel
  mv kernel/boot/vmlinuz-* vmlinuz
  mv kernel/lib/modules root/usr/lib
  rm -r kernel "${package}"_*.deb root/usr/lib/modules/*/kernel/{sound,drivers/{gpu,media,net/wireless}}
  chroot root depmod "${package#linux-image-}"
  mkdir -p initramfs/{dev,root}
  cp root/bin/busybox initramfs
  {
    echo '#!/busybox sh'
    chroot root modprobe -S "${package#linux-image-}" -aD virtio_pci virtio_blk virtio_net crc32c_generic ext4 i6300esb |
      awk '/^insmod/ && !seen[$2]++ { print $2 }' | while read -r module; do
      cp "root${module}" initramfs
      echo "/busybox insmod /${module##*/}"
    done
    echo '/busybox ip address add 10.78.0.1/24 dev eth0; /busybox ip link set eth0 up'
    echo '/busybox mount -t devtmpfs dev /dev; /busybox mount -t ext4 /dev/vda /root'
    echo 'exec /busybox switch_root /root /sbin/init'
  } >initramfs/init
  chmod +x initramfs/init
  (cd initramfs && find . | ./busybox cpio -oH newc) >initrd
}

configure() {
  local unit
  ssh-keygen -q -t ed25519 -N '' -f key
  install -D -m 600 key.pub root/root/.ssh/authorized_keys
  echo "* $(<root/etc/ssh/ssh_host_ed25519_key.pub)" >known
  echo 'UsePAM no' >root/etc/ssh/sshd_config.d/fast.conf
  echo guest >root/etc/hostname
  printf '127.0.0.1 localhost\n10.78.0.1 guest\n' >root/etc/hosts
  tr -d - </proc/sys/kernel/random/uuid >root/etc/machine-id
  rm -f root/etc/{resolv.conf,systemd/system/*.wants/{e2scrub*,*.timer,getty*}}
  for unit in systemd-logind getty-static serial-getty@ttyS0; do
    ln -s /dev/null "root/etc/systemd/system/${unit}.service"
  done
}

main() {
  [[ ! -e "${IMAGE}" ]] || return 0
  rm -rf --one-file-system "${IMAGE}.new"
  mkdir -p "${IMAGE}.new"
  cd "${IMAGE}.new"
  unshare --mount mmdebstrap --quiet --variant=essential --dpkgopt=force-unsafe-io \
    --include=systemd-sysv,dbus,kmod,busybox-static,openssh-server,iproute2,procps bookworm root
  unpack_kernel
  configure
  mkfs.ext4 -q -d root disk 2G
  rm -rf --one-file-system root initramfs
  mv "${IMAGE}.new" "${IMAGE}"
}

main "$@"

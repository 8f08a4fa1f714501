#!/usr/bin/env bash
# Checks whether this machine allows simulated hosts: `can_make_hosts.sh root|user`, as root or as a normal user;
# without an argument, as either. A chroot or an unprivileged container does not allow them.
set -euo pipefail
export PATH="${PATH}:/usr/sbin:/sbin"

# A process that enters other namespaces gets their root directory, which differs from that of a chroot.
# shellcheck disable=SC2016
readonly parts='
  [ "$(stat -c %d:%i /)" = "$(nsenter --mount=/proc/self/ns/mnt stat -c %d:%i /)" ] &&
  ip link add probe type bridge &&
  mount -t tmpfs tmpfs /mnt && mkdir /mnt/old && cd /mnt && pivot_root . old'

can_make() { # FLAG...
  unshare "$@" --net --uts --ipc --mount --pid --fork sh -c "${parts}" >/dev/null 2>&1
}

main() {
  case "${1:-}" in
    root) can_make ;;
    user) can_make --user --map-root-user ;;
    *) can_make || can_make --user --map-root-user ;;
  esac
}

main "$@"

#!/usr/bin/env bash
# Builds the root file system of the hosts in hosts.sh, unless it exists. Call it in the directory of the project.
#   image.sh [PACKAGE...|--debian-13]
# For each Debian package, it also builds a layer that adds this package, for the few tests that need it.
# With --debian-13, it builds that of hardened_hosts.sh instead.
set -euo pipefail

readonly IMAGE="${PWD}/.cache/cluster-host"

build_image() { # DIRECTORY SUITE PACKAGES
  [[ ! -e "$1" ]] || return 0
  tools/apt.sh mmdebstrap=mmdebstrap
  rm -rf --one-file-system "$1.new"
  # It mounts /dev and /proc in the image. They must not stay there if it is killed.
  unshare --mount mmdebstrap --variant=apt "$2" "$1.new" \
    "--include=systemd-sysv,dbus-user-session,procps,curl,iproute2,sudo,openssh-server,nginx,$3"
  mv "$1.new" "$1"
}

# The packages are only unpacked, so none of their services starts.
build_layer() { # PACKAGE
  local work="${IMAGE}-$1.new" archive
  local options=(-qq -o "Dir::State::status=${IMAGE}/var/lib/dpkg/status" -o "Dir::State::lists=${work}/lists"
    -o "Dir::Cache=${work}" -o "Dir::Cache::archives=${work}/archives"
    -o "Dir::Etc::sourcelist=${IMAGE}/etc/apt/sources.list" -o Dir::Etc::sourceparts=-)
  rm -rf "${work}"
  mkdir -p "${work}"/{lists/partial,archives/partial,root/usr/{bin,sbin,lib}}
  ln -s usr/{bin,sbin,lib} "${work}/root"
  apt-get "${options[@]}" update
  apt-get "${options[@]}" install --download-only --no-install-recommends "$1"
  for archive in "${work}"/archives/*.deb; do
    dpkg-deb --fsys-tarfile "${archive}" | tar -x --keep-directory-symlink -C "${work}/root"
  done
  mv "${work}/root" "${IMAGE}-$1"
  rm -rf "${work}"
}

# A second build would delete the files of the first.
mkdir -p .cache
exec 9>"${IMAGE}.lock"
flock 9
if [[ "${1:-}" == --debian-13 ]]; then
  build_image "${PWD}/.cache/hardened-host" trixie default-jre-headless,tcsh,rust-coreutils
  exit
fi
build_image "${IMAGE}" bookworm perl,haproxy,zookeeper
for package; do [[ -e "${IMAGE}-${package}" ]] || build_layer "${package}"; done

#!/usr/bin/env bash
# Builds the root file system of the hosts in hosts.sh, unless it exists. Call it in the directory of the project.
set -euo pipefail

readonly IMAGE=.cache/cluster-host
[[ ! -e "${IMAGE}" ]] || exit 0
tools/apt.sh mmdebstrap=mmdebstrap
rm -rf --one-file-system "${IMAGE}.new"
mmdebstrap --variant=apt bookworm "${IMAGE}.new" \
  --include=systemd-sysv,dbus-user-session,procps,perl,curl,iproute2,sudo,openssh-server,nginx,haproxy,zookeeper
mv "${IMAGE}.new" "${IMAGE}"

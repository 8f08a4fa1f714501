#!/usr/bin/env bash
# Frees and reports busy ext4, xfs and btrfs file systems on loop devices, in a PID and mount namespace of its own. Needs root.
# It takes more than two minutes, because the cases run one at a time, and mostly wait for the kernel.
#   disks.sh [--filter TEXT]
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
((EUID == 0)) || { echo "tests/systemd/disks.sh needs root" >&2 && exit 1; }
tools/apt.sh mkfs.ext4=e2fsprogs mkfs.xfs=xfsprogs mkfs.btrfs=btrfs-progs
[[ ! -c /dev/mapper/control ]] || tools/apt.sh lvm=lvm2

# The mounts are first cut off from this machine's, and then shared as under systemd. The shell stays as PID 1.
exec unshare --pid --fork --kill-child --mount-proc --propagation private \
  bash -c 'mount --make-rshared / && "$@"; exit' masterd-disks \
  tools/deno.sh test --no-check --fail-fast --allow-all tests/systemd/{disks,disk_states,later_mounts}.ts "$@"

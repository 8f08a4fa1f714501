#!/bin/bash
# Creates the user of a secure ZooKeeper server, and lets it reach its files. It gets no right to change any.
# Arguments: USER HOME_DIR PATH...
user=$1 home=$2
shift 2
PATH=$PATH:/usr/sbin:/sbin
getent group "$user" >/dev/null || groupadd --system "$user" || exit
getent passwd "$user" >/dev/null ||
  useradd --system --gid "$user" --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin "$user" || exit
# The external `test` of the Rust coreutils ignores further groups.
# shellcheck disable=SC2016
may_use() { setpriv --reuid "$user" --regid "$user" --init-groups sh -c 'test -x "$0"' "$1"; }
# With a group, the directory stays closed to all others.
admit() {
  case $(stat -c '%G %A' -- "$1") in
    "masterd d"?????[xs]*) usermod --append --groups masterd "$user" ;;
    "root d"* | *" d"???---*) chgrp -- "$user" "$1" && chmod g=rx -- "$1" ;;
  esac
}
reach() {
  [[ $1 ]] || return 0
  reach "${1%/*}"
  if [[ ! -e $1 ]] || may_use "$1"; then return; fi
  # A binary that was copied under umask 077.
  [[ -f $1 && $1 == */masterd && $1 == "$home"/* ]] && chmod a+rx -- "$1" && may_use "$1" && return
  [[ $1 != /root && ($1 == "$home" || $1 == "$home/state") ]] && admit "$1" && may_use "$1" && return
  echo "ZooKeeper runs as the user $user, who has no access to $1." >&2
  case $1 in
    "$home"*/bin) echo "Run as root: chmod -R a+rX ${1@Q}" ;;
    "$home"/*) echo "Run as root: chmod a+rx ${1@Q}" ;;
    *) echo "Keep masterd and its data where all users can reach them, such as in /opt/masterd." ;;
  esac >&2
  exit 1
}
for path in "$home" "$@"; do reach "$(realpath -m -- "$path")"; done

#!/bin/bash
# Gives the user of the daemons its directories, and the secrets that init wrote as root.
# Arguments: USER CONF_DIR IDENTITY_DIR DIRECTORY...
user=$1 conf=$2 identity=$3
shift 3
# sudo keeps the umask of its caller, who could not read the logs in a private directory of another user.
[[ -z ${SUDO_USER:-} ]] || umask 022
as_user() {
  if ((EUID == 0)); then setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups "$@"; else "$@"; fi
}
# The external `test` of the Rust coreutils ignores the rights of root and of further groups.
# shellcheck disable=SC2016
may() { as_user sh -c 'test "$0" "$1"' "$@"; }
create() { as_user mkdir -p "$1" 2>/dev/null || [[ -e $1 ]] || install -d -o "$user" "$1"; }
for file in "$conf"/{tokens,zookeeper.pem,flink-conf.yaml,fence,fence/*}; do
  # A link could lead to any directory of root.
  [[ $file != "$conf"/fence/* || ! -L $conf/fence ]] || continue
  [[ ! -O $file ]] || may -r "$file" || chown --no-dereference "$user" "$file" || exit
done
# First, because root would own it as the parent of another directory.
[[ -z $identity ]] || create "$identity" 2>/dev/null
for directory; do
  create "$directory" || exit
  may -w "$directory" && continue
  echo "The user $user cannot write to $directory. Run as root: chown -R $user ${directory@Q}" >&2
  exit 1
done

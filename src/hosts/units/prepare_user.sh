#!/bin/bash
# Gives the user of the daemons its directories, and the secrets that init wrote as root.
# Arguments: USER CONF_DIR DIRECTORY...
user=$1 conf=$2
shift 2
as_user() {
  if ((EUID == 0)); then setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups "$@"; else "$@"; fi
}
for file in "$conf"/{tokens,flink-conf.yaml}; do
  [[ ! -O $file ]] || as_user test -r "$file" || chown --no-dereference "$user" "$file" || exit
done
for directory; do
  as_user mkdir -p "$directory" 2>/dev/null || [[ -e $directory ]] || install -d -o "$user" "$directory" || exit
  as_user test -w "$directory" && continue
  echo "The user $user cannot write to $directory. Run as root: chown -R $user ${directory@Q}" >&2
  exit 1
done

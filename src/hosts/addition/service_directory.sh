#!/bin/bash
# Prints the masterd that belongs to a configuration directory, and whether that directory has ZooKeeper servers.
# Any user can start a process that looks like a master. So it prints nothing if another user could change either.
conf=$1

is_trusted() { # PATH
  local path owner mode
  path=$(realpath -e -- "$1") || return 1
  while read -r owner mode < <(stat -c '%u %a' -- "$path"); do
    # Nobody can replace the entries of others in a sticky directory.
    ((owner == 0 || owner == EUID)) && ((!(8#$mode & 8#0002) || 8#$mode & 8#1000)) || return 1
    [[ $path != / ]] || return 0
    path=$(dirname -- "$path")
  done
  return 1
}

program=${conf%/*}/masterd
[[ -f $program && -x $program ]] || program=$(command -v masterd) || exit 0
for path in "${conf%/*}" "$conf" "$program"; do is_trusted "$path" || exit 0; done
printf '\nmasterd-service %s %s\n' "$(grep -s '^server\.' "$conf/zoo.cfg" | grep -cv =localhost:)" "$program"

#!/bin/bash
# Prints the facts of a host. Changes nothing, and needs no masterd on the host.
# shellcheck disable=SC2154 # readHostFacts() prepends the variables and require_program.sh.
fact() { echo "$mark $*"; }
existing() { local path=$1; until [[ -e $path ]]; do path=$(dirname -- "$path"); done; echo "$path"; }
refuse() { exit 1; }
echo
fact time "$(date +%s)"
fact identity "$(</proc/sys/kernel/random/boot_id) $(readlink /proc/self/ns/net) $(uname -n)"
fact uid "$EUID"
fact user "$(id -un 2>/dev/null)"
fact architecture "$(uname -m)"
fact libc "$(getconf GNU_LIBC_VERSION 2>/dev/null)"
fact free "$(stat -f -c '%a %S' -- "$(existing "$home")")"
fact addresses "$(hostname -I 2>/dev/null)"
for name in "${names[@]}"; do
  # shellcheck disable=SC2046 # One word for each address.
  fact name "$name" $(timeout 15 getent ahosts "$name" | cut -d ' ' -f 1 | sort -u) &
  lookups+=($!)
done
wait "${lookups[@]}"
grep -hs ' 0A ' /proc/net/tcp /proc/net/tcp6 | while read -r _ address _; do fact port "${address#*:}"; done
for directory in "${directories[@]}"; do
  parent=$(existing "$directory")
  [[ -d $parent && -w $parent ]] || fact unwritable "$directory"
done
for program in "${programs[@]}"; do (require_program "$program") || fact missing "$program"; done
for file in "${files[@]}"; do [[ -e $file ]] || fact missing-file "$file"; done
(require_program "${JAVA_HOME:+$JAVA_HOME/bin/}java") && fact java yes
library=${ZOOKEEPER_HOME:-$debian_home}/lib
[[ $library = "$debian_home/lib" ]] && library=$debian_library
if [[ -e $library ]]; then fact apache installed; elif [[ -n ${ZOOKEEPER_HOME:-} ]]; then fact apache invalid home; fi
if [[ -c ${watchdog[0]:-} ]]; then
  fact watchdog exists yes
  [[ -w ${watchdog[0]} ]] && fact watchdog writable yes
  for name in identity state nowayout min_timeout max_timeout; do
    fact watchdog "$name" "$(cat "${watchdog[1]}/$name" 2>/dev/null)"
  done
fi
[[ -d /run/systemd/system ]] && fact systemd yes
[[ -e $home/bin/config.sh ]] && fact installed yes
for data in "$home"/state/zookeeper-*; do [[ -d $data ]] && fact server "${data##*-}"; done
true

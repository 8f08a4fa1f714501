#!/bin/bash
# Prints the path, identity, writability and space of the installation directory.
# shellcheck disable=SC2154 # step_loop.sh sets home.
near=$home; until [[ -e $near ]]; do near=$(dirname -- "$near"); done
# create_staging.sh then uses sudo.
may_write() { [[ -w $near ]] || { [[ ! -e $home && ! -L $home ]] && sudo -n -k true 2>/dev/null; }; }
printf '%s\0' "$home" "$(cat /proc/sys/kernel/random/boot_id) $HOSTNAME $(stat -c %d:%i -- "$near") $home" \
  "$(may_write && echo yes)" "$(stat -f -c "$UID %S %b %f %a" -- "$near")"

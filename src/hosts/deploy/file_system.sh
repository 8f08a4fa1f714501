#!/bin/bash
# Prints the path, identity, writability and space of the installation directory.
# shellcheck disable=SC2154 # step_loop.sh sets home.
near=$home; until [[ -e $near ]]; do near=$(dirname -- "$near"); done
# create_staging.sh then uses sudo. If that refuses, its error takes the place of "yes".
may_write() { [[ -w $near ]] || { [[ ! -e $home && ! -L $home ]] && error=$(sudo -n -k true 2>&1); }; }
printf '%s\0' "$home" "$(cat /proc/sys/kernel/random/boot_id) $HOSTNAME $(stat -c %d:%i -- "$near") $home" \
  "$(if may_write; then echo yes; else printf %s "${error:-}"; fi)" "$(stat -f -c "$UID %S %b %f %a" -- "$near")"

#!/bin/bash
# Prints the path, identity, writability and space of the installation directory.
# shellcheck disable=SC2154 # step_loop.sh sets home.
near=$home; until [[ -e $near ]]; do near=$(dirname -- "$near"); done
printf '%s\0' "$home" "$(cat /proc/sys/kernel/random/boot_id) $HOSTNAME $(stat -c %d:%i -- "$near") $home" \
  "$([[ -w $near ]] && echo yes)" "$(stat -f -c "$UID %S %b %f %a" -- "$near")"

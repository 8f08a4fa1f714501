#!/bin/bash
# Prints the identity and the addresses of a host, and the addresses to which it resolves names.
# shellcheck disable=SC2154 # The caller prepends the variables.
fact() { echo "$mark $*"; }
echo
fact identity "$(</proc/sys/kernel/random/boot_id) $(readlink /proc/self/ns/net) $(uname -n)"
fact addresses "$(hostname -I 2>/dev/null)"
for name in "${names[@]}"; do
  # shellcheck disable=SC2046 # One word for each address.
  fact name "$name" $(timeout 15 getent ahosts "$name" | cut -d ' ' -f 1 | sort -u) &
  lookups+=($!)
done
wait "${lookups[@]}"

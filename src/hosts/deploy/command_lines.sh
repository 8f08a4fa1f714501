#!/bin/bash
# Prints the directory and the first two arguments of each process.
for process in /proc/[0-9]*/; do
  { mapfile -d '' -n 2 words <"$process/cmdline"; } 2>/dev/null || continue
  printf '%s\0' "$process" "${words[0]-}" "${words[1]-}"
done

#!/bin/bash
# Prints what a host has deployed and runs, as lines with a label and Base64. It needs no masterd there.
# Arguments: the installation, conf, the PID directory, the script that finds processes, its words, the names of files.
home=$1 conf=$2 pids=$3

report() { # LABEL...
  printf '\nmasterd-survey %s %s\n' "$*" "$(base64 -w 0)"
}

report_file() { # FILE LABEL...
  [[ ! -f $1 || ! -r $1 ]] || report "${@:2}" <"$1"
}

printf '%s\0' "$(cat /proc/sys/kernel/random/boot_id) $HOSTNAME $(readlink /proc/self/ns/net)" "$EUID" \
  "$(realpath -m -- "$home")" "$(realpath -m -- "$conf")" "$([[ -d $conf ]] && echo installed)" | report host
for name in "${@:6}"; do
  report_file "$conf/$name" current "$name"
  report_file "$home/previous/conf/$name" previous "$name"
done
# A process that waits for a dead network file system blocks the search.
LC_ALL=C timeout 20 bash --norc -pc "$4" bash "$5" | report processes
# Apache ZooKeeper has its generated configuration as an argument, and that records the zoo.cfg of its start.
printf '%s\n' /proc/[0-9]*/cmdline | timeout 20 xargs grep -hsz '^/.*/masterd-zoo\.cfg$' | while IFS= read -r -d '' file; do
  { printf '%s\0' "$file" && cat "${file%/*}/myid" && printf '\0' && grep '^masterd\.source=' "$file"; } 2>/dev/null | report server
done
[[ ! -e $home/state/server-directories ]] || echo | report had-server
running_units "$home" "$conf" | report units
for file in {"$pids","$home/run",{/run,/run/user/*}/masterd*}/masterd-*.reload; do
  report_file "$file" record -
done
echo | report end

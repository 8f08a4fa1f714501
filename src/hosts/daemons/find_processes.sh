#!/bin/bash
# Prints fields that end with NUL and begin with a letter for their meaning. Processes in containers are left out: they
# have more PIDs than this shell, another root directory or another network.
read_status() {
  while read -r -a words; do
    case ${words[0]} in Uid:) uid=${words[1]} ;; NSpid:) depth=${#words[@]} ;; esac
  done <"$1/status"
}
print_fields() {
  while IFS= read -r -d '' field; do printf '%s\0' "$1$field"; done <"$2"
}
type grep xargs >/dev/null || exit
read_status /proc/self
own_depth=$depth
printf '%s\n' /proc/[0-9]*/cmdline | xargs grep -lszxF -e "$1" | while IFS=/ read -r _ _ pid _; do
  { cd "/proc/$pid" && read_status .; } || continue
  [[ $depth == "$own_depth" ]] || continue
  [[ ! -e root || root -ef / && ns/net -ef /proc/self/ns/net ]] || continue
  printf '%s\0' "S$(<stat)" "U$uid" "C$(<cgroup)"
  print_fields A cmdline
  print_fields E environ || printf 'D\0'
done 2>/dev/null
exit 0

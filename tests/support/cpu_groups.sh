# shellcheck shell=bash
# Nice values count only within a scheduling group, and outside cgroups Linux may give each session its own. In a cgroup,
# busy loops compete with the daemons as in a unit, and together take only one share from the rest of the machine.

# Prints the directory of a new cgroup with the cpu controller.
create_cpu_group() { # NAME
  local root
  root="$(findmnt --first-only -n -t cgroup -O cpu -o TARGET || findmnt --first-only -n -t cgroup2 -o TARGET)"
  mkdir "${root}/$1" || return
  if [[ -e "${root}/$1/cpu.shares" || -e "${root}/$1/cpu.weight" ]]; then echo "${root}/$1" && return; fi
  rmdir "${root}/$1"
  echo "This test needs the cpu controller of cgroups" >&2
  return 1
}

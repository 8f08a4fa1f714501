#!/bin/bash
# Ends a master whose cgroup stays frozen, as after `systemctl freeze`. Its watchdog cannot: ExecStopPost= would start
# frozen, too, and systemd 257 suspends the watchdog. If the daemon dies while it is frozen, that version blocks until
# the cgroup thaws, and refuses to start the unit again. So the thaw must precede the kill.
#
# Arguments: --system|--user UNIT. ExecStartPost= runs this to start a path unit, which needs no process while it waits.
# After a freeze, that unit runs it with more arguments: CGROUP, a fifth of the watchdog's time in seconds, and the PID.
# The lines are joined for the unit file. A backslash may only continue a line.
root=/sys/fs/cgroup
[[ -d $root/unified ]] && root+=/unified
if (($# == 2)); then
  cgroup=$(systemctl "$1" show --value -p ControlGroup "$2")
  [[ -e $root$cgroup/cgroup.freeze ]] || exit 0
  us=$(systemd-analyze timespan "$(systemctl "$1" show --value -p WatchdogUSec "$2")" | sed -n '2s/.* //p')
  pid=$(systemctl "$1" show --value -p MainPID "$2")
  # Each start creates a new cgroup.
  systemctl "$1" stop --quiet --no-block "thaw-${2%.*}-*"
  # As an argument, the script would not survive a daemon-reload of systemd 252.
  exec systemd-run "$1" --quiet --collect --unit "thaw-${2%.*}-$$" --description "masterd thaw for $2" \
    --path-property "PathModified=$root$cgroup/cgroup.freeze" --path-property "PartOf=$2" \
    -p StartLimitIntervalSec=0 -p "Nice=$(nice)" -p StandardInput=data \
    -p "StandardInputData=$(echo "$BASH_EXECUTION_STRING" | base64 -w 0)" bash -s -- "$@" "$cgroup" "$((us / 5))e-6" "$pid"
fi
# The last notification can be a tenth of the watchdog's time old, and the thaw gets another tenth.
for _ in 1 2 3 4; do
  sleep "$4"
  [[ $(<"$root$3/cgroup.freeze") == 1 ]] || exit 0
done
echo "$2 is frozen; thawing and killing it"
# If the daemon ran until the kill, it would ask for the promises of failsafe mode, and no standby could take over.
grep -qsF "$3" "/proc/$5/cgroup" && kill -STOP "$5"
# Its slices can be frozen, too.
IFS=/
for name in $3; do
  root+=/$name
  # The kernel first, in case systemd already blocks.
  grep -qsx 1 "$root/cgroup.freeze" && echo 0 >"$root/cgroup.freeze" && systemctl "$1" thaw "$name"
done
systemctl "$1" kill --kill-who main --signal KILL "$2"

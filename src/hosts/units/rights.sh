#!/bin/bash
# Shell functions that find out what this user may do with system units. They change nothing and need no masterd.

may_control() { # VERB UNIT
  ((EUID != 0)) || return 0
  # If any rule needs no password, -l also succeeds for the commands that need one.
  sudo -n -l systemctl "$1" "$2" &&
    { sudo -n -l | grep 'NOPASSWD:.*systemctl' || sudo -n systemctl --version || sudo -n -v; }
} &>/dev/null

belongs_to() { # UNIT HOME_DIR CONF_DIR
  local pattern='(^| )MASTERD_CONF_DIR=([^ ]+)'
  [[ $(systemctl show --value --property WorkingDirectory "$1") -ef $2 ]] &&
    [[ ! $(systemctl show --value --property Environment "$1") =~ $pattern || ${BASH_REMATCH[2]} -ef $3 ]]
}

# Prints the calls of systemctl that a stop or restart of the running units needs, but this user may not make.
denied_calls() { # stop|restart HOME_DIR CONF_DIR PATTERN...
  local unit verb verbs
  ((EUID != 0)) || return 0
  for unit in $(systemctl list-units --plain --full --no-legend --state=active,activating,reloading "${@:4}" | cut -d ' ' -f 1); do
    belongs_to "$unit" "$2" "$3" || continue
    verbs=("$1")
    # The scripts restart the units of install-units in two steps.
    [[ $1 == stop || ! $unit =~ -[0-9]+\.service$ ]] || verbs=(stop start)
    for verb in "${verbs[@]}"; do
      may_control "$verb" "$unit" || printf '\nmasterd-denied systemctl %s %s\n' "$verb" "$unit"
    done
  done
} 2>/dev/null

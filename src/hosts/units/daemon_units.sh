#!/bin/bash
# Shell functions that find and control the daemon units of a host. They need no masterd there.

# If not, it prints the last error of sudo.
may_control() { # VERB UNIT
  local errors
  ((EUID != 0)) || return 0
  # If any rule needs no password, -l also succeeds for the commands that need one.
  errors=$({
    sudo -n -l systemctl "$1" "$2" &&
      { sudo -n -l | grep 'NOPASSWD:.*systemctl' || sudo -n systemctl --version || sudo -n -v; }
  } 2>&1 >/dev/null) && return
  printf %s "${errors##*$'\n'}"
  return 1
}

unit_property() { # UNIT NAME
  systemctl show --value --property "$2" "$1" 2>/dev/null
}

# A unit with another directory belongs to another installation.
runs_in() { # UNIT HOME_DIR
  [[ $(unit_property "$1" WorkingDirectory) -ef $2 ]]
}

belongs_to() { # UNIT HOME_DIR CONF_DIR
  # systemctl quotes an assignment that has spaces, and its value may mention the variable.
  local pattern='^(("([^"\]|\\.)*"|[^ "]+) )*MASTERD_CONF_DIR=([^ ]+)'
  runs_in "$1" "$2" && [[ ! $(unit_property "$1" Environment) =~ $pattern || ${BASH_REMATCH[4]} -ef $3 ]]
}

# Prints the calls of systemctl that a stop or restart of the running units needs, but this user may not make.
denied_calls() { # stop|restart HOME_DIR CONF_DIR PATTERN...
  local unit verb verbs error
  ((EUID != 0)) || return 0
  for unit in $(systemctl list-units --plain --full --no-legend --state=active,activating,reloading "${@:4}" | cut -d ' ' -f 1); do
    belongs_to "$unit" "$2" "$3" || continue
    verbs=("$1")
    # The scripts restart the units of install-units in two steps.
    [[ $1 == stop || ! $unit =~ -[0-9]+\.service$ ]] || verbs=(stop start)
    for verb in "${verbs[@]}"; do
      error=$(may_control "$verb" "$unit") || printf '\nmasterd-denied systemctl %s %s\t%s\n' "$verb" "$unit" "$error"
    done
  done
} 2>/dev/null

running_units() { # HOME_DIR CONF_DIR
  local unit
  for unit in $(systemctl list-units --plain --full --no-legend --state=active,activating,reloading 'masterd*.service' | cut -d ' ' -f 1); do
    ! belongs_to "$unit" "$1" "$2" || echo "$unit"
  done
} 2>/dev/null

# Prints a line for each of the units that belongs to this installation.
survey_units() { # HOME_DIR UNIT...
  local unit
  for unit in "${@:2}"; do
    runs_in "$unit" "$1" || continue
    printf '\nmasterd-unit\t%s\t%s\t%s\t%s\n' "$unit" "$(unit_property "$unit" ActiveState)" \
      "$(unit_property "$unit" UnitFileState)" "$(may_control restart "$unit" && echo allowed)"
  done
}

is_in_use() { # UNIT HOME_DIR
  runs_in "$1" "$2" && { systemctl --quiet is-enabled "$1" || systemctl --quiet is-active "$1"; }
}

unit_error() { # TEXT...
  echo "[ERROR] $*" >&2
  return 1
}

require_sudo_rule() { # VERB UNIT
  ((EUID == 0)) || sudo -n -l systemctl "$1" "$2" >/dev/null ||
    unit_error "No permission to control $2: log in as root, or allow sudo systemctl without a password."
}

# A rule for sudo may allow only systemctl, so the wrapper runs outside of it.
systemctl_as_root() { # VERB UNIT [WRAPPER...]
  if ((EUID == 0)); then "${@:3}" systemctl "$1" "$2"; else "${@:3}" sudo -n systemctl "$1" "$2"; fi
}

control_unit() { # VERB UNIT [WARNING]
  [[ -z ${3:-} ]] || echo "[WARN] $3" >&2
  echo "systemctl $1 $2"
  systemctl_as_root "$1" "$2"
}

restart_unit() { # UNIT SECONDS
  systemctl_as_root restart "$1" timeout --foreground "$2" || unit_error "$1 did not become ready: see journalctl -u $1"
}

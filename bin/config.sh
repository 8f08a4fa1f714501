# shellcheck shell=bash
# Finds the installation and its binary. Sourced by all scripts, and by calls from other hosts.
#
# Environment: MASTERD_BIN (the binary), MASTERD_CONF_DIR or FLINK_CONF_DIR (the configuration directory),
# FLINK_IDENT_STRING (part of the names of pid and log files; default: the user). These override the configuration:
# HIGH_AVAILABILITY, FLINK_PID_DIR, FLINK_LOG_DIR, MAX_LOG_FILE_NUMBER, FLINK_SSH_OPTS.

# POSIXLY_CORRECT and BASH_ENV may have changed these settings.
set +o posix
IFS=$' \t\n'
# The options of this shell must not reach others. `builtin` bypasses the functions that the caller has exported.
export -n SHELLOPTS BASHOPTS

home="$(builtin cd -P -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.." && builtin pwd)"
# deploy-cluster.sh installs into versions/ID and links `current` to it; `home` is the directory that contains both.
if [[ ${home} == */versions/* && -L ${home%/*/*}/current && ${home%/*} == */versions ]]; then home="${home%/*/*}"; fi
# No program of Deno starts in a deleted directory.
builtin pwd -P >/dev/null 2>&1 || builtin cd -- "${home}" || exit
# A package has no configuration or state in its directory: masterd finds them as for any other command.
[[ -f ${home}/PACKAGE ]] || export MASTERD_HOME="${home}"

fail() { # EXIT_CODE MESSAGE
  printf '[ERROR] %s\n' "$2" >&2
  exit "$1"
}

# V8 reserves 32 GiB of address space, of which it uses little, and aborts with a stack trace if it does not get it.
require_address_space() {
  local limit
  limit="$(ulimit -v)"
  [[ ${limit} == unlimited ]] || ((limit >= 33 * 1024 * 1024)) ||
    fail 1 "The address space is limited to ${limit} KiB, but masterd reserves 32 GiB of it: run ulimit -v unlimited. \
To limit memory, use MemoryMax= of systemd, or start the command with prlimit --as=BYTES."
}

find_binary() {
  local candidate
  require_address_space
  # A source tree runs its sources, because a binary in dist may be older.
  for candidate in "${home}/masterd" "${home}/tools/masterd.sh"; do
    [[ -n ${MASTERD_BIN:-} || ! -f ${candidate} ]] || MASTERD_BIN="${candidate}"
  done
  [[ -n ${MASTERD_BIN:-} ]] ||
    fail 1 "No masterd binary: there is no ${home}/masterd, and MASTERD_BIN is not set."
  # An absolute path, because daemons start in the installation directory.
  [[ ${MASTERD_BIN} != */* ]] || MASTERD_BIN="$(realpath -ms -- "${MASTERD_BIN}")"
  type -P -- "${MASTERD_BIN}" >/dev/null ||
    fail 1 "Cannot run the masterd binary ${MASTERD_BIN}: it is missing or not executable."
  export MASTERD_BIN
}

run_masterd() { # ARGUMENT...
  find_binary
  exec "${MASTERD_BIN}" "$@"
}

control_daemon() { # SCRIPT VERB ARGUMENT...
  local code status=0
  [[ ${2:-} == start-foreground ]] || run_masterd daemon-script -- "$@"
  # The daemon must get the pid of this script, so the binary prints the code that replaces the script with it.
  find_binary
  code="$("${MASTERD_BIN}" daemon-script --pid "$$" -- "$@")" || status=$?
  eval "${code}"
  exit "${status}"
}

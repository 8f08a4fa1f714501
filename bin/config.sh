# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that source this file
# Finds the installation and reads the settings of the scripts. Sourced by all scripts; it sets `home` and `bin`, and
# load_settings sets the rest.
#
# Environment: MASTERD_BIN (the binary), MASTERD_CONF_DIR or FLINK_CONF_DIR (the configuration directory),
# FLINK_IDENT_STRING (part of the names of pid and log files; default: the user). These override the configuration:
# HIGH_AVAILABILITY, FLINK_PID_DIR, FLINK_LOG_DIR, MAX_LOG_FILE_NUMBER, FLINK_SSH_OPTS.

# POSIXLY_CORRECT and BASH_ENV may have changed these settings.
set +o posix
IFS=$' \t\n'

home="$(cd -P -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.." && pwd)"
# deploy-cluster.sh installs into versions/ID and links `current` to it; `home` is the directory that contains both.
if [[ ${home} == */versions/* && -L ${home%/*/*}/current && ${home%/*} == */versions ]]; then home="${home%/*/*}"; fi
bin="${home}/bin"
# No program of Deno starts in a deleted directory.
pwd -P >/dev/null 2>&1 || cd -- "${home}" || exit
export MASTERD_HOME="${home}"
# Part of the names of pid and log files. Bash would accept a wrong value from the environment.
HOSTNAME="$(</proc/sys/kernel/hostname)"

# Set by load_settings, with the names that `masterd script-env` prints.
ha="" pid_dir="" log_dir="" log_max="" ssh_options=() quorum_peers="" zookeeper_server="" config_dir="" version=""

fail() { # EXIT_CODE MESSAGE
  printf '[ERROR] %s\n' "$2" >&2
  exit "$1"
}

usage_error() { # MESSAGE
  printf '%s\n' "$1" >&2
  exit 1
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

load_settings() {
  local name value settings
  find_binary
  settings="$("${MASTERD_BIN}" script-env)" || exit
  while IFS=$'\t' read -r name value; do
    case "${name}" in
      ha | pid_dir | log_dir | log_max | quorum_peers | zookeeper_server | config_dir | version)
        printf -v "${name}" '%s' "${value}"
        ;;
      ssh_option) ssh_options+=("${value}") ;;
    esac
  done <<<"${settings}"
  # Not exported: the daemons read the configuration themselves.
  readonly ha pid_dir log_dir log_max ssh_options quorum_peers zookeeper_server config_dir version
}

# Reads the output lines of a masterd command into the array NAME. If the command fails, for example because of an error
# in a configuration file, the script exits with its exit code. Call this before anything is started.
read_list() { # NAME COMMAND [OPTION...]
  local text
  text="$("${MASTERD_BIN}" "${@:2}")" || exit
  mapfile -t "$1" < <(printf '%s' "${text:+${text}$'\n'}")
}

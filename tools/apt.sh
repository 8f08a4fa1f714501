#!/usr/bin/env bash
# Checks that tools are installed: `apt.sh TOOL=PACKAGE...`, where TOOL is a command or the absolute path of a file.
# `--for PURPOSE` among them says why the following ones are needed. It lists the Debian packages of missing tools. As
# root, it then installs them, without recommended packages, and without starting or enabling their services.
set -euo pipefail

readonly LOCK_LIMIT_S=240 POLICY=/usr/sbin/policy-rc.d
own_policy=
enabled_before=

is_installed() {
  if [[ "$1" == /* ]]; then [[ -e "$1" ]]; else command -v "$1" >/dev/null; fi
}

# Prints PACKAGE, a tab and PURPOSE for each missing tool.
missing_tools() {
  local purpose=""
  while (($# > 0)); do
    if [[ "$1" == --for ]]; then
      purpose="$2"
      shift
    elif ! is_installed "${1%%=*}"; then
      printf '%s\t%s\n' "${1#*=}" "${purpose}"
    fi
    shift
  done
}

missing_packages() {
  missing_tools "$@" | cut -f 1 | sort -u
}

explain() {
  local package purpose
  echo "These Debian packages are needed and not installed:"
  while IFS=$'\t' read -r package purpose; do
    printf '  %-24s %s\n' "${package}" "${purpose:+for ${purpose}}"
  done < <(missing_tools "$@" | uniq)
}

# Packages must not start their services. Debian runs this file before it starts one; exit code 101 forbids it.
prevent_service_starts() {
  [[ ! -e "${POLICY}" && ! -L "${POLICY}" ]] || return 0
  own_policy="${POLICY}"
  printf '#!/bin/sh\nexit 101\n' >"${POLICY}"
  chmod 755 "${POLICY}"
}

# Prints the services that start at boot: links of systemd, and names of SysV scripts.
enabled_services() {
  compgen -G '/etc/systemd/system/*.wants/*' || true
  # Without the number, which changes when a new service must start earlier.
  compgen -G '/etc/rc2.d/S*' | sed 's|.*/S..||' || true
}

# Debian enables the services of new packages, and has no setting against it. Upgrades do not enable them again.
restore_services() {
  local service
  while read -r service; do
    echo "Disabling ${service}"
    if [[ "${service}" == /* ]]; then rm -f -- "${service}"; else update-rc.d "${service}" disable || true; fi
  done < <(enabled_services | grep -vxF -- "${enabled_before}")
  rm -f -- "${own_policy}"
} >&2

install() {
  local lock
  export DEBIAN_FRONTEND=noninteractive
  # apt-get fails if another one is running, for example for another clone.
  { exec {lock}</var/lib/apt/lists && flock -w "${LOCK_LIMIT_S}" "${lock}"; } || return
  echo "Installing them with apt. Their services are neither started nor enabled."
  enabled_before="$(enabled_services)"
  trap restore_services EXIT
  prevent_service_starts
  apt-get -qq update
  # Shows the sizes, and one line per downloaded and installed package, because this can take minutes.
  apt-get -q install --yes --no-install-recommends -o Dpkg::Use-Pty=0 \
    -o DPkg::Lock::Timeout="${LOCK_LIMIT_S}" "$@" | sed -nu '/^Need to get /p; /^After this /p; /^Get:/p; /^Setting up /p'
}

main() {
  local missing
  mapfile -t missing < <(missing_packages "$@")
  ((${#missing[@]} > 0)) || return 0
  explain "$@" >&2
  if ((EUID == 0)) && command -v apt-get >/dev/null; then
    install "${missing[@]}" >&2 || true
    mapfile -t missing < <(missing_packages "$@")
    ((${#missing[@]} > 0)) || return 0
  fi
  echo "Install the missing packages with: sudo apt-get install --no-install-recommends ${missing[*]}" >&2
  return 1
}

main "$@"

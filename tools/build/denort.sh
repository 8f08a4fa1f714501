#!/usr/bin/env bash
# Prints the path of the official denort, the base for `deno compile`: `denort.sh x86_64|aarch64`. At the first use, it
# is downloaded from Deno's releases, or from their copy at DENORT_MIRROR, and compared with the checksum next to it.
# Exits with 69 if it is unavailable, and with 1 if it is damaged or a tool is missing. Only 69 selects another base.
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
version="$("${tools}/runtime.sh" --version)"
readonly tools version releases="${DENORT_MIRROR:-https://github.com/denoland/deno/releases/download}"

download() { # URL FILE
  curl --fail --silent --show-error --location --connect-timeout 10 --speed-time 30 --output "$2" "$1" && return
  # A full disk and missing certificates are faults of this machine.
  case $? in 23 | 77) exit 1 ;; *) exit 69 ;; esac
}

install() { # URL FILE
  local checksum
  "${tools}/apt.sh" --for "the download of Deno's runtime" curl=curl
  mkdir -p "${2%/*}"
  directory="$(mktemp -d "$2.XXXXXX")"
  trap 'rm -rf -- "${directory}"' EXIT
  download "$1.sha256sum" "${directory}/checksum"
  "${tools}/apt.sh" --for "the download of Deno's runtime" unzip=unzip
  download "$1" "${directory}/denort.zip"
  checksum="$(head -c 64 "${directory}/checksum")"
  if ! sha256sum --check --status <<<"${checksum}  ${directory}/denort.zip"; then
    echo "tools/build/denort.sh: $1 does not have the published SHA-256" >&2
    exit 1
  fi
  unzip -q "${directory}/denort.zip" denort -d "${directory}"
  mv -- "${directory}/denort" "$2"
}

main() {
  local file="${tools%/*}/.tools/denort-${version}-$1"
  [[ -f "${file}" ]] || install "${releases%/}/v${version}/denort-$1-unknown-linux-gnu.zip" "${file}"
  echo "${file}"
}

main "$@"

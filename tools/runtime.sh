#!/usr/bin/env bash
# Prints the path of an official Deno binary, which is taken from npm into .tools/ at the first use.
#
# Usage: runtime.sh [x86_64|aarch64 [VERSION]]    by default, this machine and the supported version
#        runtime.sh --version                     prints the supported version
set -euo pipefail

readonly SUPPORTED=2.9.11 LOCK_LIMIT_S=300
# Checksums of the binaries, so that the registry or its mirror does not have to be trusted.
declare -rA SHA256=(
  [2.9.11-x64]=29322b3aac096ca2704b6b21f4e6fd69be21aff07d87a0d4191ff209563c038d
  [2.9.11-arm64]=3310880878caa962b4d1cc16fdd4800518903ba3dbb294b448e96a45835333e1
  # Compiles for the base of denort_npm.sh, which cannot load what 2.9 writes.
  [2.6.8-x64]=8b254e08be2565f608a06bfde3f62f3aabbf8994712f0078c7a7f24bc8c46676
)
root="$(dirname -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")")"
readonly root

fail() {
  echo "tools/runtime.sh: $*" >&2
  exit 1
}

# Runs in a subshell, so that its exit trap deletes the temporary directory.
install() { # PACKAGE SHA256 FILE
  flock -w "${LOCK_LIMIT_S}" 9 || fail "cannot lock .tools: another installation is running, or flock is missing"
  [[ ! -x "$3" ]] || return 0
  echo "Installing $1 from npm under .tools" >&2
  directory="$(mktemp -d "${root}/.tools/download.XXXXXX")"
  trap 'rm -rf -- "${directory}"' EXIT
  (cd -- "${directory}" && npm pack --loglevel=error --ignore-scripts "$1" >/dev/null) || fail "npm could not download $1"
  tar -xzf "${directory}"/*.tgz --no-same-owner -C "${directory}" package/deno
  sha256sum --check --status <<<"$2  ${directory}/package/deno" || fail "the binary in $1 does not have the SHA-256 $2"
  chmod 755 "${directory}/package/deno"
  mkdir -p "${3%/*}"
  mv -- "${directory}/package/deno" "$3"
}

main() {
  local architecture version="${2:-${SUPPORTED}}" file alternative=
  case "${1:-${HOSTTYPE}}" in
    --version) echo "${SUPPORTED}" && return ;;
    x86_64) architecture=x64 ;;
    aarch64) architecture=arm64 ;;
    *) fail "npm has no Deno for ${1:-${HOSTTYPE}}: install Deno ${version} and set MASTERD_DENO to its path" ;;
  esac
  file="${root}/.tools/deno-${version}-${architecture}/deno"
  if [[ ! -x "${file}" ]]; then
    local checksum="${SHA256[${version}-${architecture}]:-}"
    [[ -n "${checksum}" ]] || fail "no checksum for Deno ${version} on ${architecture}"
    # Only deno.sh, which passes no arguments, looks there.
    (($# > 0)) || alternative=", or put Deno ${version} on PATH"
    command -v npm >/dev/null || fail "npm is missing: install it (apt-get install npm)${alternative}"
    mkdir -p "${root}/.tools"
    (install "@deno/linux-${architecture}-glibc@${version}" "${checksum}" "${file}") 9>"${root}/.tools/.lock"
  fi
  echo "${file}"
}

main "$@"

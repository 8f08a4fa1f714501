#!/usr/bin/env bash
# Creates dist/masterd-VERSION-linux-x86_64.tar.gz and the same for arm64, with their checksums. They are reproducible,
# and contain everything that a host needs. Their program is the binary, or the launcher with the supported Deno if
# the official base for a binary is unavailable, or with PROGRAM=launcher.
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
# shellcheck source=tools/build/package/files.sh
source tools/build/package/files.sh

readonly SOURCES=(main.ts src types deno.json deno.lock tools) EXIT_UNAVAILABLE=69
work=

# Whether the binary exists, is newer than its sources, is from this commit, and has the official base.
is_current() { # BINARY
  [[ -x "$1" && -z "$(find "${SOURCES[@]}" -newer "$1" -print -quit)" ]] &&
    grep -qaF -- "$(tools/build/build_facts.sh)" "$1" && grep -qaF ";base=official denort" "$1"
}

copy_files() { # DIRECTORY MACHINE
  local binary=dist/masterd status=0
  [[ "$2" == "$(uname -m)" ]] || binary+="-$2"
  # Without this check, the build would fall back to a runtime that gets no security fixes.
  [[ "${PROGRAM:-}" == launcher ]] || tools/build/denort.sh "$2" >/dev/null || status=$?
  if [[ "${PROGRAM:-}" == launcher ]] || ((status == EXIT_UNAVAILABLE)); then
    ((status == 0)) || echo "The official denort for $2 is unavailable: packing the launcher with the official Deno" >&2
    tools/build/launcher.sh "$1" "$2"
  else
    ((status == 0)) || exit "${status}"
    is_current "${binary}" || tools/build/binary.sh "$2"
    install -D "${binary}" "$1/masterd"
  fi
  copy_shipped_files "$1"
  project_version >"$1/VERSION"
  (cd -- "$1" && find . -type f -printf '%P\0' | sort -z | xargs -0 sha256sum) >"${work}/sums"
  mv -- "${work}/sums" "$1/SHA256SUMS"
}

pack() { # MACHINE
  local top archive
  top="masterd-$(project_version)"
  archive="${top}-linux-${1/aarch64/arm64}.tar.gz"
  rm -rf -- "${work:?}/${top}"
  copy_files "${work}/${top}" "$1"
  write_archive "${work}" "${top}" >"${work}/${archive}"
  (cd -- "${work}" && sha256sum "${archive}") >"dist/${archive}.sha256"
  mv -- "${work}/${archive}" "dist/${archive}"
  print_size "dist/${archive}"
}

main() { # [MACHINE]
  local machine
  [[ "${PROGRAM:-binary}" == @(binary|launcher) ]] || { echo "PROGRAM must be binary or launcher" >&2 && exit 64; }
  tools/apt.sh git=git
  mkdir -p dist
  rm -f dist/masterd-*.tar.gz dist/masterd-*.tar.gz.sha256
  work="$(mktemp -d dist/pack.XXXXXX)"
  trap 'rm -rf -- "${work}"' EXIT
  [[ -z "$(git status --porcelain -- "${SOURCES[@]}" "${SHIPPED[@]}")" ]] ||
    echo "Warning: the tarball contains uncommitted changes and is not reproducible" >&2
  for machine in ${1:-x86_64 aarch64}; do pack "${machine}"; done
  tools/build/checksums.sh dist
}

main "$@"

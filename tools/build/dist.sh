#!/usr/bin/env bash
# Creates dist/masterd-VERSION-linux-x86_64.tar.gz and the same for arm64, with their checksums. They are reproducible,
# and contain everything that a host needs. Their program is the launcher with the supported Deno, on which the
# tests run, or with PROGRAM=binary the single binary.
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
# shellcheck source=tools/build/package/files.sh
source tools/build/package/files.sh

readonly SOURCES=(main.ts src deno.json deno.lock tools third_party)
work=
jars=

copy_files() { # DIRECTORY MACHINE
  local binary=dist/masterd
  [[ "$2" == "$(uname -m)" ]] || binary+="-$2"
  if [[ "${PROGRAM:-launcher}" == launcher ]]; then
    tools/build/launcher.sh "$1" "$2"
  else
    # Without this check, the build would fall back to a runtime that gets no security fixes.
    tools/build/denort.sh "$2" >/dev/null ||
      { echo "PROGRAM=binary needs the official denort: see docs/installation.md" >&2 && exit 1; }
    # An existing binary may have failed its test.
    tools/build/binary.sh "$2"
    install -D "${binary}" "$1/masterd"
    install -D -m 644 -t "$1/bin/lib/zookeeper" "${jars}"/*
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
  [[ "${PROGRAM:-launcher}" == @(binary|launcher) ]] || { echo "PROGRAM must be binary or launcher" >&2 && exit 64; }
  tools/apt.sh git=git
  jars="$(tools/build/zookeeper_jars.sh)"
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

#!/usr/bin/env bash
# Checks that builds are reproducible: packs the last commit again in a clone with another path, home, umask and
# environment, and compares the result with the files of `make dist packages`.
set -euo pipefail

root="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/../..")"
directory="$(mktemp -d)"
readonly root directory clone="${directory}/another clone"
trap 'rm -rf -- "${directory}"' EXIT

main() {
  local archive
  local -a archives=("${root}"/dist/masterd[-_]*.{tar.gz,tgz,deb,rpm})
  git clone --quiet "${root}" "${clone}"
  # Downloads may be shared, build results may not.
  ln -s "${root}/.tools" "${clone}/.tools"
  mkdir -p "${clone}/.cache/deno"
  cp -r "${root}/.cache/deno/npm" "${clone}/.cache/deno"
  umask 077
  HOME="${directory}/home" DENO_DIR="${directory}/cache" GZIP=-1 TAR_OPTIONS=--sort=none \
    make --no-print-directory -C "${clone}" dist packages
  for archive in "${archives[@]}"; do
    cmp "${archive}" "${clone}/dist/${archive##*/}"
    echo "the same bytes: ${archive##*/}"
  done
}

main

#!/usr/bin/env bash
# Prints the path of the tarball of the previous release, or of the commit in the argument. It is built at the first use.
set -euo pipefail

readonly COMMIT="${1:-78575291}"
readonly tarball="${PWD}/.cache/masterd-${COMMIT}.tar.gz" work="${PWD}/.cache/release.unfinished"
if [[ ! -e "${tarball}" ]]; then
  rm -rf -- "${work}"
  git clone --quiet --no-checkout . "${work}"
  git -C "${work}" checkout --quiet "${COMMIT}"
  "${work}/tools/build/dist.sh" "${HOSTTYPE}" >&2
  mv -- "${work}"/dist/masterd-*.tar.gz "${tarball}"
  rm -rf -- "${work}"
fi
echo "${tarball}"

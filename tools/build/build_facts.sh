#!/usr/bin/env bash
# Prints the build information for a binary: `commit=…;time=…;modified=no;`. It does not depend on the time or
# the directory of the build: `time` is the time of the commit, or SOURCE_DATE_EPOCH.
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools
cd -- "${tools}/.."
export LC_ALL=C

readonly SOURCES=(main.ts src deno.json deno.lock bin conf docs examples LICENSE third_party)

main() {
  local commit=unknown epoch='' time=unknown modified=unknown
  if commit="$(git rev-parse --verify --quiet HEAD 2>/dev/null)"; then
    epoch="$(git log -1 --format=%ct)"
    modified=no
    [[ -z "$(git status --porcelain -- "${SOURCES[@]}")" ]] || modified=yes
  fi
  epoch="${SOURCE_DATE_EPOCH:-${epoch}}"
  [[ -z "${epoch}" ]] || time="$(date --utc --date="@${epoch}" +%Y-%m-%dT%H:%M:%SZ)"
  printf 'commit=%s;time=%s;modified=%s;\n' "${commit:-unknown}" "${time}" "${modified}"
}

main

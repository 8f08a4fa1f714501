#!/usr/bin/env bash
# Runs the suites that .ci/run leaves out, one part at a time, and skips the parts that have passed for the same files.
# Needs root and an idle machine. Results and logs are kept in .cache/release-check.
#   release_check.sh [SUITE|SUITE/PART]...    by default, all
#   release_check.sh --list
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
# The longest faults print nothing while they last. Each suite keeps its own, shorter limit.
STAGE_SILENCE_S=9000
# shellcheck source=tools/test/stages.sh
source tools/test/stages.sh
forget_test_options

readonly SUITES=(builds faults packages cluster vm) RESULTS=".cache/release-check${DEBIAN:+/debian-${DEBIAN}}"
declare -rA SCRIPTS=([builds]=tools/test/builds.sh [faults]=tools/test/fault_suite.sh [packages]=tests/packages/run.sh
  [cluster]=tests/packages/cluster.sh [vm]=tests/vm/run.sh)

all_parts() {
  local suite
  for suite in "${SUITES[@]}"; do "${SCRIPTS[${suite}]}" --list | sed "s|^|${suite}/|"; done
}

# Includes what has not been committed.
current_tree() {
  local -x GIT_INDEX_FILE="${PWD}/${RESULTS}/index"
  git read-tree HEAD && git add --all && git write-tree
}

# Builds what the part needs, once per run, because dist may come from other sources.
build_for() { # PART
  if [[ -z "${MASTERD_BIN:-}" && "$1" == @(faults/*|cluster/*|vm/*) ]]; then
    tools/build/binary.sh || return
    export MASTERD_BIN="${PWD}/dist/masterd"
  fi
  [[ "$1" == cluster/* ]] || { unset PACKAGES && return; }
  [[ -n "${PACKAGES:-}" ]] || { tools/build/dist.sh "${HOSTTYPE}" && tools/build/packages.sh dist "${HOSTTYPE}"; } || return
  export PACKAGES=dist
}

run_part() { # PART
  local file="${RESULTS}/$1" failed_before="${failed}" result=passed
  mkdir -p "${file%/*}"
  echo "interrupted ${tree} ${commit}" >"${file}"
  if build_for "$1"; then
    stage "$1" env -u STAGE_SILENCE_S "${SCRIPTS[${1%/*}]}" "${1#*/}"
  else
    stage "the build for $1" false
  fi
  cp "${stage_log}" "${file}.log"
  ((failed == failed_before)) || result=FAILED
  [[ "$(current_tree)" == "${tree}" ]] || { echo "Files have changed during $1. Start again." >&2 && exit 1; }
  echo "${result} ${tree} ${commit}" >"${file}"
}

print_table() {
  local part result its_tree its_commit
  printf '\n%-28s %-12s %s\n' PART RESULT COMMIT
  for part in "${parts[@]}"; do
    read -r result its_tree its_commit 2>/dev/null <"${RESULTS}/${part}" || result="not run" its_tree="${tree}" its_commit=-
    [[ "${its_tree}" == "${tree}" ]] || its_commit+=" (other files)"
    printf '%-28s %-12s %s\n' "${part}" "${result}" "${its_commit}"
  done
}

main() {
  local name part parts tree commit
  mapfile -t parts < <(all_parts)
  wait $!
  [[ "$*" != --list ]] || { printf '%s\n' "${parts[@]}" && return; }
  (($# > 0)) || set -- "${SUITES[@]}"
  for name; do
    [[ " ${SUITES[*]} ${parts[*]} " == *" ${name} "* ]] || { echo "Unknown part ${name}; see $0 --list" >&2 && exit 64; }
  done
  mkdir -p "${RESULTS}"
  tree="$(current_tree)" commit="$(git rev-parse --short=8 HEAD)"
  [[ "${tree}" == "$(git rev-parse 'HEAD^{tree}')" ]] || commit+=" with changes"
  for part in "${parts[@]}"; do
    [[ " $* " == *" "@("${part}"|"${part%/*}")" "* ]] || continue
    if grep -qs "^passed ${tree} " "${RESULTS}/${part}"; then echo "-- ${part}: skipped, because it has passed"; else run_part "${part}"; fi
  done
  cat "${failure_log}"
  print_table
  ((failed == 0))
}

main "$@"

#!/usr/bin/env bash
# Builds masterd on the supported Deno: the launcher DIRECTORY/masterd, which is used like the binary, and
# DIRECTORY/bin/lib/runtime with Deno and the bundle, and bin/lib/zookeeper. Deployments copy both as parts of `bin`.
#
# Usage: launcher.sh [DIRECTORY [x86_64|aarch64|none]]    by default, dist/package for this machine; none: without Deno
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
bundle="$(mktemp -d)"
readonly tools bundle
trap 'rm -rf -- "${bundle}"' EXIT
export LC_ALL=C

main() {
  local directory="${1:-${tools%/*}/dist/package}" machine="${2:-${HOSTTYPE}}" flags deno jars
  local runtime="${directory}/bin/lib/runtime"
  jars="$("${tools}/build/zookeeper_jars.sh" --optional)"
  flags="$("${tools}/build/runtime_flags.sh" | paste -sd ' ')"
  "${tools}/build/bundle.sh" "${bundle}" "${tools}/deno.sh" "official deno"
  # Running processes keep the old files.
  rm -rf -- "${runtime}" "${directory}/masterd" "${directory}/bin/lib/zookeeper"
  [[ -z "${jars}" ]] || install -D -m 644 -t "${directory}/bin/lib/zookeeper" "${jars}"/*
  install -D -m 644 -t "${runtime}" "${tools}/build/package/loader.mjs"
  (cd -- "${bundle}" && stat -c '%n %s' -- *.js && echo && cat -- *.js) >"${runtime}/modules"
  sed "s|@FLAGS@|${flags}|" "${tools}/build/package/launcher.sh" >"${directory}/masterd"
  chmod 755 "${directory}/masterd"
  [[ "${machine}" != none ]] || return 0
  deno="$("${tools}/runtime.sh" "${machine}")"
  cp -- "${deno}" "${runtime}/masterd"
}

main "$@"

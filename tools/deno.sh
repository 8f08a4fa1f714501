#!/usr/bin/env bash
# Runs the supported version of Deno with the given arguments: from PATH if it is there, otherwise from runtime.sh.
# `--path` only prints its path. MASTERD_DENO selects another Deno, whatever its version.
# `test` runs with the sanitizers: a test fails if it leaves an operation, a timer or a resource behind.
set -euo pipefail

tools="$(readlink -f -- "${BASH_SOURCE[0]}")"
readonly tools="${tools%/*}"

main() {
  local deno
  if [[ -n "${MASTERD_DENO:-}" ]]; then
    deno="${MASTERD_DENO}"
  elif ! deno="$(command -v deno)" ||
    [[ "$(deno --version 2>/dev/null)" != "deno $("${tools}/runtime.sh" --version) "* ]]; then
    deno="$("${tools}/runtime.sh")"
  fi
  if [[ "${1:-}" == --path ]]; then
    echo "${deno}"
    return
  fi
  export DENO_DIR="${DENO_DIR:-${tools%/*}/.cache/deno}" DENO_TLS_CA_STORE=system,mozilla
  # With the default of 2 MiB, the stack overflows when Deno compiles deeply nested modules.
  export DENO_NO_UPDATE_CHECK=1 DENO_NO_PROMPT=1 RUST_MIN_STACK=33554432
  # package.json is only for npm. On a machine without Node.js, Deno would add a `node` to the PATH of commands.
  export DENO_NO_PACKAGE_JSON=1 DENO_DISABLE_NODE_SHIM=1
  if [[ "${1:-}" == test ]]; then
    # Not in deno.json, where Deno 2.6 would refuse them. The tests with third-party programs have not been checked.
    local sanitizes=1
    [[ "$*" != *tests/interop_extra* ]] || sanitizes=0
    export DENO_TEST_SANITIZE_OPS="${sanitizes}" DENO_TEST_SANITIZE_RESOURCES="${sanitizes}"
    set -- test --preload "${tools%/*}/tests/support/preload.ts" "${@:2}"
  fi
  exec "${deno}" "$@"
}

main "$@"

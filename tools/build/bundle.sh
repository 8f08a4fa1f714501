#!/usr/bin/env bash
# Bundles masterd with the build information that --version prints: `bundle.sh DIRECTORY DENO RUNTIME`, with the path
# of the Deno that builds the result, and the origin of its runtime.
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools
cd -- "${tools}/.."
# The bundle contains the path from the project to Deno's cache, which must be the same in all builds.
export DENO_DIR="${PWD}/.cache/deno" NO_COLOR=1

main() {
  local facts version
  facts="$("${tools}/build/build_facts.sh")"
  read -r _ version _ <<<"$("$2" --version)"
  # Code splitting makes commands start faster, because each loads only the modules that it needs.
  "${tools}/deno.sh" bundle --quiet --frozen --platform deno --code-splitting --outdir "$1" main.ts
  sed -i "s|\(\"@masterd-build-facts@\)\"|\1${facts}deno=${version};base=$3\"|" "$1"/build_facts-*.js
  # For reproducible builds: the binary contains the modification times.
  touch --date=@0 "$1"/*.js
}

main "$@"

#!/usr/bin/env bash
# Builds dist/npm, the content of the npm package. npm runs this before it packs a clone, because Deno does not run
# TypeScript below node_modules.
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../../.."
# shellcheck source=tools/build/package/files.sh
source tools/build/package/files.sh
# npm passes its options on, and these would also apply to the download of Deno.
unset npm_config_pack_destination npm_config_dry_run

rm -rf dist/npm
tools/build/launcher.sh dist/npm none
copy_shipped_files dist/npm
echo npm >dist/npm/PACKAGE

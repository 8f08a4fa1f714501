#!/usr/bin/env bash
# Sends invalid frames to the embedded ZooKeeper server while another client must be served without interruption.
#   fuzz.sh [--inputs 1000000] [--seed N]
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools
exec "${tools}/deno.sh" run --quiet --no-check --allow-all "${tools}/../tests/fuzz/run.ts" "$@"

#!/usr/bin/env bash
# Runs random programs on Apache ZooKeeper and on the embedded server. All replies must be equal.
#   differential.sh [--operations 10000] [--programs 1] [--seed N]
# For a difference, it prints the seed, both replies, and the previous steps on the same paths.
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools
"${tools}/zookeeper.sh" ensure
exec "${tools}/deno.sh" run --quiet --no-check --allow-all "${tools}/../tests/differential/run.ts" "$@"

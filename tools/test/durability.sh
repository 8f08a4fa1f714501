#!/usr/bin/env bash
# Repeatedly kills the embedded ZooKeeper server under load. After each restart, all acknowledged writes, all sessions
# and all data that clients have read must still exist.
#   durability.sh [--kills 500] [--seed N] [--binary dist/masterd]
# Without --binary, the server runs from its sources.
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools
exec "${tools}/deno.sh" run --quiet --no-check --allow-all "${tools}/../tests/integration/zookeeper_server/durability/run.ts" "$@"

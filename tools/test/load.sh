#!/usr/bin/env bash
# Tests the embedded ZooKeeper server with many connections, sessions and watches, and with handshakes that never end.
#   load.sh [--connections 10000] [--watches 100000] [--loris 2000]
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools
# The server and the clients are separate processes, and both need many file descriptors.
ulimit -n "$(ulimit -Hn)"
exec "${tools}/deno.sh" run --quiet --no-check --allow-all "${tools}/../tests/load/run.ts" "$@"

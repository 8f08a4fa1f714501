#!/usr/bin/env bash
# Prints the Deno flags that the binary and the launcher have in common, one per line.
set -euo pipefail

"$(dirname -- "${BASH_SOURCE[0]}")/../permissions.sh"
# A failover runs much code for the first time. Compiling it at startup makes failovers a fifth faster, for 2 MB.
# The launcher omits --no-lazy for short commands.
# Waking other threads for a young generation of 1 MB costs more than collecting it.
# By default, a heap may grow fourfold between two full collections.
echo --v8-flags=--heap-growing-percent=30,--max-semi-space-size=1,--max-old-space-size=1000,--no-lazy,--no-flush-bytecode,--no-parallel-scavenge

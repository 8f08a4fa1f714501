#!/usr/bin/env bash
# Records `make run` and the failover that it suggests on a terminal, and writes the output between the markers
# in FILE (default: docs/failover.md): `recording.sh [FILE]`. Needs the binary (`make build`), and a kernel that lets
# ordinary users create namespaces.
set -euo pipefail
# Otherwise the recorded make would print the messages of a nested make.
unset MAKEFLAGS MFLAGS MAKELEVEL

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools

main() {
  if (($# > 1)) || [[ "${1:-}" == -* ]]; then
    echo "Usage: tools/docs/recording.sh [FILE]" >&2
    exit 64
  fi
  if [[ ! -x "${tools}/../dist/masterd" ]]; then
    echo "dist/masterd is missing: run make build" >&2
    exit 1
  fi
  "${tools}/apt.sh" tmux=tmux curl=curl ip=iproute2 unshare=util-linux
  "${tools}/zookeeper.sh" ensure
  exec "${tools}/deno.sh" run --quiet --allow-all --no-check "${tools}/docs/recording.ts" \
    "${1:-${tools}/../docs/failover.md}"
}

main "$@"

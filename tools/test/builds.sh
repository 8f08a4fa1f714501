#!/usr/bin/env bash
# Builds and tests what users install: `builds.sh PART`. --list names the parts for `make release-check`; .ci/run has `apache`.
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."

example_with_tarball() { # embedded|apache
  tools/build/dist.sh "${HOSTTYPE}"
  tests/example/run.sh "$1" dist/masterd-*.tar.gz
}

case "${1:-}" in
  --list) printf '%s\n' binary tarball reproducible newest ;;
  apache) example_with_tarball apache ;;
  binary)
    make build
    tests/example/run.sh embedded
    ;;
  tarball) example_with_tarball embedded ;;
  # For x86_64 and ARM.
  reproducible)
    make dist packages
    tests/example/same_bytes.sh
    ;;
  newest) make newest ;;
  *) echo "Usage: tools/test/builds.sh apache|binary|tarball|reproducible|newest|--list" >&2 && exit 64 ;;
esac

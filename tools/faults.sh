#!/usr/bin/env bash
# Runs the fault tests with dist/masterd, or with MASTERD_BIN. `tools/faults.sh --help` lists parts and options.
set -euo pipefail

main() {
  if [[ "${1:-}" == simulation ]]; then
    exec "${tools}/deno.sh" run --no-check --allow-all "${tools}/../tests/simulation/run.ts" "${@:2}"
  fi
  "${tools}/apt.sh" perl=perl-base setpriv=util-linux
  "${tools}/zookeeper.sh" ensure
  if [[ "${1:-}" == service || "${1:-}" == hosts ]]; then
    "${tools}/apt.sh" curl=curl node=nodejs ip=iproute2 \
      /usr/sbin/keepalived=keepalived /usr/sbin/sshd=openssh-server ssh=openssh-client
    exec "${tools}/deno.sh" run --no-check --allow-all "${tools}/../tests/cluster/$1/run.ts" "${@:2}"
  fi
  # Masters keep a nice value other than 0, and so do not starve the test, which forwards their traffic.
  (($(nice) != 0)) || renice -n 1 -p $$ >/dev/null
  exec "${tools}/deno.sh" run --no-check --allow-all "${tools}/../tests/faults/run.ts" "$@"
}

tools="$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")"
main "$@"

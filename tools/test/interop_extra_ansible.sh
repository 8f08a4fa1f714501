#!/usr/bin/env bash
# Runs the playbook of examples/ansible on three hosts with systemd. Needs root.
# MASTERD_BIN is an existing binary. FAILOVER_MS is the failover time; raise it on a busy machine.
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
((EUID == 0)) || { echo "tools/test/interop_extra_ansible.sh needs root" >&2 && exit 1; }
# shellcheck source=tools/test/stages.sh
source tools/test/stages.sh

main() {
  tools/apt.sh ansible-playbook=ansible-core curl=curl ip=iproute2 ssh=openssh-client
  [[ -n "${MASTERD_BIN:-}" ]] || tools/build/binary.sh
  tests/packages/image.sh python3
  stage "Ansible" unshare --net --mount tests/interop_extra/ansible.sh "${MASTERD_BIN:-dist/masterd}"
  summary
}

main

#!/usr/bin/env bash
# Sets up nginx with an address on three hosts, and lets a browser watch their pages. `web_page.sh DIRECTORY_OF_BINARY`.
# If PICTURES is set, that directory gets screenshots.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"; run ./masterd logs --lines 25' ERR
trap remove_hosts EXIT

run() { on 1 "set -e; cd /opt/masterd; $*"; }

create_network
boot 1 2 3
on 1 "mkdir /opt/masterd && cat >/opt/masterd/masterd && chmod +x /opt/masterd/masterd" <"${MASTERD_BIN:-$1/masterd}"
run "./masterd init host1 host2 host3 --unit nginx --virtual-ip 10.77.0.100/24 --failover-time ${FAILOVER_MS:-10000}ms"
run "./masterd install-units; ./masterd status --wait=120"
TOKEN="$(run "sed -n 's/^admin operate //p' conf/tokens")" tools/deno.sh run --no-check --allow-all tests/browser/cut_off_host.ts

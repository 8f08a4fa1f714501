#!/usr/bin/env bash
# Replaces two of three hosts that are lost for good, with the commands of docs/troubleshooting.md. The cluster is the
# README's, with saved files. On a busy machine, FAILOVER_MS adds a failover time to `init`.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
# shellcheck source=tests/systemd/refusals.sh
source tests/systemd/refusals.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"; run ./masterd doctor' ERR
trap 'kill "${observer}" || true; remove_hosts' EXIT

mapfile -d '' blocks < <(perl -0ne 's/.*^### Replace two lost hosts//ms; print "$1\0" while /^```sh\n(.*?)\n```/gms' docs/troubleshooting.md)
((${#blocks[@]} == 2))
operator=3 observer=

run() { on "${operator}" "cd /opt/masterd; $*"; }
leader() { run ./masterd leader | grep -Po 'host\K\d'; }
is_served() { curl --noproxy '*' -fs -m 2 -o /dev/null http://10.77.0.100/; }

has_everything() {
  wait_for 120 is_served
  on "$(leader)" grep -qx newest /srv/saved/file
  [[ "$(run ./masterd state get entry)" == kept ]]
}

# The survivor never has the newest file on its own disk.
create_cluster() {
  boot 1 2 3
  on 3 install -D /dev/stdin /opt/masterd/masterd <"${MASTERD_BIN:-dist/masterd}"
  run "$(grep '^./masterd init ' README.md) --files /srv/saved/ ${FAILOVER_MS:+--failover-time ${FAILOVER_MS}ms} &&
    ./masterd install-units && ./masterd switchover host2"
  on 2 'mkdir -p /srv/saved && echo newest >/srv/saved/file'
  run 'echo kept | ./masterd state put entry && ./masterd switchover host1'
}

create_network
create_cluster
power_off 1 2
wait_for 120 fails_with 'no quorum.*#replace-two-lost-hosts' run ./masterd doctor 2>/dev/null
wait_for 60 fails_with 'saved files.*#replace-two-lost-hosts' run ./masterd takeover --force 2>/dev/null

boot 11 4
tests/systemd/observer.pl "${cgroups}" --host={11,3,4} nginx >"${hosts_dir}/active" &
observer=$!
run "${blocks[0]}"
has_everything
run "${blocks[1]}"
run ./masterd status --wait 120
wait_for 60 run ./masterd doctor

# Both new hosts must have a server with the data, and a master that can lead.
power_off 3
operator=4
wait_for 120 run './masterd leader | grep -q "host[14]"'
has_everything
kill -0 "${observer}"
if grep ' ' "${hosts_dir}/active"; then echo "These hosts ran nginx together" && false; fi
echo "ok: after ${SECONDS} s"

#!/usr/bin/env bash
# Two pairs of hosts share a witness, with the commands of docs/installation.md and the single
# binary. On a busy machine, FAILOVER_MS adds a failover time to `init`.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
# shellcheck source=tests/systemd/refusals.sh
source tests/systemd/refusals.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]} ${LINENO}: ${BASH_COMMAND}"; tail -n 10 "${hosts_dir}"/*/root/opt/*/log/*.log' ERR
trap remove_hosts EXIT

readonly WITNESS=3
# By the name of the directory. Each pair has the host after its first one, too.
declare -rA FIRST_HOST=([masterd]=1 [mail]=4) ADDRESS=([masterd]=10.77.0.9 [mail]=10.77.0.10)

# Prints the commands of the page for a cluster, with an address in the network of these hosts.
commands_of() { # CLUSTER
  perl -0ne 'print "$1\0" while /^```sh\n(.*?)\n```/gms' docs/installation.md | grep -z "cd /opt/$1" | tr -d '\0' |
    sed "s/10\.0\.0\./10.77.0./; s/masterd init/&${FAILOVER_MS:+ --failover-time ${FAILOVER_MS}ms}/"
}

masterd() { on "${FIRST_HOST[$1]}" "cd /opt/$1 && ./masterd ${*:2}"; } # CLUSTER ARGUMENT...
is_served_by() { [[ "$(curl --noproxy '*' -fs -m 2 "http://${ADDRESS[$1]}")" == "host$2" ]]; } # CLUSTER N
is_well() { masterd "$1" status --wait 240 >/dev/null && { wait_for 60 masterd "$1" doctor &>/dev/null || masterd "$1" doctor; }; }
server_pid() { on "${WITNESS}" "systemctl show --value --property MainPID 'masterd-$1-*-zookeeper-3.service'" | grep '^[1-9]'; }

copy_binary() { on "$1" 'cat >masterd && chmod +x masterd' <"${MASTERD_BIN:-dist/masterd}"; } # N

set_up() { # CLUSTER
  # Otherwise, the syncs of ZooKeeper would wait for what the copies have written.
  sync --file-system "${hosts_dir}"
  on "${FIRST_HOST[$1]}" "set -e; $(commands_of "$1")"
  is_well "$1"
}

# The second pair repeats the directory of the first.
refuse_same_directory() {
  local init key
  init="$(commands_of mail | sed 's|/opt/mail|/opt/masterd|; /install-units/d')"
  key="$(on "${WITNESS}" sha256sum /opt/masterd/conf/zookeeper.pem)"
  fails_with 'host3: error: /opt/masterd/conf belongs to the cluster of host1 and host2' on 4 "set -e; ${init}"
  fails_with 'on host3 belongs to the cluster of' on 4 "set -e; ${init} --skip-checks; ./masterd deploy-cluster"
  [[ "$(on "${WITNESS}" sha256sum /opt/masterd/conf/zookeeper.pem)" == "${key}" ]]
  on 4 rm -r /opt/masterd
}

# The remaining host has a quorum only with its server on the witness.
lose_leader() { # CLUSTER
  local survivor="${FIRST_HOST[$1]}" lost=$((FIRST_HOST[$1] + 1))
  masterd "$1" switchover "host${lost}"
  wait_for 60 is_served_by "$1" "${lost}"
  power_off "${lost}"
  wait_for 120 is_served_by "$1" "${survivor}"
  boot "${lost}"
  is_well "$1"
  echo "ok: /opt/$1 has survived the loss of host${lost}"
}

reboot_witness() {
  power_off "${WITNESS}"
  boot "${WITNESS}"
  is_well masterd
  is_well mail
}

remove_first() {
  local n pid
  pid="$(server_pid mail)"
  masterd masterd stop-cluster
  masterd masterd remove-units
  for n in 1 2 "${WITNESS}"; do on "${n}" rm -r /opt/masterd; done
  [[ -z "$(on "${WITNESS}" ss -Hltn sport 2181)" && "$(server_pid mail)" == "${pid}" ]]
  power_off 1 2
  is_well mail
  # A server that runs on could hide that its unit or its user is gone.
  power_off "${WITNESS}"
  boot "${WITNESS}"
  is_well mail
}

create_network
for n in 1 2 4 5; do create_host "${n}" && echo "host${n}" >"${hosts_dir}/${n}/root/var/www/html/index.html"; done
boot 1 2 3 4 5
copy_binary 1
copy_binary 4
set_up masterd
refuse_same_directory
set_up mail
if on "${WITNESS}" cmp --silent /opt/{masterd,mail}/conf/zookeeper.pem; then false; fi
reboot_witness
lose_leader masterd
lose_leader mail
remove_first
lose_leader mail
echo "ok: the second pair runs without the first, after ${SECONDS} s"

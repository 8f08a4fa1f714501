#!/usr/bin/env bash
# Closes existing clusters with `masterd secure`, replaces their key, and opens them again. Usage: `secure.sh PACKAGES`.
# PREVIOUS is the tarball or the binary of the previous release. FORMS selects some of the functions below.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
# shellcheck source=tests/systemd/refusals.sh
source tests/systemd/refusals.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"; on 1 journalctl --lines 40 --unit "masterd*"' ERR
trap remove_hosts EXIT
readonly packages="$1" binary="${MASTERD_BIN:-dist/masterd}"
readonly options="--no-workers --failover-time 15s" servers="--zookeeper host1:2181,host2:2181,host3:2181"

first() { on 1 "cd /opt/masterd && ./masterd $*"; }
second() { on 1 "cd /opt/second && ./masterd $*"; }
start_both() { first start-cluster --wait=180 && second start-cluster --wait=180; } >/dev/null
# Only ZooKeeper has the saved file afterwards.
stop_both() { second stop-cluster && first stop-cluster && on 1 rm -rf /srv/saved && on 2 rm -rf /srv/saved; } >/dev/null
has_everything() {
  [[ "$(second state get entry)" == kept ]]
  # Only the leader restores the file, and either host can win the election.
  wait_for 60 on "$(first leader | grep -Po 'host\K\d')" grep -qx saved /srv/saved/file
  on 2 'cd /opt/masterd/conf && grep -qx "env.log.max: 3" flink-conf.yaml && grep -qx snapCount=5000 zoo.cfg'
}

start_old_release() {
  boot 1 2 3
  on 1 "install /dev/stdin new" <"${binary}"
  on 1 "install /dev/stdin old" <"${PREVIOUS}"
  on 1 "for home in /opt/{masterd,second}; do mkdir \${home}; tar -xzf old --strip-components=1 -C \${home} 2>/dev/null || cp old \${home}/masterd; done"
  first "init host1 host2 --witness host3 --no-secure ${options} --command 'sleep infinity' -D masterd.jobmanager.files=/srv/saved/"
  on 1 'cd /opt/masterd/conf && echo "env.log.max: 3" >>flink-conf.yaml && echo snapCount=5000 >>zoo.cfg'
  first install-units
  first switchover host1:8081
  on 1 'mkdir -p /srv/saved && echo saved >/srv/saved/file'
  second "init host{1,2}:8082 --no-workers ${servers} -z /second --command 'sleep infinity' \
    -D masterd.zookeeper.tick-time=\$(sed -n s/^tickTime=//p ../masterd/conf/zoo.cfg)ms && ./masterd install-units"
  echo kept | second state put entry
}

close_cluster() {
  # As after a restore from a backup.
  on 1 chmod 755 /opt/masterd/state/zookeeper-1
  [[ "$(first doctor | tee >(cat >&2))" =~ note:\ everybody.*masterd\ secure.*chmod\ 700 ]]
  first stop-cluster
  fails_with 'Another service.*/opt/second/conf' first secure
  # The second service continues in failsafe mode.
  first stop-zookeeper-quorum
  fails_with 'Another service.*/opt/second/conf' first secure
  stop_both
  # The witness does not get the files.
  on 3 systemd-run --unit lock flock /opt/masterd/versions sleep infinity
  fails_with 'Not all hosts have the key' first secure
  on 3 systemctl stop lock
  first secure | tee >(cat >&2) | grep 'needs the key, too: /opt/second/conf' >/dev/null
  second secure --key-from /opt/masterd
  start_both
  has_everything
  [[ "$(first doctor | tee >(cat >&2))" != *@(note|warning|critical):* ]]
  confines_servers /opt/masterd /opt/masterd/conf
}

replace_key() {
  on 1 cat /opt/masterd/conf/zookeeper.pem >"${hosts_dir}/old.pem"
  stop_both
  first secure --replace-key
  first start-cluster --wait=180 >/dev/null
  fails_with 'another key' second doctor
  second secure --key-from /opt/masterd
  start_both
  has_everything
  fails_with 'would change zookeeper.pem' first deploy-cluster --rollback
  fails_with 'would change zookeeper.pem' second deploy-cluster --rollback
  on 3 cat /opt/masterd/conf/zookeeper.pem >"${hosts_dir}/new.pem"
  accepts_only "${hosts_dir}/new.pem" "${hosts_dir}/old.pem"
}

# With the commands of the manual.
open_again() { # CONF_DIR
  on 1 "cd $1 && $(grep '^sed -i' docs/security.md)"
}

upgraded() {
  start_old_release
  on 1 'cd /opt/masterd && ~/new upgrade ~/new && cd /opt/second && ~/new upgrade ~/new' >/dev/null
  close_cluster
  replace_key
  # A new machine replaces the witness.
  power_off 3
  boot 13
  first install-units
  confines_servers /opt/masterd /opt/masterd/conf
  stop_both
  open_again /opt/masterd/conf && first deploy-cluster >/dev/null
  open_again /opt/second/conf && second deploy-cluster >/dev/null
  start_both
  has_everything
}

# The masters have the user masterd, whose home no other user may enter.
package() {
  local n
  boot 21 22 23
  for n in 1 2 3; do cat "${packages}/masterd_"*"_$(dpkg --print-architecture).deb" | on "${n}" 'cat >m.deb && dpkg --install m.deb' >/dev/null; done
  on 1 "masterd init host1 host2 --witness host3 ${options} --command 'sleep infinity' && masterd deploy-cluster && masterd install-units"
  confines_servers /var/lib/masterd /etc/masterd
  on 1 'echo kept | masterd state put entry && masterd migrate-zookeeper --to host && masterd stop-cluster' >/dev/null
  on 1 'cp /etc/masterd/zookeeper.pem old.pem && masterd secure --replace-key && masterd start-cluster --wait=180 && masterd doctor'
  on 1 'cp /etc/masterd/zookeeper.pem new.pem && cp old.pem /etc/masterd/zookeeper.pem'
  fails_with 'would change zookeeper.pem' on 1 masterd deploy-cluster
  on 1 'cp new.pem /etc/masterd/zookeeper.pem && masterd stop-cluster'
  open_again /etc/masterd
  on 1 'masterd deploy-cluster && masterd start-cluster --wait=180 && pgrep -u masterd java' >/dev/null
  [[ "$(on 1 masterd state get entry)" == kept ]]
}

single_server() {
  local init="./masterd init --secure ${options}"
  boot 31
  on 1 "mkdir masterd && install /dev/stdin masterd/masterd && mkdir -m 700 /opt/masterd && install -m 700 masterd/masterd /opt/masterd" <"${binary}"
  fails_with 'cannot enter /root' on 1 "cd masterd && ${init}"
  fails_with 'no access to /root' on 1 "cd masterd && ${init} --skip-checks && ./masterd install-units"
  on 1 "umask 077 && cd /opt/masterd && ${init} && chmod 600 conf/* && ./masterd install-units && pgrep -u masterd-zookeeper java"
  [[ "$(first doctor | tee >(cat >&2))" != *@(note|warning|critical):* ]]
  first 'stop-cluster && ./masterd remove-units && test -O state/zookeeper-0/myid'
}

create_network
for form in ${FORMS:-upgraded package single_server}; do
  "${form}"
  power_off "${!machines[@]}"
  echo "ok: ${form}, after ${SECONDS} s"
done

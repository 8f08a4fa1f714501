#!/usr/bin/env bash
# Tests examples/floating-ip: two hosts and a witness. `floating_ip.sh PACKAGES`.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"; masterd logs --lines 40' ERR
trap remove_hosts EXIT
# The witness has no address in the network of the clients, 10.0.0.0/24. host4 is its gateway.
readonly packages="$1" RECIPE=examples/floating-ip/README.md ADDRESS=10.0.0.9 GATEWAY=10.0.0.4
readonly MOVE_LIMIT_MS=5000
# Less than any failover after the loss of a host, but more than a request that times out on a busy machine.
readonly NO_GAP_MS=1000
operator=1

masterd() { on "${operator}" "cd /opt/masterd && ./masterd $*"; }
is_healthy() { masterd status --wait=120 >/dev/null; }
get() { curl --noproxy '*' -fs -m "${2:-1}" "http://$1"; } # URL [TIMEOUT]
is_served_by() { [[ "$(get "${ADDRESS}" 0.2)" == "host$1" ]]; }
leader() { wait_for 30 get "${ADDRESS}" | tr -dc 0-9; }
server_state() { masterd status | awk "/^host$1:2181/ { print \$2 }"; }
now_ms() { echo "$((${EPOCHREALTIME/./} / 1000))"; }
reports() { [[ "$(masterd doctor 2>&1 || true)" == *$1* ]]; } # PATTERN

prepare_hosts() {
  local n root
  for n in 1 2 4; do
    create_host "${n}"
    root="${hosts_dir}/${n}/root"
    echo "host${n}" >"${root}/var/www/html/index.html"
    printf '%s\n' '[Service]' Type=oneshot "ExecStart=ip address add 10.0.0.${n}/24 dev eth0" \
      '[Install]' WantedBy=multi-user.target >"${root}/etc/systemd/system/clients.service"
    chroot "${root}" systemctl --quiet enable clients.service
  done
  ip address add 10.0.0.254/24 dev switch
  boot 1 2 3 4
  on 3 rm /usr/sbin/nginx
  cat "${packages}"/masterd-*-linux-*.tar.gz | on 1 "mkdir /opt/masterd && tar -xz -C /opt/masterd --strip-components=1"
}

follow_recipe() {
  local n output
  for n in 1 2; do grep '^systemctl ' "${RECIPE}" | on "${n}" sh -e; done
  output="$(on 1 "set -e; cd /opt/masterd; $(grep -E '^(\./masterd|curl) ' "${RECIPE}")" 2>&1 && masterd status && masterd doctor)"
  echo "${output}"
  [[ "${output}" != *warning* && "${output}" != *"runs no "* && "${output}" == *"3:2181 "*witness*" leads (epoch "*"All is well"* ]]
  [[ "$(on 3 'systemctl list-units --plain --no-legend "masterd*"')" =~ ^masterd[^\ ]*-zookeeper-3.service[^$'\n']*$ ]]
}

# Prints the longest time without an answer during the next ten seconds.
longest_gap_ms() {
  local last now end served gap=0
  last="$(now_ms)" end=$((last + 10000)) now="${last}"
  while ((now < end || last < now)); do
    sleep 0.05
    get "${ADDRESS}" 0.2 >/dev/null && served=true || served=false
    now="$(now_ms)"
    ((now - last <= gap)) || gap=$((now - last))
    ! "${served}" || last="${now}"
    ((gap < 60000)) || break
  done
  echo "${gap}"
}

lose_host() { # N ROLE
  local gap_ms before server client
  before="$(leader)" server="$(server_state "$1")"
  longest_gap_ms >"${hosts_dir}/gap" &
  client=$!
  power_off "$1"
  wait "${client}"
  gap_ms="$(<"${hosts_dir}/gap")"
  echo "without the $2 (ZooKeeper's ${server}), the longest gap was ${gap_ms} ms"
  [[ "$2" == leader ]] || ((gap_ms < NO_GAP_MS))
  wait_for 10 is_served_by $(($1 == before ? 3 - before : before))
  boot "$1"
  is_healthy
}

expect_move() { # N SERVICE_HOST VERB
  local started elapsed_ms
  started="$(on "$2" "date +%s%3N && systemctl $3 nginx")"
  wait_for 60 is_served_by "$1"
  elapsed_ms=$(($(now_ms) - started))
  echo "host$1 served ${elapsed_ms} ms after the $3 of nginx on host$2"
  ((elapsed_ms <= MOVE_LIMIT_MS))
}

stop_nginx() {
  local a b
  a="$(leader)" b=$((3 - a))
  expect_move "${b}" "${a}" stop
  on "${b}" systemctl stop nginx
  wait_for 60 reports "critical: The leader host${b}:8081 fails its host check*no standby"
  expect_move "${b}" "${b}" start
  on "${b}" systemctl stop nginx
  wait_for 60 reports "critical: The leader host${b}"
  expect_move "${a}" "${a}" start
  on "${b}" systemctl start nginx
  is_healthy
}

# The link stays up, and ZooKeeper is reachable.
lose_client_network() {
  local a
  on 1 "sed -i 's/^masterd.jobmanager.check:.*/masterd.jobmanager.check: ${GATEWAY}:22/' /opt/masterd/conf/flink-conf.yaml"
  masterd deploy-cluster >/dev/null
  masterd reload
  a="$(leader)"
  on "${a}" "ip neighbour replace ${GATEWAY} lladdr 02:00:00:00:00:99 dev eth0"
  wait_for 60 is_served_by $((3 - a))
  wait_for 60 reports "host${a}:8081 is impaired, and leads only if no better master can: it fails its host check"
  power_off 4
  wait_for 60 reports "critical: The leader host$((3 - a))"
  wait_for 10 is_served_by $((3 - a))
  on "${a}" "ip neighbour delete ${GATEWAY} dev eth0"
  boot 4
  is_healthy
}

operate_witness() {
  masterd maintenance on host3
  shut_down 3
  is_healthy
  masterd maintenance off host3
  [[ "$(masterd maintenance on host2 2>&1 || true)" == *"is refused"*"does not serve on host3"* ]]
  [[ "$(masterd maintenance on host2 --allow-quorum-loss 2>&1)" == *"warning: ZooKeeper loses its quorum"* ]]
  masterd maintenance off host2
  boot 3
  is_healthy
  cat "${packages}"/masterd-*-linux-*.tar.gz | on 1 'cat >/tmp/new.tar.gz'
  masterd upgrade --zookeeper /tmp/new.tar.gz | grep 'Restarting ZooKeeper server 3 on host3'
  operator=3 masterd doctor
  masterd logs --lines 1
}

main() {
  create_network
  prepare_hosts
  follow_recipe
  stop_nginx
  lose_host 3 witness
  # The hardest case: the leader gets no promise from the standby, and ZooKeeper has to elect, too.
  [[ "$(server_state "$(leader)")" != leader ]] || masterd switchover
  lose_host $((3 - $(leader))) standby
  lose_host "$(leader)" leader
  lose_client_network
  operate_witness
  echo "ok: two hosts and a witness keep the address served"
}

main

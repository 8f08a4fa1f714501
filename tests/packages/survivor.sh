#!/usr/bin/env bash
# The part of cluster.sh for `masterd takeover --force`: two hosts and a witness. `survivor.sh PACKAGES`.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/packages/hosts.sh
source tests/packages/hosts.sh
# shellcheck source=tests/packages/observed_service.sh
source tests/packages/observed_service.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"; masterd logs --lines 80' ERR
trap '[[ -z "${observer}" ]] || kill "${observer}"; remove_hosts' EXIT
readonly packages="$1" ADDRESS=10.77.0.9
survivor=1 observer=

masterd() { on "${survivor}" "cd / && /opt/masterd/masterd $*"; }
is_healthy() { masterd status --wait=180 >/dev/null; }
served_epoch() { curl --noproxy '*' -fs -m 1 "http://${ADDRESS}:7000"; }
has_later_epoch() { (($(served_epoch || echo 0) > $1)); }
has_address() { [[ "$(ip -n "host$1" -brief address 2>/dev/null || true)" == *" ${ADDRESS}/"* ]]; }
reports() { [[ "$(masterd doctor 2>&1 || true)" == *$1* ]]; } # PATTERN

observe_holders() {
  while sleep 0.05; do
    # The third test rules out a move between the first two.
    if has_address 1 && has_address 2 && has_address 1; then echo "Two holders" >>"${observed}/violations"; fi
  done
}

install_cluster() {
  local n
  for n in 1 2; do create_host "${n}" && install_service "${n}"; done
  boot 1 2 3
  cat "${packages}"/masterd-*-linux-*.tar.gz | on 1 "mkdir /opt/masterd && tar -xz -C /opt/masterd --strip-components=1"
  masterd init host1 host2 --witness host3 --no-workers --command /opt/app/bin/master --ready 7000 \
    --virtual-ip "${ADDRESS}/24" --failover-time "${FAILOVER_MS:-3300}ms" >/dev/null
  masterd install-units >/dev/null
  is_healthy
}

lose_leader_and_witness() {
  if has_address 1; then survivor=2; else survivor=1; fi
  power_off $((3 - survivor)) 3
}

take_over() {
  wait_for 120 reports "no quorum*masterd takeover --force"
  local started="${SECONDS}"
  masterd takeover --force
  epoch="$(wait_for 5 served_epoch)"
  echo "host${survivor} serves with epoch ${epoch}, $((SECONDS - started)) s after the command"
  reports "critical: host${survivor}:8081 leads without ZooKeeper"
  # systemd would end a start that takes too long.
  [[ "$(on "${survivor}" "systemctl is-active 'masterd*jobmanager*'")" == active ]]
}

return_in_order() { # N N
  local started="${SECONDS}"
  boot "$1"
  wait_for 180 has_later_epoch "${epoch}"
  echo "an ordinary leader serves $((SECONDS - started)) s after the start of host$1"
  boot "$2"
  is_healthy
  has_address "${survivor}"
  has_no_violation
}

main() {
  create_network
  install_cluster
  observe_holders &
  observer=$!

  lose_leader_and_witness
  take_over
  return_in_order $((3 - survivor)) 3

  # This survivor has had no session since its boot.
  lose_leader_and_witness
  power_off "${survivor}"
  boot "${survivor}"
  take_over
  return_in_order 3 $((3 - survivor))
  cat "${observed}/starts"
  echo "ok: a lone survivor serves, and the others return in either order"
}

main

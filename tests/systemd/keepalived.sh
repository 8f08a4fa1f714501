#!/usr/bin/env bash
# Tests docs/migration.md: migrates a running keepalived. `keepalived.sh PACKAGES`.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"' ERR
trap remove_hosts EXIT
readonly packages="$1" ADDRESS=10.77.0.9
# The default of init.
readonly FAILOVER_MS=3300

in_home() { on 1 "set -e; cd /opt/masterd; $1"; }
is_served_by() { [[ "$(curl --noproxy '*' -fs -m "${2:-1}" "http://${ADDRESS}")" == "host$1" ]]; } # N [TIMEOUT]

# Prints a code block of the page, with an address in the network of these hosts.
block() { # NUMBER
  awk -v wanted="$1" '/^```/ { marks++; next } marks == 2 * wanted - 1' docs/migration.md |
    sed "s/10\.0\.0\.9/${ADDRESS}/"
}

# The image has no keepalived, so the host gets that of this machine.
add_keepalived() { # N PRIORITY
  local root="${hosts_dir}/$1/root" file
  create_host "$1"
  for file in /usr/sbin/keepalived /lib/systemd/system/keepalived.service $(ldd /usr/sbin/keepalived | grep -o '/[^ ]*'); do
    [[ -e "${root}${file}" || -L "${root}${file}" ]] || cp -L "${file}" "${root}${file}"
  done
  mkdir "${root}/etc/keepalived"
  block 1 | sed "s/priority 150/priority $2/" >"${root}/etc/keepalived/keepalived.conf"
  echo "host$1" >"${root}/var/www/html/index.html"
  chroot "${root}" systemctl --quiet enable keepalived nginx
}

now_ms() { echo "$((${EPOCHREALTIME/./} / 1000))"; }
reports() { [[ "$(in_home './masterd status 2>&1' || true)" == *"$1"* ]]; }

# Prints the longest time without an answer from host1, when the file `measuring` is gone.
longest_gap_ms() {
  local last now gap=0 served
  last="$(now_ms)"
  while [[ -e "${hosts_dir}/measuring" ]]; do
    sleep 0.05
    is_served_by 1 0.2 && served=true || served=false
    now="$(now_ms)"
    ((now - last <= gap)) || gap=$((now - last))
    ! "${served}" || last="${now}"
  done
  echo "${gap}"
}

migrate() {
  local client gap_ms
  touch "${hosts_dir}/measuring"
  longest_gap_ms >"${hosts_dir}/gap" &
  client=$!
  on 1 "set -e; $(block 2)"
  wait_for 120 reports "This host already has ${ADDRESS}"
  in_home "$(block 3)"
  wait_for 60 is_served_by 1
  rm "${hosts_dir}/measuring"
  wait "${client}"
  gap_ms="$(<"${hosts_dir}/gap")"
  echo "the longest time between two answers was ${gap_ms} ms; the failover time is ${FAILOVER_MS} ms"
  ((gap_ms <= FAILOVER_MS))
}

main() {
  create_network
  add_keepalived 1 150
  add_keepalived 2 100
  boot 1 2 3
  wait_for 180 is_served_by 1
  cat "${packages}"/masterd-*-linux-x86_64.tar.gz | on 1 "cat >masterd-0.tar.gz"

  migrate
  on 1 systemctl stop nginx
  wait_for 60 is_served_by 2
  on 1 systemctl start nginx

  in_home "./masterd stop-cluster; ./masterd remove-units; systemctl enable --now keepalived"
  wait_for 180 is_served_by 1
  echo "ok: the address moved from keepalived to masterd, and back"
}

main

#!/usr/bin/env bash
# The part of cluster.sh for docs/keepalived.md: migrates a running keepalived. `keepalived.sh PACKAGES`.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/packages/hosts.sh
source tests/packages/hosts.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"' ERR
trap remove_hosts EXIT
readonly packages="$1" ADDRESS=10.77.0.9

in_home() { on 1 "set -e; cd /opt/masterd; $1"; }
is_served_by() { [[ "$(curl --noproxy '*' -fs -m 1 "http://${ADDRESS}")" == "host$1" ]]; }

# Prints a code block of the page, with an address in the network of these hosts.
block() { # NUMBER
  awk -v wanted="$1" '/^```/ { fences++; next } fences == 2 * wanted - 1' docs/keepalived.md |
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

main() {
  local started
  create_network
  add_keepalived 1 150
  add_keepalived 2 100
  boot 1 2 3
  wait_for 180 is_served_by 1
  cat "${packages}"/masterd-*-linux-x86_64.tar.gz | on 1 "cat >masterd-0.tar.gz"

  on 1 "set -e; $(block 2)"
  wait_for 10 is_served_by 1
  started="${SECONDS}"
  in_home "$(block 3)"
  echo "the interruption lasted at most $((SECONDS - started)) s"
  wait_for 180 is_served_by 1
  on 1 systemctl stop nginx
  wait_for 60 is_served_by 2
  on 1 systemctl start nginx

  in_home "./masterd stop-cluster; ./masterd remove-units; systemctl enable --now keepalived"
  wait_for 180 is_served_by 1
  echo "ok: the address moved from keepalived to masterd, and back"
}

main

#!/usr/bin/env bash
# Runs the README's commands on three hosts with a real systemd. Call it in new network and mount namespaces:
# `readme_cluster.sh BINARY`. Each line of its input is a script for the first host, which prints the value of the answer.
set -Eeuo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
trap remove_hosts EXIT

run() { on 1 "set -e; cd /opt/masterd; $1" </dev/null; }

install_cluster() { # BINARY
  local n
  for n in 1 2 3; do
    create_host "${n}"
    # Logins must cost what they cost with the defaults.
    rm "${hosts_dir}/${n}/root/etc/ssh/sshd_config.d/test.conf"
  done
  install -D "$1" "${hosts_dir}/1/root/opt/masterd/masterd"
  boot 1 2 3 </dev/null
  run "$(grep -E '^\./masterd (init|install-units)\b' README.md)"
  run './masterd status --wait=180'
  sync --file-system "${hosts_dir}"
}

main() {
  local number=0 script value
  create_network
  install_cluster "$1" >&2
  echo "0: 0"
  while read -r script; do
    value="$(run "${script}")"
    echo "$((++number)): ${value}"
  done
}

main "$@"

#!/usr/bin/env bash
# A closed cluster of the previous release, with a unit, an address, saved files and fencing, is upgraded, rolled back and
# upgraded again. Its leader crashes in each version. No host may be switched off, and no file may be lost.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
# shellcheck source=tests/systemd/fenced_hosts.sh
source tests/systemd/fenced_hosts.sh
readonly EXTRA_PACKAGE=fence-agents ADDRESS=10.77.0.100 FILES=/var/www/html/saved
observer='' written=()
trap 'echo "FAILED: line ${BASH_LINENO[*]} ${LINENO}: ${BASH_COMMAND}"; tail -n 20 "${hosts_dir}"/*/root/opt/masterd/log/*session*.log' ERR
trap 'kill "${observer}" || true; stop_controllers; remove_hosts' EXIT

run() { LIMIT_S=600 on 1 "set -e; cd /opt/masterd; $1"; }
leader() { tail -n 1 "${hosts_dir}/active"; }
has_moved() { [[ "$(leader)" == [!"$1"] ]]; }
settle() { run './masterd status --wait=180' >/dev/null; }

# The new file must be in a save before the crash, which loses the changes after the last one.
write_file() { # NAME
  on "$(leader)" "mkdir -p ${FILES} && echo $1 >${FILES}/$1"
  written+=("$1")
  wait_for 60 run "rm -rf /tmp/save; ./masterd state restore last --to /tmp/save; grep -rqx $1 /tmp/save" >/dev/null
}

check() { # STEP
  local name
  settle
  for name in "${written[@]}"; do [[ "$(curl --noproxy '*' -fsS -m 5 "http://${ADDRESS}/saved/${name}")" == "${name}" ]]; done
  orders_are ''
  if grep ' ' "${hosts_dir}/active"; then echo "These hosts ran nginx together" && false; fi
  echo "ok: $1, with $(run './masterd --version' | head -n 1) and ${#written[@]} files, after ${SECONDS} s"
}

crash() { # NAME
  local old
  write_file "$1"
  old="$(leader)"
  on "${old}" "systemctl kill --kill-who main --signal KILL 'masterd-*-jobmanager-*'"
  wait_for 60 has_moved "${old}"
  check "crash $1"
}

create_network
add_controllers 1 2 3
boot 1 2 3
tests/systemd/observer.pl "${cgroups}" nginx >"${hosts_dir}/active" &
observer=$!
on 1 'cat >/var/tmp/old.tar.gz' <"${PREVIOUS}"
on 1 install /dev/stdin /var/tmp/new <"${MASTERD_BIN:-dist/masterd}"
on 1 'mkdir /opt/masterd && tar -xzf /var/tmp/old.tar.gz -C /opt/masterd --strip-components=1'
run "./masterd init host1 host2 host3 --unit nginx --virtual-ip ${ADDRESS}/24 --ready http://localhost/ \
  --fence fence_ipmilan -D masterd.jobmanager.files=${FILES}/
  $(fence_files 1 2 3)
  ./masterd deploy-cluster; ./masterd install-units" >/dev/null
settle
write_file first

run '/var/tmp/new upgrade /var/tmp/new'
check upgrade
# The manual has no page of the previous release any more.
for page in $(run 'find docs -name "*.md"'); do [[ -e "${page}" ]]; done
crash upgraded

run './masterd upgrade /var/tmp/old.tar.gz'
check rollback
crash rolled-back

run '/var/tmp/new upgrade /var/tmp/new'
check "second upgrade"
crash upgraded-again

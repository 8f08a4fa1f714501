#!/usr/bin/env bash
# Runs the commands of the tutorial and the README, as these pages have them, with the single binary.
# FORMS selects some of the last functions. On a busy machine, FAILOVER_MS adds a failover time to `init`.
# It takes more than two minutes, because each form sets up a closed cluster on hosts with systemd.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
# shellcheck source=tests/systemd/refusals.sh
source tests/systemd/refusals.sh
trap 'show_failure "${BASH_LINENO[*]} ${LINENO}: ${BASH_COMMAND}"' ERR
trap 'kill "${observer}" "${capture}" || true; remove_hosts' EXIT

EXTRA_PACKAGE=ufw
readonly REQUEST='curl -sS --max-time 3 http://10.77.0.100/' OUTPUT="${hosts_dir}/output" PACKETS="${hosts_dir}/packets"
readonly CONTENT=only-for-the-cluster
blocks=() block='' observer='' capture='' operator=1

show_failure() { # PLACE
  printf '%s\n' "The last commands of the page:" "${block}"
  tail -n 10 "${hosts_dir}"/*/root/opt/masterd/log/*session*.log "${OUTPUT}" || true
  echo "FAILED: line $1"
}

open_page() { mapfile -d '' blocks < <(perl -0ne 'print "$1\0" while /^```sh\n(.*?)\n```/gms' "$1"); }

# Takes the next block of commands. The test waits for conditions instead of sleeping.
next() { # EXPECTED_TEXT
  block="$(sed "/^sleep /d; s/masterd init/&${FAILOVER_MS:+ --failover-time ${FAILOVER_MS}ms}/" <<<"${blocks[0]}")"
  blocks=("${blocks[@]:1}")
  [[ "${block}" == *"$1"* ]]
}

# Without `return`, the report of a failure would go into the file, too.
run() { on "${operator}" "set -e; cd /opt/masterd; $1" &>"${OUTPUT}" || return; }
prints() { run "$2" && grep -Pzq "(?ms)$1" "${OUTPUT}"; } # PATTERN COMMANDS
soon_prints() { wait_for 120 prints "$@"; }
is_healthy() { run './masterd status --wait 240'; }
has_nginx() { nsenter "--net=/run/netns/host$1" ss -Hltn sport 80 | grep -q .; }

install_packages() {
  local n
  next apt-get
  # The image has the packages, but their installation also starts nginx.
  for n in 1 2 3; do on "${n}" "set -e; systemctl enable --now nginx; ${block}" &>"${OUTPUT}" || return; done
}

# This machine is the one with the clone, where the binary has been built.
copy_binary() {
  next 'make build'
  copy_as root
}

copy_as() { # USER
  local clone="${hosts_dir}/clone"
  block="${block//USER/$1}"
  install -D "${MASTERD_BIN:-dist/masterd}" "${clone}/dist/masterd"
  printf '%s\n' "IdentityFile ${hosts_dir}/key" "UserKnownHostsFile ${hosts_dir}/known" 'BatchMode yes' \
    'Host host1' 'HostName 10.77.0.1' >"${clone}/ssh_config"
  env -C "${clone}" bash -ec "$(sed -E '/^make build/d; s/^(ssh|scp) /&-F ssh_config /' <<<"${block}")"
  # Otherwise, the syncs of ZooKeeper would wait for what builds and copies have written.
  sync --file-system "${hosts_dir}"
}

# Its first line names the program. The tables of a cluster with a worker and saved files are longer.
has_short_status() {
  soon_prints '\AThe service is up on host\d:8081, at 10.77.0.100 \(program: nginx[.\w]*\)\n' './masterd status'
  [[ "${form}" == with_unit ]] || return 0
  cat "${OUTPUT}"
  (($(wc -l <"${OUTPUT}") <= 22))
}

start_and_move() {
  next install-units
  run "${block}"
  is_healthy
  next status
  prints '^(host\d):8081 +leader .*^\1$' "${block}"
  has_short_status
  next 'switchover host2'
  run "$(head -n 1 <<<"${block}")"
  wait_for 10 prints '^host2$' "${block#*$'\n'}"
}

# A leader adds itself to the history just after it serves. If it is lost in between, the next cause is `unknown`.
is_recorded() { soon_prints "\A[^\n]*\nhost$1:8081 +${2:-}" './masterd history'; } # N [EPOCH]

count_logged() { cat "${hosts_dir}"/[123]/root/opt/masterd/log/*session*.log* | grep -ac "$1" || true; }
count_own_terms() { count_logged 'address published host=host2 '; }
count_promises() { count_logged 'not taking over because host2:8081 may rely on a promise'; }
has_successor() { prints '^host[13]$' "${block#*$'\n'}" || (($(count_own_terms) > $1)); } # TERMS

crash() {
  local pid terms promises
  next 'kill -9 PID'
  for _ in 1 2 3; do
    is_healthy
    pid="$(grep -Po '^host2:8081 +leader .* running +\K\d+' "${OUTPUT}")"
    is_recorded 2 "$(grep -Po '^host2:8081 +leader +\K\d+' "${OUTPUT}")"
    terms="$(count_own_terms)" promises="$(count_promises)"
    run "$(sed -n "1s/PID/${pid}/p" <<<"${block}")"
    wait_for 120 has_successor "${terms}"
    (($(count_own_terms) > terms)) || break
    # The restarted master may be first only if a late heartbeat has bound the standbys: see docs/who-leads.md.
    (($(count_promises) > promises))
    echo "host2 leads again, because it crashed while promises lasted"
  done
  prints '^host[13]$' "${block#*$'\n'}"
  if has_nginx 2; then false; fi
  is_healthy
}

lose_host() { # FAULT REPAIR
  next 'switchover host3'
  run "${block}"
  is_recorded 3
  "$1" 3
  next history
  soon_prints '^host[12]$.* expired\b.* crashed\b' "${block}"
  "$2" 3
  next 'status --wait'
  prints '^host3:8081 +standby' "${block}"
  ((${#blocks[@]} == 0))
}

# A frozen nginx still accepts connections, so a check of its port would pass.
freeze() {
  local leader
  soon_prints '^host\d$' "${REQUEST}"
  leader="$(<"${OUTPUT}")"
  on "${leader}" systemctl kill --signal=STOP nginx
  soon_prints "^(?!${leader})host\d$" "${REQUEST}"
  soon_prints 'command failed' './masterd history'
}

names_signal() {
  soon_prints '^host\d$' "${REQUEST}"
  on "$(<"${OUTPUT}")" systemctl kill --kill-who main --signal SEGV nginx
  wait_for 60 grep -aq 'nginx.service has failed ([a-z-]*): SIGSEGV ended' "${hosts_dir}"/[123]/root/opt/masterd/log/*session*.log
}

# The unit stays blocked on a removed host, until the operator follows the advice.
remove_host() {
  local advice drop_ins='systemctl show --value -p DropInPaths nginx'
  prints 'nginx.service stays protected on host3, so that no second copy' './masterd remove-host host3'
  advice="$(grep -Po '^host3: +\Krm .*' "${OUTPUT}")"
  [[ "$(on 3 "${drop_ins}")" == *zz-masterd.conf* ]]
  on 3 "${advice}"
  [[ "$(on 3 "${drop_ins}")" != *masterd* ]]
}

disconnect() { ip link set "port$1" nomaster; }
reconnect() { ! has_nginx "$1" && ip link set "port$1" master switch; }

# The capture has caught up when it has a request that one host has just sent to another.
has_captured() { # WORD
  on "${operator}" "curl -s --max-time 3 -o /dev/null http://host2:8081/live?$1" && grep -qaF "GET /live?$1" "${PACKETS}"
}

was_sent() { grep -qaFf "$1" "${PACKETS}"; } # FILE

# The word FORM is the control: it travels as plain text, and the same search must find it.
sends_no_secret() { # FORM
  local kind
  on "${operator}" cat /opt/masterd/conf/tokens | grep -Eo '[0-9a-f]{64}' >"${hosts_dir}/a token"
  on "${operator}" cat /opt/masterd/conf/zookeeper.pem | sed -n '/BEGIN PRIVATE/,/END PRIVATE/p' |
    grep -E '^[^-]{20}' >"${hosts_dir}/the key"
  echo "${CONTENT}" >"${hosts_dir}/the content of a file"
  echo "$1" >"${hosts_dir}/control"
  wait_for 120 has_captured "$1"
  was_sent "${hosts_dir}/control"
  grep -qaF 'GET /api/v1/status' "${PACKETS}"
  for kind in 'a token' 'the key' 'the content of a file'; do
    if was_sent "${hosts_dir}/${kind}"; then echo "The network has seen ${kind}" && false; fi
  done
}

# Sends what src/dashboard/page/switchover.js sends, from the address that the page on host FROM links to.
switch_over_from_page() { # FROM TO
  local url
  prints 'data-tokens="refused"' "curl -fsS http://host$1:8081/"
  url="$(grep -Po 'data-https="\K[^"]+' "${OUTPUT}" | perl -pe 's/&#(\d+);/chr $1/ge')"
  [[ "${url}" == "https://host$1:8081"* ]]
  run "curl -sS --fail-with-body --cacert conf/cluster.crt --connect-to ::host$1: https://masterd:8081/api/v1/switchover \
    -H 'Host: host$1:8081' -H 'Origin: ${url%/}' -H 'Sec-Fetch-Site: same-origin' -H 'content-type: application/json' \
    -H \"masterd-token: \$(sed -n 's/^admin operate //p' conf/tokens)\" -d '{\"to\":\"host$2:8081\"}'"
  wait_for 10 prints "^host$2$" "${REQUEST}"
  is_healthy
}

has_saved_file() { on "${1#host}" grep -qx "${CONTENT}" /srv/saved/file; } # HOST

# host2 leads before and afterwards. The operator and the worker are on host1.
move_data() {
  soon_prints 'workers: 1 registered' './masterd status'
  on 2 "mkdir -p /srv/saved && echo ${CONTENT} >/srv/saved/file"
  run "echo ${CONTENT} | ./masterd state put entry"
  switch_over_from_page 2 3
  has_saved_file host3
  switch_over_from_page 3 2
}

notices_drift() {
  on 3 "echo '# local' >/etc/nginx/conf.d/local.conf"
  soon_prints 'differently: /etc/nginx/conf.d/local.conf on host1:8081 and host2:8081 versus host3:8081' './masterd status'
  on 3 rm /etc/nginx/conf.d/local.conf
  soon_prints '\A(?!.*(/etc/nginx|drift))' './masterd status'
}

uninstall() {
  local n
  run './masterd stop-cluster; ./masterd stop-zookeeper-quorum; ./masterd remove-units'
  for n in 1 2 3; do on "${n}" rm -r /opt/masterd; done
}

with_unit() {
  open_page docs/tutorial.md
  next apt-get
  copy_binary
  next 'sudo install'
  next '--unit nginx'
  run "${block}"
  next --command
  start_and_move
  notices_drift
  # As the script of a package would. It must neither fail nor start a second copy.
  run 'systemctl restart nginx'
  if has_nginx 1; then false; fi
  crash
  lose_host disconnect reconnect
  freeze
  is_healthy
  names_signal
  is_healthy
  has_short_status
  remove_host
}

with_command() {
  open_page docs/tutorial.md
  next apt-get
  copy_binary
  next 'sudo install'
  next '--unit nginx'
  next --command
  run "${block}"
  run './masterd init --worker host1 --files /srv/saved/'
  start_and_move
  move_data
  crash
  has_saved_file "$(on "${operator}" "${REQUEST}")"
  prints "^${CONTENT}$" './masterd state get entry'
  lose_host power_off boot
}

readme() {
  local leader
  open_page README.md
  # tests/example runs the first block, and tests/shell/flink_example_test.ts the last.
  next 'make run'
  copy_binary
  next '--unit nginx'
  run "${block}"
  leader="$(grep -Po '^switched over from .* to \Khost\d' "${OUTPUT}")"
  wait_for 10 prints "^${leader}$" "${REQUEST}"
  confines_servers /opt/masterd /opt/masterd/conf
  refuses_clients /opt/masterd/masterd /opt/masterd/conf
  refuses_server /opt/masterd/masterd
  prints '^host2 zookeeper-2: [^\n]*org\.apache\.zookeeper' './masterd logs host2'
  prints "^${leader}$" "${REQUEST}"
  prints '\A(?!.*^(note|warning):).*All is well' './masterd doctor'
}

# Like a hardened cloud image. The layer of ufw lacks what the scripts of its packages do.
harden() { # N
  on "$1" bash -e &>"${OUTPUT}" <<'END' || return
echo 'ann ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ann
for file in /etc/profile /etc/bash.bashrc; do sed -i '1i umask 077' "${file}"; done
for name in ip{,6}tables{,-restore,-save}; do ln -sf xtables-nft-multi "/usr/sbin/${name}"; done
cp /usr/share/ufw/{ufw.conf,iptables/*.rules} /etc/ufw
sed -i 's/^IPT_SYSCTL=.*/IPT_SYSCTL=/; s/^IPT_MODULES=.*/IPT_MODULES=/' /etc/default/ufw
ufw logging off
# This machine calls the hosts at any rate.
ufw allow from 10.77.0.254 to any port 22 proto tcp
ufw limit 22/tcp
ufw --force enable
echo 'PermitRootLogin no' >/etc/ssh/sshd_config.d/root.conf
systemctl reload ssh
END
}

# The rule counts five logins in 30 s. One command may use one of them.
logs_in_once() { # COMMANDS
  local before
  count_logins() { on ann@2 sudo journalctl --quiet --unit ssh --grep "'Accepted.*from 10.77.0.1 '" | wc -l; }
  on ann@2 "sudo sh -c 'echo / >/proc/net/xt_recent/DEFAULT'"
  on ann@3 "sudo sh -c 'echo / >/proc/net/xt_recent/DEFAULT'"
  before="$(count_logins || true)"
  run "$1" || return
  echo "$1: $(($(count_logins) - before)) logins"
  (($(count_logins) - before <= 1)) && on ann@1 '! pgrep -ax ssh && ! ls -d /tmp/masterd-ssh.* 2>/dev/null'
}

is_served_by() { [[ "$(curl -fs --noproxy '*' -m 2 http://10.77.0.100/)" == host$1 ]]; }

# It is the last form, because root can no longer log in.
with_sudo() {
  local n command
  for n in 1 2 3; do harden "${n}"; done
  operator=ann@1
  open_page docs/tutorial.md
  next apt-get
  next 'make build'
  next 'sudo install'
  copy_as ann
  next '--unit nginx'
  if run "${block}"; then echo "init has overlooked the firewall" && false; fi
  grep -q 'warning: .*port 80 of your program.*ignore this' "${OUTPUT}"
  while read -r n command; do
    for n in ${n//,/ }; do on "ann@${n}" "sudo ${command}" </dev/null >/dev/null; done
  done < <(perl -ne 'print $1 =~ tr/ //dr, " $2\n" if /^([^:]+): .*`(ufw allow [^`]+)`/' "${OUTPUT}")
  logs_in_once "${block}"
  [[ "$(<"${OUTPUT}")" != *warning* ]]
  next --command
  next install-units
  logs_in_once "${block}"
  is_healthy
  wait_for 10 is_served_by '[123]'
  for n in 2 3; do
    run "./masterd switchover host${n}:8081"
    wait_for 10 is_served_by "${n}"
  done
  run "echo 'masterd.jobmanager.ready-timeout: 77 s' >>conf/flink-conf.yaml"
  for command in deploy-cluster reload 'rolling-restart --zookeeper' logs; do logs_in_once "./masterd ${command}"; done
  # Another build, which differs in one message.
  run 'sed s/Unpacked/unpacked/ masterd >~/masterd; chmod u+x ~/masterd; ! cmp -s masterd ~/masterd'
  logs_in_once './masterd upgrade ~/masterd'
  is_healthy
  logs_in_once './masterd doctor'
  wait_for 10 is_served_by '[123]'
  sends_no_secret with_sudo
  for command in stop-cluster stop-zookeeper-quorum remove-units; do logs_in_once "./masterd ${command}"; done
  for n in 1 2 3; do on "ann@${n}" '! sudo find /etc/systemd -name "*masterd*" | grep .'; done
}

create_network
boot 1 2 3
open_page docs/tutorial.md
install_packages
tests/systemd/observer.pl "${cgroups}" nginx >"${hosts_dir}/active" &
observer=$!
tests/systemd/capture.pl switch >"${PACKETS}" &
capture=$!
wait_for 60 test -s "${PACKETS}"
for form in ${FORMS:-with_unit with_command readme with_sudo}; do
  if on 1 test -e /opt/masterd; then uninstall; fi
  "${form}"
  kill -0 "${observer}"
  if grep ' ' "${hosts_dir}/active"; then echo "These hosts ran nginx together" && false; fi
  [[ "${form}" == with_sudo ]] || sends_no_secret "${form}"
  echo "ok: ${form}, after ${SECONDS} s"
done

#!/usr/bin/env bash
# Tests notifications, and several services on the same hosts. `alerts.sh PACKAGES`.
set -Eeuo pipefail

# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"; cat "${calls}"; masterd clusters --check' ERR
trap 'kill "${webhook}"; remove_hosts' EXIT
readonly packages="$1" RECIPE=examples/haproxy/README.md LIMIT_MS=10000 calls="${hosts_dir}/calls"
# Each line of the calls is the time of a request and its body.
readonly WEBHOOK='Deno.serve({ hostname: "10.77.0.254", port: 9000, onListen() {} }, async (request) => {
  const body = await request.text();
  console.log(String(Date.now()), body.trim());
  return new Response();
})'
# With the default, stalls of a busy machine would cause more events.
readonly TIMING="--failover-time ${FAILOVER_TIME:-10s}"
directory=/opt/masterd operator=1 webhook=

run() { on "${operator}" "set -e; cd ${directory}; $*"; }
masterd() { run "./masterd $*"; }
now_ms() { echo "$((${EPOCHREALTIME/./} / 1000))"; }
get() { curl --noproxy '*' -fs -m 0.5 "http://10.77.0.$1"; }
is_healthy() { masterd status --wait=120 >/dev/null; }
unpack() { cat "${packages}"/masterd-*-linux-*.tar.gz | on 1 "mkdir ${directory} && tar -xz -C ${directory} --strip-components=1"; }
leader() { wait_for 60 find_leader 1 2 3; }
find_leader() { local n && for n; do if get "${n}:8081/leader" >/dev/null; then echo "${n}" && return; fi; done; false; }
kill_process() { on "$1" kill -KILL "$(get "$1:8081/api/v1/status" | jq ".$2.pid")"; } # N node|command
is_disconnected() { [[ "$(get "$1:8081/api/v1/status" | jq -r .connection.kind)" =~ suspended|connecting|lost ]]; }
# The calls since the last fault that match a condition of jq, with their time in `ms`.
matching() { jq -cR "capture(\"(?<ms>[0-9]+) (?<body>.*)\") | (.body | fromjson) + {ms} | select($1)" "${calls}"; }
has_call() { [[ -n "$(matching "$1")" ]]; }

# Waits until the events of a recovery have arrived.
settle() { is_healthy && sleep 12 && : >"${calls}"; }

expect_call() { # FAULT NOTICED_MS CONDITION [once]
  local delay_ms
  wait_for 60 has_call "$3"
  delay_ms=$(($(matching "$3" | jq -rs '.[0].ms') - $2))
  sleep 15
  echo "$1 reached the webhook after ${delay_ms} ms; all calls:"
  matching true | jq -r '"  \(.id) \(.reportedBy) \(.mayBeDuplicate): \(.message)"'
  ((delay_ms <= LIMIT_MS))
  if [[ -n "${4:-}" ]]; then
    (($(matching "$3" | wc -l) == 1))
    [[ -z "$(matching true | jq .id | sort | uniq -d)" ]]
  else
    [[ -z "$(matching "($3) and (.mayBeDuplicate | not)")" && -n "$(matching "$3" | jq .id | sort | uniq -d)" ]]
  fi
}

set_up() {
  unpack
  run "$(sed -n '/^\.\/masterd init/,/^\.\/masterd install-units/p' "${RECIPE}" | sed "s|10.0.0.9/24|10.77.0.100/24 ${TIMING}|")"
  is_healthy
  run "$(sed -n "/^echo 'masterd.notify/,/^masterd apply/{s/alerts.example/10.77.0.254/;s/^masterd/.\/&/;p}" docs/monitoring.md)"
  has_call '.event == "test"'
  settle
}

report_faults() {
  local n noticed
  n="$(leader)" noticed="$(now_ms)"
  kill_process "${n}" command
  expect_call "a crash of the program" "${noticed}" '.finding == "command-failing"' once
  settle
  n="$(leader)" noticed="$(now_ms)"
  kill_process "${n}" node
  expect_call "a crash of the master" "${noticed}" '.event == "leader"' once
  settle
  n="$(leader)"
  power_off "${n}"
  leader >/dev/null
  expect_call "a lost host" "$(now_ms)" '.event == "leader"' once
  (($(matching ".event == \"verdict\" and (.message | contains(\"host${n}\"))" | wc -l) >= 1))
  boot "${n}"
  settle
  for n in 2 3; do on "${n}" systemctl stop "'masterd*zookeeper*'"; done
  wait_for 60 is_disconnected 1
  expect_call "a lost quorum" "$(now_ms)" '.message | contains("no quorum")'
  masterd start-zookeeper-quorum
  wait_for 120 has_call '.severity == "ok"'
}

median_failover_ms() {
  for _ in 1 2 3 4 5; do kill_process "$(leader)" node && sleep 2 && is_healthy; done
  masterd history --json | jq '[.[:5][].gapMs] | sort | .[2] | floor'
}

set_command() { run "sed -i '/^masterd.notify:/d' conf/flink-conf.yaml; echo '$1' >>conf/flink-conf.yaml; ./masterd deploy-cluster; ./masterd reload"; }

hang() {
  local without_ms with_ms
  set_command ''
  without_ms="$(median_failover_ms)"
  set_command 'masterd.notify: sleep 999'
  with_ms="$(median_failover_ms)"
  echo "median failover: ${without_ms} ms without a notify command, ${with_ms} ms with one that hangs"
  # Far below the timeout of the command, but enough for a busy machine.
  ((with_ms <= 2 * without_ms + 200))
  wait_for 60 run "./masterd doctor | grep 'masterd.notify failed'"
  set_command ''
}

add_service() { # ID INIT_ARGUMENTS
  local directory="/opt/$1"
  unpack
  masterd init "$2" --zookeeper host1:2181,host2:2181,host3:2181 -z "/$1" --key-from /opt/masterd --no-workers
  masterd install-units
}

empty_host() {
  local n
  for n in 1 2; do on "${n}" "sed -i 's/80 default/8080 default/' /etc/nginx/sites-available/default; systemctl enable --now nginx"; done
  add_service floating "host{1,2}:8082 --virtual-ip 10.77.0.101/24 --check 8080"
  add_service third "host{1,2,3}:8083 --command 'sleep infinity' --virtual-ip 10.77.0.102/24"
  for n in 1:masterd 2:floating 3:third; do directory="/opt/${n#*:}" masterd switchover "host1:808${n%:*}"; done
  wait_for 120 masterd clusters --check &>/dev/null
  masterd maintenance on host1 --all --reason kernel
  masterd clusters --check | tee "${hosts_dir}/clusters"
  (($(grep -c 'alive  *http://host[23]:.* 10\.77\.0\.10.*  ok' "${hosts_dir}/clusters") == 3))
  [[ "$(on 1 'ip -o address; pgrep -l "haproxy|sleep"; true')" != *@(10.77.0.10|haproxy)* ]]
  masterd maintenance off host1 --all
  wait_for 60 masterd clusters --check
  echo "ok: one command has emptied a host of three services, and one shows that all are healthy"
}

create_network
tools/deno.sh eval "${WEBHOOK}" >>"${calls}" &
webhook=$!
for n in 1 2 3; do create_host "${n}" && chroot "${hosts_dir}/${n}/root" systemctl --quiet disable haproxy; done
boot 1 2 3
set_up
report_faults
hang
empty_host

#!/usr/bin/env bash
# Replaces the running leader of two services with saved files and fencing. Raise FAILOVER_MS on a busy machine.
set -Eeuo pipefail
# shellcheck source=tests/support/probes.sh
source tests/support/probes.sh
# shellcheck source=tests/systemd/hosts.sh
source tests/systemd/hosts.sh
# shellcheck source=tests/systemd/fenced_hosts.sh
source tests/systemd/fenced_hosts.sh
readonly EXTRA_PACKAGE=fence-agents SERVICES=(first second) OUTPUT="${hosts_dir}/output"
trap 'echo "FAILED: line ${BASH_LINENO[*]}: ${BASH_COMMAND}"; tail -n 40 "${hosts_dir}"/*/root/notified' ERR
trap 'rm -f "${hosts_dir}/watching"; stop_controllers; remove_hosts' EXIT

in_service() { on 2 "set -e; cd /opt/$1; ${*:2}"; } # NAME COMMAND...
address_of() { [[ "$1" == first ]] && echo 10.77.0.100:7001 || echo 10.77.0.101:7002; }
answer_of() { curl --noproxy '*' -fs -m 1 "http://$(address_of "$1")"; }

# The program answers with its epoch and its saved file. Its package has put another file on each host.
create_hosts() {
  local n root name
  create_network
  add_controllers 1 2 3 4
  for n in 1 2 3 4; do
    root="${hosts_dir}/${n}/root"
    for name in "${SERVICES[@]}"; do echo "package${n}" | install -D /dev/stdin "${root}/srv/${name}/data"; done
    install -m 666 /dev/null "${root}/notified"
    install /dev/stdin "${root}/usr/local/bin/notify" <<<$'#!/bin/sh\necho "$MASTERD_SEVERITY $(date +%T) $MASTERD_CLUSTER_ID $MASTERD_MESSAGE" >>/notified'
    install /dev/stdin "${root}/usr/local/bin/serve" <<'END'
#!/bin/bash
echo "daemon off; pid /tmp/$1.pid; error_log stderr; events {} http { access_log off;
  server { listen $2; return 200 \"$MASTERD_EPOCH $(</srv/$1/data)\n\"; } }" >"/tmp/$1.conf"
exec /usr/sbin/nginx -e stderr -c "/tmp/$1.conf"
END
  done
  boot 1 2 3 4
}

create_service() { # NAME INIT_ARGUMENT...
  local name="$1" address
  address="$(address_of "${name}")"
  on 2 install -D /dev/stdin "/opt/${name}/masterd" <"${MASTERD_BIN:-dist/masterd}"
  in_service "${name}" "./masterd init ${*:2} -z /${name} --no-workers --fence fence_ipmilan --files /srv/${name}/ \
    --files-from host1 --command '/usr/local/bin/serve ${name} ${address#*:}' --ready ${address#*:} \
    --virtual-ip ${address%:*}/24 --failover-time ${FAILOVER_MS:-15000}ms -D masterd.notify=/usr/local/bin/notify
    $(fence_files 1 2 3)
    ./masterd install-units --as-root"
}

watch_as_client() { # NAME
  local answer
  while [[ -e "${hosts_dir}/watching" ]]; do
    if answer="$(answer_of "$1")"; then echo "${EPOCHREALTIME} ${answer}"; fi
    sleep 0.1
  done >"${hosts_dir}/answers-$1"
}

# The missing file of the second service prevents the change of the first one, too.
refusal() {
  in_service first "umask 077; $(fence_files 4)"
  if in_service first ./masterd add-host host4 --replace host1 --all &>"${OUTPUT}"; then false; fi
  grep 'no master could fence host4.*/opt/second/conf/fence/host4' "${OUTPUT}" || { cat "${OUTPUT}" && false; }
  on 2 '! grep host4 /opt/*/conf/masters'
  on 4 '[ ! -e /opt/first ]'
  in_service second "umask 077; $(fence_files 4)"
}

replacement() {
  local name started="${SECONDS}" clients=()
  truncate --size 0 "${hosts_dir}"/*/root/notified
  touch "${hosts_dir}/watching"
  for name in "${SERVICES[@]}"; do
    watch_as_client "${name}" &
    clients+=($!)
  done
  LIMIT_S=1200 in_service second ./masterd add-host host4 --replace host1 --all
  echo "ok: add-host took $((SECONDS - started)) s"
  on 1 "! pgrep -f '[j]obmanager|[Q]uorumPeerMain' && ! find /etc/systemd/system | grep 'masterd.*service'"
  power_off 1
  for name in "${SERVICES[@]}"; do in_service "${name}" ./masterd doctor; done
  rm "${hosts_dir}/watching"
  wait "${clients[@]}"
  for name in "${SERVICES[@]}"; do
    awk 'NR > 1 && $1 - last > 1 { printf "no answer for %.1f s until %d\n", $1 - last, $1 } { last = $1 }' \
      "${hosts_dir}/answers-${name}"
    cut -d ' ' -f 2- "${hosts_dir}/answers-${name}" | uniq | tee "${OUTPUT}"
    [[ "$(wc -l <"${OUTPUT}")" == 2 && "$(grep -c ' package1$' "${OUTPUT}")" == 2 ]]
  done
  grep -hs '^info ' "${hosts_dir}"/*/root/notified
  if grep -Ehsv '^(info|ok) ' "${hosts_dir}"/*/root/notified; then false; fi
  orders_are ''
}

originals() {
  in_service first ./masterd switchover host4:8081
  [[ "$(answer_of first)" == *' package1' ]]
  on 4 'grep -r package4 /opt/first/log/masterd-replaced-files/*-originals'
}

create_hosts
create_service first host1 host2 host3
create_service second host{1,2,3}:8082 --zookeeper host1:2181,host2:2181,host3:2181 --key-from /opt/first
refusal
replacement
originals
echo "ok: after ${SECONDS} s"

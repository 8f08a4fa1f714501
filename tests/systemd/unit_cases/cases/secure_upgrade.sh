# shellcheck shell=bash disable=SC2154,SC2034,SC2088
# A secure cluster with a disk moves between the previous release and this version, as docs/upgrade.md says.

# A wait for the disk of a claim would take longer: HOLDER_SILENCE_MS, or for ever if its host is up.
readonly SWITCHOVER_MS=9000

# Prints the longest time without an answer, in milliseconds, as soon as the file has gone.
longest_outage() { # FILE
  local now last="${EPOCHREALTIME//[.,]/}" longest=0 is_last=
  while [[ -z "${is_last}" ]]; do
    [[ -e "$1" ]] || is_last=1
    if curl -fs --noproxy '*' -m 0.5 -o /dev/null "http://${ADDRESS}:7000/" || [[ -n "${is_last}" ]]; then
      now="${EPOCHREALTIME//[.,]/}"
      longest=$((now - last > longest ? now - last : longest)) last="${now}"
    fi
    sleep 0.1
  done
  echo $((longest / 1000))
}

moves_within() { # MILLISECONDS N COMMAND...
  local since="${SECONDS}" client outage
  touch "${hosts_dir}/asking"
  exec {client}< <(longest_outage "${hosts_dir}/asking")
  "${@:3}"
  moves_to "$2"
  rm "${hosts_dir}/asking"
  read -r -u "${client}" outage
  exec {client}<&-
  echo "${*:3}: took $((SECONDS - since)) s, no service for ${outage} ms"
  has_disk "$2"
  was_never_doubled
  ((outage < $1))
}

masters_run() { # PROGRAM
  local n version
  is_healthy
  version="$(on 2 "$1" --version | sed -n 's/^masterd //p')"
  for n in 1 2; do [[ "$(curl -fs --noproxy '*' -m 20 "http://10.77.0.${n}:8081/metrics")" == *"version=\"${version}\""* ]]; done
}

upgrade_to_new() { # NEXT_LEADER
  moves_within "${SWITCHOVER_MS}" "$1" run '~/new/masterd upgrade ~/new/masterd'
  # If this version has other daemon units, their installation includes a rolling restart.
  run "./masterd install-units; ./masterd switchover --to host$1:8081"
  moves_to "$1"
  masters_run '~/new/masterd'
}

install_old() {
  uninstall
  on 2 'mkdir old && tee old.tar.gz | tar -xz --strip-components=1 -C old && cp -a old /opt/masterd' <"${PREVIOUS}"
  on 2 'rm -f new && install -D /dev/stdin new/masterd' <"${MASTERD_BIN:-dist/masterd}"
}

old_cluster() { # OPTION_OF_INIT...
  install_old
  set_up --unit={srv-data.mount,db,app} --ready http://localhost:7000/ "$@"
  run ./masterd switchover --to host1:8081
  moves_to 1
}

# Without fencing and a watchdog, only the units and the claims protect the disk.
case_unfenced_upgrade() {
  old_cluster
  upgrade_to_new 2
  # Like a host that replaces another one, and protects nothing yet.
  on 1 rm /etc/systemd/system/srv-data.mount.d/zz-masterd.conf
  wait_for 60 says 'srv-data.mount lacks the drop-in file' ./masterd status
  on 1 /opt/masterd/masterd install-units --local
  is_healthy
  run './masterd deploy-cluster; ./masterd rolling-restart; ./masterd stop-cluster; ./masterd start-cluster'
  is_healthy
  wait_for 90 says 'All is well' ./masterd doctor
  run './masterd upgrade ~/old.tar.gz'
  masters_run '~/old/masterd'
  on 2 rm -r old new
}

# host1 leads before and afterwards. Only its standby runs the given version when host1 stops responding.
fences_other_version() { # RELEASE PROGRAM
  run "./masterd upgrade $1 --no-restart"
  on 2 systemctl restart "${MASTER}"
  is_healthy
  pause_machine 1
  moves_to 2
  was_power_cycled 1
  masters_run "$2"
  moves_within "${SWITCHOVER_MS}" 1 run ./masterd switchover
  is_healthy
}

# Each version must accept the claims of the other one as released, or it would cut the power of a healthy host.
case_fenced_upgrade() {
  old_cluster --fence fence_ipmilan
  upgrade_to_new 2
  moves_within "${SWITCHOVER_MS}" 1 crash_master 2
  is_healthy
  moves_within "${SWITCHOVER_MS}" 2 run './masterd upgrade ~/old.tar.gz'
  masters_run '~/old/masterd'
  moves_within "${SWITCHOVER_MS}" 1 crash_master 2
  is_healthy
  upgrade_to_new 2
  orders_are ''

  moves_within "${SWITCHOVER_MS}" 1 run ./masterd switchover
  is_healthy
  fences_other_version '~/old.tar.gz' '~/old/masterd'
  fences_other_version '~/new/masterd' '~/new/masterd'
  run ./masterd install-units
  wait_for 90 says 'All is well' ./masterd doctor
  on 2 rm -r old new
}

#!/usr/bin/env bash
# Runs the benchmarks, for example of our client compared with others, and of the embedded server compared with Apache
# ZooKeeper. Arguments are passed to bench/run.ts; `quorum` runs only the server benchmarks.
set -euo pipefail

# One of the other clients is compiled at its first use, with the headers of the installed Node.
install_compiler() {
  "${tools}/apt.sh" node=nodejs python3=python3 make=make g++=g++
  if [[ "$(command -v node)" == /usr/bin/node ]]; then
    "${tools}/apt.sh" /usr/include/node/node.h=libnode-dev
    export npm_config_nodedir=/usr
  fi
}

install_clients() {
  install_compiler
  "${tools}/apt.sh" javac=default-jdk-headless /usr/lib/python3/dist-packages/kazoo=python3-kazoo \
    /usr/share/java/curator-recipes.jar=libcurator-recipes-java /usr/bin/time=time
}

main() {
  if [[ "${1:-}" == units ]]; then
    cd -- "${tools}/.."
    for package in postgresql-15 pacemaker pacemaker-cli-utils fence-agents; do tests/systemd/image.sh "${package}"; done
    tools/apt.sh ipmi_sim=openipmi
    exec unshare --net --mount bench/units.sh "${@:2}"
  fi
  if [[ "${1:-}" == outage ]]; then
    cd -- "${tools}/.."
    tests/systemd/image.sh keepalived
    tools/apt.sh ip=iproute2 ssh=openssh-client ps=procps
    exec unshare --net --mount bench/outage/run.sh "${@:2}"
  fi
  "${tools}/zookeeper.sh" ensure
  "${tools}/apt.sh" /usr/sbin/sshd=openssh-server ssh=openssh-client ip=iproute2 curl=curl openssl=openssl /usr/sbin/keepalived=keepalived
  [[ "${1:-}" == @(lost-host|footprint|versions|workers|storage|apply|commands) ]] || install_clients
  [[ "${1:-}" != @(versions|commands) || "$*" == *"--only plain"* ]] || (cd -- "${tools}/.." && tests/systemd/image.sh)
  exec "${tools}/deno.sh" run --allow-all "${tools}/../bench/run.ts" "$@"
}

tools="$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")"
main "$@"

#!/usr/bin/env bash
# Finds Apache ZooKeeper: in ZOOKEEPER_HOME if it is set, otherwise Debian's package.
#   zookeeper.sh ensure    installs missing packages if possible
#   zookeeper.sh packages  prints what it needs as arguments for apt.sh, one per line
#   zookeeper.sh locate    prints its home directory, which contains bin/zkServer.sh
set -euo pipefail

readonly DEBIAN_HOME=/usr/share/zookeeper
tools="$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")"
home="${ZOOKEEPER_HOME:-${DEBIAN_HOME}}"
readonly tools home

packages() {
  printf '%s\n' --for "Apache ZooKeeper" java=default-jre-headless
  [[ -n "${ZOOKEEPER_HOME:-}" ]] ||
    printf '%s\n' "${DEBIAN_HOME}/bin/zkServer.sh=zookeeper" /usr/share/java/slf4j-simple.jar=libslf4j-java
}

ensure() {
  local wanted
  mapfile -t wanted < <(packages)
  "${tools}/apt.sh" "${wanted[@]}" || {
    echo "Or unpack a release of Apache ZooKeeper, set ZOOKEEPER_HOME to its directory, and put java on PATH." >&2
    return 1
  }
  locate >/dev/null
}

locate() {
  if [[ ! -f "${home}/bin/zkServer.sh" ]]; then
    echo "Apache ZooKeeper is not in ${home}: bin/zkServer.sh is missing. Set ZOOKEEPER_HOME to the directory" >&2
    echo "of a release, or install Debian's package: sudo apt-get install zookeeper" >&2
    return 1
  fi
  echo "${home}"
}

case "${1:-}" in
  ensure | packages | locate) "$1" ;;
  *)
    echo "Usage: tools/zookeeper.sh ensure|packages|locate" >&2
    exit 64
    ;;
esac

#!/usr/bin/env bash
# Provides Apache ZooKeeper for tests and benchmarks. They use the shipped one, unless ZOOKEEPER_HOME is set.
#   zookeeper.sh ensure    installs missing packages if possible, and downloads the shipped jars
#   zookeeper.sh packages  prints what it needs as arguments for apt.sh, one per line
#   zookeeper.sh locate    prints the directory of the shipped jars, after downloading them
#   zookeeper.sh host      prints ZOOKEEPER_HOME, or installs Debian's package and prints its home; needs no Maven
set -euo pipefail

readonly DEBIAN_HOME=/usr/share/zookeeper
tools="$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")"
readonly tools home="${ZOOKEEPER_HOME:-${DEBIAN_HOME}}"
of_host=(--for "Apache ZooKeeper" java=default-jre-headless)
[[ "${home}" != "${DEBIAN_HOME}" ]] ||
  of_host+=("${DEBIAN_HOME}/bin/zkServer.sh=zookeeper" /usr/share/java/slf4j-simple.jar=libslf4j-java)
# The tests of migrate-zookeeper need both kinds.
readonly wanted=("${of_host[@]}" mvn=maven)

packages() { printf '%s\n' "${wanted[@]}"; }

locate() { "${tools}/build/zookeeper_jars.sh"; }

ensure() {
  "${tools}/apt.sh" "${wanted[@]}"
  locate >/dev/null
}

host() {
  "${tools}/apt.sh" "${of_host[@]}"
  if [[ ! -f "${home}/bin/zkServer.sh" ]]; then
    echo "Apache ZooKeeper is not in ${home}: bin/zkServer.sh is missing. Set ZOOKEEPER_HOME to the directory" >&2
    echo "of a release, or install Debian's package: sudo apt-get install zookeeper" >&2
    return 1
  fi
  echo "${home}"
}

case "${1:-}" in
  ensure | packages | locate | host) "$1" ;;
  *)
    echo "Usage: tools/zookeeper.sh ensure|packages|locate|host" >&2
    exit 64
    ;;
esac

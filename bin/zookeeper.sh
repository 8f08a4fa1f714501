#!/usr/bin/env bash
# Starts or stops the ZooKeeper server with the given id in conf/zoo.cfg on this host. The key masterd.zookeeper.server
# selects masterd's embedded server or Apache ZooKeeper.
#
# Environment of Apache ZooKeeper: ZOOKEEPER_HOME (an unpacked release; instead of the shipped one), JAVA_HOME (default:
# java on PATH), ZK_HEAP (heap in megabytes; default: 256), JVMFLAGS (more options for Java, separated by blanks).
set -euo pipefail
# shellcheck source=bin/config.sh
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/config.sh"

main() {
  control_daemon zookeeper.sh "$@"
}

main "$@"

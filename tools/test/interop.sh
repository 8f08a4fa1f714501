#!/usr/bin/env bash
# Runs the tests with other ZooKeeper clients, on Apache ZooKeeper and on the embedded server: Kazoo and Curator, which
# use the same paths as masterd or run under `masterd run`, and Apache's Java client and shell.
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools
cd -- "${tools}/.."
# shellcheck source=tools/test/stages.sh
source "${tools}/test/stages.sh"

# Lists all missing packages, not only the first.
needed_tools() {
  local status=0
  "${tools}/zookeeper.sh" host >/dev/null || status=1
  "${tools}/apt.sh" javac=default-jdk-headless python3=python3 \
    /usr/lib/python3/dist-packages/kazoo=python3-kazoo \
    /usr/share/java/curator-recipes.jar=libcurator-recipes-java \
    /usr/share/zookeeper/bin/zkCli.sh=zookeeper || status=1
  return "${status}"
}

main() {
  if [[ "${1:-}" == --needed-tools ]]; then
    needed_tools
    return
  fi
  stage "tools" "${tools}/test/interop.sh" --needed-tools
  # Without the tools, every test would fail for the same reason.
  ((failed == 0)) || summary
  # All other tests use the shipped server.
  export ZOOKEEPER_HOME="${ZOOKEEPER_HOME:-/usr/share/zookeeper}"
  export DENO_JOBS="${DENO_JOBS:-$(($(nproc) + 1))}"
  stage "interop tests" "${tools}/deno.sh" test --no-check --allow-all --parallel tests/interop
  stage "Curator and Kazoo on the embedded server" env MASTERD_TEST_ZOOKEEPER=embedded \
    "${tools}/deno.sh" test --no-check --allow-all --parallel tests/interop/curator_latch_test.ts \
    tests/interop/kazoo_test.ts
  summary
}

main "$@"

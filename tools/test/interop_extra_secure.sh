#!/usr/bin/env bash
# Tests TLS and authentication with Apache ZooKeeper 3.5, 3.8 and 3.9 and the embedded server, the message for 3.4,
# and an ensemble of mixed versions.
# With MASTERD_BIN, it tests that binary instead of the sources.
#
# Needs Maven, an MIT KDC, and jars from Maven Central, which are stored in .cache/interop-extra/zookeeper.
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools
cd -- "${tools}/.."
# shellcheck source=tools/test/stages.sh
source "${tools}/test/stages.sh"

readonly POM=tests/interop_extra/java/zookeeper_pom.xml VERSIONS=(3.4.14 3.5.10 3.9.3)
readonly CACHE="${PWD}/.cache/interop-extra/zookeeper"

# The jars are downloaded into a temporary directory and renamed, so that an interrupted download is not used.
needed_servers() {
  local version home
  "${tools}/apt.sh" mvn=maven /usr/sbin/krb5kdc=krb5-kdc /usr/sbin/kadmin.local=krb5-admin-server kinit=krb5-user || return
  for version in "${VERSIONS[@]}"; do
    home="${CACHE}/${version%.*}"
    [[ ! -e "${home}" ]] || continue
    rm -rf -- "${home}.unfinished"
    mvn --batch-mode --file "${POM}" dependency:copy-dependencies "-Dzookeeper.version=${version}" \
      -DincludeScope=runtime -DoutputDirectory="${home}.unfinished/lib" || return
    mv -- "${home}.unfinished" "${home}"
  done
}

main() {
  if [[ "${1:-}" == --needed-servers ]]; then
    needed_servers
    return
  fi
  stage "ZooKeeper releases" "${tools}/test/interop_extra_secure.sh" --needed-servers
  ((failed == 0)) || summary
  stage "TLS, SASL and version tests" "${tools}/deno.sh" test --no-check --allow-all tests/interop_extra/secure_zookeeper_test.ts
  summary
}

main "$@"

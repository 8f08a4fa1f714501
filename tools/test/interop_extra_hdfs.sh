#!/usr/bin/env bash
# Tests hdfs:// with a real Hadoop 3.4 cluster: two name nodes and two data nodes in one Java process.
#
# Needs a JDK 11 or 17, Maven, about 80 MB of jars from Maven Central, 1 GB of memory and three minutes. The jars are
# stored in .cache/interop-extra/hdfs; MASTERD_HADOOP_JARS selects another directory with jars.
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools
cd -- "${tools}/.."
# shellcheck source=tools/test/stages.sh
source "${tools}/test/stages.sh"

readonly POM=tests/interop_extra/java/hdfs_cluster_pom.xml
export MASTERD_HADOOP_JARS="${MASTERD_HADOOP_JARS:-${PWD}/.cache/interop-extra/hdfs}"

# The jars are downloaded into a temporary directory and renamed, so that an interrupted download is not used.
needed_jars() {
  "${tools}/apt.sh" javac=default-jdk-headless openssl=openssl \
    /usr/sbin/krb5kdc=krb5-kdc /usr/sbin/kadmin.local=krb5-admin-server || return
  [[ ! -e "${MASTERD_HADOOP_JARS}" ]] || return 0
  "${tools}/apt.sh" mvn=maven || return
  local unfinished="${MASTERD_HADOOP_JARS}.unfinished"
  rm -rf -- "${unfinished}"
  mvn --batch-mode --file "${POM}" dependency:copy-dependencies \
    -DincludeScope=runtime -DoutputDirectory="${unfinished}" || return
  mv -- "${unfinished}" "${MASTERD_HADOOP_JARS}"
}

main() {
  if [[ "${1:-}" == --needed-jars ]]; then
    needed_jars
    return
  fi
  stage "Hadoop" "${tools}/test/interop_extra_hdfs.sh" --needed-jars
  # Without Hadoop, every test would fail for the same reason.
  ((failed == 0)) || summary
  stage "HDFS tests" "${tools}/deno.sh" test --no-check --allow-all tests/interop_extra/hdfs_test.ts
  stage "HDFS with Kerberos" env MASTERD_TEST_ZOOKEEPER=embedded \
    "${tools}/deno.sh" test --no-check --allow-all tests/interop_extra/hdfs_kerberos_test.ts
  summary
}

main "$@"

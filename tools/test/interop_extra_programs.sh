#!/usr/bin/env bash
# Measures the failover of real programs that elect their own leader in ZooKeeper, with and without `masterd run`:
# `interop_extra_programs.sh [ROUNDS [TEST...]]`. With MASTERD_BIN, it tests that binary instead of building one.
# FLINK_VERSIONS selects the versions for flink_health, flink_secure, flink_files, flink_taskmanager and flink_lease.
#
# Needs a JDK 17, Python 3 with venv, 900 MB from PyPI, Maven, and 40 MB from Maven Central. The programs are stored in
# .cache/interop-extra. As root, Patroni runs as the user nobody, who must be able to read that directory.
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools
cd -- "${tools}/.."
# shellcheck source=tools/test/stages.sh
source "${tools}/test/stages.sh"

readonly FLINK_1=1.20.5 FLINK_2=2.3.0 SPARK_VERSION=4.0.1 PATRONI_VERSION=4.1.5
readonly JAVA_SOURCES=tests/interop_extra/java
# The last commit that left Flink's heartbeat interval alone.
readonly BASELINE=b4bfb9e
CACHE="$(readlink -m .cache/interop-extra)"
readonly CACHE

# PyFlink consists of Flink's scripts and configuration in one package, and its jars in another one.
needed_flink() { # VERSION
  "${tools}/apt.sh" javac=default-jdk-headless python3=python3-venv /usr/sbin/sshd=openssh-server ip=iproute2 \
    curl=curl jq=jq numactl=numactl /usr/sbin/nft=nftables \
    /usr/sbin/krb5kdc=krb5-kdc /usr/sbin/kadmin.local=krb5-admin-server || return
  [[ ! -e "${CACHE}/flink-$1" ]] || return 0
  local work="${CACHE}/flink.unfinished"
  rm -rf -- "${work}"
  mkdir -p "${work}/flink" "${work}/classes"
  python3 -m venv "${work}/venv" || return
  local download=("${work}/venv/bin/pip" --disable-pip-version-check download --no-deps --dest "${work}")
  "${download[@]}" --python-version 3.11 --only-binary :all: "apache-flink==$1" || return
  "${download[@]}" --no-binary :all: "apache-flink-libraries==$1" || return
  python3 -m zipfile -e "${work}"/apache_flink-*.whl "${work}/wheel" || return
  tar -xzf "${work}"/apache_flink_libraries-*.tar.gz -C "${work}" || return
  # Both packages contain a directory `bin`.
  cp -rl "${work}"/wheel/pyflink/{bin,conf} "${work}"/apache_flink_libraries-*/deps/* "${work}/flink" || return
  chmod +x "${work}"/flink/bin/*
  javac -cp "${work}/flink/lib/*" -d "${work}/classes" "${JAVA_SOURCES}/CountingJob.java" || return
  jar --create --file "${work}/flink/counting-job.jar" --main-class CountingJob -C "${work}/classes" . || return
  mv -- "${work}/flink" "${CACHE}/flink-$1"
  rm -rf -- "${work}"
}

needed_program() { needed_baseline; }

needed_baseline() {
  [[ ! -e "${CACHE}/masterd-${BASELINE}" ]] || return 0
  local work="${CACHE}/baseline.unfinished"
  rm -rf -- "${work}"
  mkdir -p "${work}"
  git archive "${BASELINE}" | tar -x -C "${work}" || return
  "${work}/tools/build/binary.sh" || return
  mv -- "${work}/dist/masterd" "${CACHE}/masterd-${BASELINE}"
  rm -rf -- "${work}"
}

# The jars are downloaded into a temporary directory and renamed, so that an interrupted download is not used.
needed_kafka() {
  [[ ! -e "${CACHE}/kafka" ]] || return 0
  "${tools}/apt.sh" java=default-jdk-headless mvn=maven || return
  local unfinished="${CACHE}/kafka.unfinished"
  rm -rf -- "${unfinished}"
  mvn --batch-mode --file "${JAVA_SOURCES}/kafka_pom.xml" dependency:copy-dependencies \
    -DincludeScope=runtime -DoutputDirectory="${unfinished}" || return
  mv -- "${unfinished}" "${CACHE}/kafka"
}

needed_spark() {
  [[ ! -e "${CACHE}/spark" ]] || return 0
  "${tools}/apt.sh" java=default-jdk-headless python3=python3-venv || return
  local work="${CACHE}/spark.unfinished" package="pyspark-${SPARK_VERSION}"
  python3 -m venv --clear "${work}"
  "${work}/bin/pip" --disable-pip-version-check download --no-deps --dest "${work}" "pyspark==${SPARK_VERSION}"
  tar -xzf "${work}/${package}.tar.gz" -C "${work}" "${package}"/deps/{bin,jars}
  mv -- "${work}/${package}/deps" "${CACHE}/spark"
  rm -rf -- "${work}"
}

# The system's Python, because the user nobody cannot run one in a home directory.
needed_patroni() {
  "${tools}/apt.sh" /usr/share/doc/python3-venv=python3-venv /usr/share/doc/postgresql=postgresql || return
  [[ ! -e "${CACHE}/patroni/bin/patroni" ]] || return 0
  /usr/bin/python3 -m venv --clear "${CACHE}/patroni"
  "${CACHE}/patroni/bin/pip" --disable-pip-version-check install "patroni[zookeeper,psycopg2-binary]==${PATRONI_VERSION}"
}

run_test() { # TEST [FLINK_VERSION [HOSTS]]
  stage "programs for $*" "${tools}/test/interop_extra_programs.sh" "--needed-${1%_*}" "${2:-}"
  local postgres=(/usr/lib/postgresql/*/bin)
  stage "$*" env MASTERD_FLINK_HOME="${CACHE}/flink-${2:-}" MASTERD_TEST_HOSTS="${3:-1}" \
    MASTERD_BASELINE_BIN="${CACHE}/masterd-${BASELINE}" \
    MASTERD_KAFKA_JARS="${CACHE}/kafka" MASTERD_SPARK_HOME="${CACHE}/spark" \
    MASTERD_PATRONI="${CACHE}/patroni/bin/patroni" MASTERD_POSTGRES_BIN="${postgres[-1]}" \
    "${tools}/deno.sh" test --no-check --allow-all "tests/interop_extra/$1_test.ts"
}

run_with_systemd() { # FLINK_VERSION
  if ((EUID != 0)); then
    echo "Skipped flink_hosts $1: it needs root." >&2
    return
  fi
  stage "programs for flink_hosts $1" "${tools}/test/interop_extra_programs.sh" --needed-flink "$1"
  stage "flink_hosts $1" env MASTERD_FLINK_HOME="${CACHE}/flink-$1" tests/packages/cluster.sh flink_hosts
}

main() {
  if [[ "${1:-}" == --needed-* ]]; then
    "needed_${1#--needed-}" "${2:-}"
    return
  fi
  local name version names=("${@:2}")
  ((${#names[@]} > 0)) || names=(kafka spark patroni program_baseline flink flink_failover flink2_failover
    flink_{parser,health,unnoticed,secure,files,taskmanager,lease,example,restart,application,upgrade,resume,state,retention,damage,versions,hosts})
  [[ -n "${MASTERD_BIN:-}" ]] || stage "binary" "${tools}/build/binary.sh"
  export MASTERD_TEST_ROUNDS="${1:-1}" MASTERD_BIN="${MASTERD_BIN:-${PWD}/dist/masterd}"
  stage "ZooKeeper" "${tools}/zookeeper.sh" ensure
  for name in "${names[@]}"; do
    case "${name}" in
      flink)
        run_test flink "${FLINK_1}" 3
        run_test flink "${FLINK_2}"
        ;;
      flink_failover) run_test flink_failover "${FLINK_1}" ;;
      flink2_failover) run_test flink_failover "${FLINK_2}" ;;
      flink_parser | flink_unnoticed | \
        flink_health | flink_secure | flink_files | flink_taskmanager | flink_lease | flink_example | flink_restart | \
        flink_application | flink_upgrade | flink_resume | flink_state | flink_retention | flink_damage)
        [[ ${name} != flink_taskmanager ]] ||
          stage "${BASELINE}" "${tools}/test/interop_extra_programs.sh" --needed-baseline
        for version in ${FLINK_VERSIONS:-${FLINK_1} ${FLINK_2}}; do run_test "${name}" "${version}"; done
        ;;
      flink_versions)
        stage "Flink ${FLINK_2}" "${tools}/test/interop_extra_programs.sh" --needed-flink "${FLINK_2}"
        MASTERD_NEXT_FLINK_HOME="${CACHE}/flink-${FLINK_2}" run_test flink_versions "${FLINK_1}"
        ;;
      flink_hosts)
        for version in ${FLINK_VERSIONS:-${FLINK_1} ${FLINK_2}}; do run_with_systemd "${version}"; done
        ;;
      *) run_test "${name}" ;;
    esac
  done
  summary
}

main "$@"

#!/usr/bin/env bash
# Measures the failover of real programs that elect their own leader in ZooKeeper, with and without `masterd run`:
# Flink and Kafka. `interop_extra_programs.sh ROUNDS` kills each leader several times.
#
# Flink needs Python 3 with venv, and 230 MB from PyPI; Kafka needs Maven and 40 MB from Maven Central. Both need a JDK
# 11 or 17, and are stored in .cache/interop-extra. One round takes five minutes on two cores.
set -euo pipefail

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools
cd -- "${tools}/.."
# shellcheck source=tools/test/stages.sh
source "${tools}/test/stages.sh"

readonly FLINK_VERSION=1.20.5 JAVA_SOURCES=tests/interop_extra/java
readonly CACHE="${PWD}/.cache/interop-extra"

# PyFlink consists of Flink's scripts and configuration in one package, and its jars in another one.
needed_flink() {
  [[ ! -e "${CACHE}/flink" ]] || return 0
  "${tools}/apt.sh" javac=default-jdk-headless python3=python3-venv || return
  local work="${CACHE}/flink.unfinished"
  rm -rf -- "${work}"
  mkdir -p "${work}/flink" "${work}/classes"
  python3 -m venv "${work}/venv" || return
  local download=("${work}/venv/bin/pip" --disable-pip-version-check download --no-deps --dest "${work}")
  "${download[@]}" --python-version 3.11 --only-binary :all: "apache-flink==${FLINK_VERSION}" || return
  "${download[@]}" --no-binary :all: "apache-flink-libraries==${FLINK_VERSION}" || return
  python3 -m zipfile -e "${work}"/apache_flink-*.whl "${work}/wheel" || return
  tar -xzf "${work}"/apache_flink_libraries-*.tar.gz -C "${work}" || return
  # Both packages contain a directory `bin`.
  cp -rl "${work}"/wheel/pyflink/{bin,conf} "${work}"/apache_flink_libraries-*/deps/* "${work}/flink" || return
  chmod +x "${work}"/flink/bin/*
  javac -cp "${work}/flink/lib/*" -d "${work}/classes" "${JAVA_SOURCES}/CountingJob.java" || return
  jar --create --file "${work}/flink/counting-job.jar" --main-class CountingJob -C "${work}/classes" . || return
  mv -- "${work}/flink" "${CACHE}/flink"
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

main() {
  local script="${tools}/test/interop_extra_programs.sh" program
  case "${1:-}" in
    --needed-flink) needed_flink ;;
    --needed-kafka) needed_kafka ;;
    *)
      export MASTERD_TEST_ROUNDS="${1:-1}" MASTERD_BIN="${PWD}/dist/masterd"
      export MASTERD_FLINK_HOME="${CACHE}/flink" MASTERD_KAFKA_JARS="${CACHE}/kafka"
      stage "binary" "${tools}/build/binary.sh"
      stage "ZooKeeper" "${tools}/zookeeper.sh" ensure
      for program in kafka flink; do
        stage "${program^}" "${script}" "--needed-${program}"
        stage "failover of ${program^}" \
          "${tools}/deno.sh" test --no-check --allow-all "tests/interop_extra/${program}_test.ts"
      done
      summary
      ;;
  esac
}

main "$@"

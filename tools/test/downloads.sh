# shellcheck shell=bash
# The needs of tests/parts.txt that download other programs into .cache/interop-extra. Sourced by needs.sh.

EXTRA="$(readlink -m .cache/interop-extra)"
readonly EXTRA JAVA_SOURCES=tests/interop_extra/java
readonly KERBEROS=(/usr/sbin/krb5kdc=krb5-kdc /usr/sbin/kadmin.local=krb5-admin-server kinit=krb5-user)
readonly SPARK_VERSION=4.0.1 PATRONI_VERSION=4.1.5 MINIO_VERSION=v0.0.0-20260212201848-7aac2a2c5b7c MOTO_VERSION=5.2.5
readonly NATIVE_VERSION=7.4.2 KAZOO_VERSION=2.11.0 GO_ZK_VERSION=v1.0.4 ZOOKEEPER_VERSIONS=(3.4.14 3.5.10 3.9.3)
readonly NEXT_ZOOKEEPER_VERSION=3.10.0

# The command fills `work/result`, which is then renamed, so that an interrupted download is not used.
download() { # NAME COMMAND...
  local work="${EXTRA}/$1.unfinished"
  [[ ! -e "${EXTRA}/$1" ]] || return 0
  rm -rf -- "${work}"
  mkdir -p "${work}"
  "${@:2}"
  mv -- "${work}/result" "${EXTRA}/$1"
  rm -rf -- "${work}"
}

# Flink, Hadoop, Spark and Kafka do not support Java 25 in the tested versions, and the test hosts have Debian's Java.
need_debian_java() {
  export JAVA_HOME=/usr/lib/jvm/default-java
  need_apt "${JAVA_HOME}/bin/javac=default-jdk-headless"
  PATH="${JAVA_HOME}/bin:${PATH}"
}

fetch_jars() { # POM SUBDIRECTORY [OPTION...]
  need_apt java=default-jdk-headless mvn=maven
  mvn --batch-mode --file "${JAVA_SOURCES}/$1" dependency:copy-dependencies -DincludeScope=runtime \
    -DoutputDirectory="${work}/result/$2" "${@:3}"
}

# It cannot be moved, so the file `complete` marks it. The user nobody cannot run a Python in a home directory.
virtual_environment() { # NAME PACKAGE...
  [[ ! -e "${EXTRA}/$1/complete" ]] || return 0
  need_apt /usr/share/doc/python3-venv=python3-venv
  /usr/bin/python3 -m venv --clear "${EXTRA}/$1"
  "${EXTRA}/$1/bin/pip" --disable-pip-version-check install "${@:2}"
  touch "${EXTRA}/$1/complete"
}

fetch_from_pypi() { # ARGUMENT...
  virtual_environment pip pip
  "${EXTRA}/pip/bin/pip" --disable-pip-version-check download --no-deps --dest "${work}" "$@"
}

# PyFlink consists of Flink's scripts and configuration in one package, and its jars in another one.
build_flink() { # VERSION
  mkdir "${work}"/{result,classes}
  fetch_from_pypi --python-version 3.11 --only-binary :all: "apache-flink==$1"
  fetch_from_pypi --no-binary :all: "apache-flink-libraries==$1"
  python3 -m zipfile -e "${work}"/apache_flink-*.whl "${work}/wheel"
  tar -xzf "${work}"/apache_flink_libraries-*.tar.gz -C "${work}"
  # Both packages contain a directory `bin`.
  cp -rl "${work}"/wheel/pyflink/{bin,conf} "${work}"/apache_flink_libraries-*/deps/* "${work}/result"
  chmod +x "${work}"/result/bin/*
  javac -cp "${work}/result/lib/*" -d "${work}/classes" "${JAVA_SOURCES}/CountingJob.java"
  jar --create --file "${work}/result/counting-job.jar" --main-class CountingJob -C "${work}/classes" .
}

need_flink() { # VERSION [VARIABLE]
  need_debian_java
  need_apt /usr/sbin/sshd=openssh-server ip=iproute2 curl=curl jq=jq numactl=numactl \
    /usr/sbin/nft=nftables "${KERBEROS[@]}"
  download "flink-$1" build_flink "$1"
  export "${2:-MASTERD_FLINK_HOME}=${EXTRA}/flink-$1"
}

need_kafka() {
  need_debian_java
  download kafka fetch_jars kafka_pom.xml .
  export MASTERD_KAFKA_JARS="${EXTRA}/kafka"
}

fetch_spark() {
  local package="pyspark-${SPARK_VERSION}"
  fetch_from_pypi "pyspark==${SPARK_VERSION}"
  tar -xzf "${work}/${package}.tar.gz" -C "${work}" "${package}"/deps/{bin,jars}
  mv -- "${work}/${package}/deps" "${work}/result"
}

need_spark() {
  need_debian_java
  download spark fetch_spark
  export MASTERD_SPARK_HOME="${EXTRA}/spark"
}

# As root, Patroni runs as the user nobody, who must be able to read it.
need_patroni() {
  need_apt /usr/share/doc/postgresql=postgresql
  virtual_environment patroni "patroni[zookeeper,psycopg2-binary]==${PATRONI_VERSION}"
  local postgres=(/usr/lib/postgresql/*/bin)
  export MASTERD_PATRONI="${EXTRA}/patroni/bin/patroni" MASTERD_POSTGRES_BIN="${postgres[-1]}"
}

need_hadoop() {
  need_debian_java
  need_apt openssl=openssl "${KERBEROS[@]}"
  tools/zookeeper.sh ensure
  [[ -n "${MASTERD_HADOOP_JARS:-}" ]] || download hdfs fetch_jars hdfs_cluster_pom.xml .
  export MASTERD_HADOOP_JARS="${MASTERD_HADOOP_JARS:-${EXTRA}/hdfs}"
}

build_minio() {
  need_apt go=golang-go
  GOBIN="${work}/bin" GOPATH="${work}/path" GOCACHE="${work}/cache" GOFLAGS=-modcacherw \
    go install -v "github.com/minio/minio@${MINIO_VERSION}"
  mv -- "${work}/bin/minio" "${work}/result"
}

need_minio() {
  download s3/minio build_minio
  export MASTERD_TEST_S3_PROGRAM="${EXTRA}/s3/minio"
}

need_moto() {
  virtual_environment s3/moto "moto[server,s3]==${MOTO_VERSION}"
  export MASTERD_TEST_S3_PROGRAM="${EXTRA}/s3/moto/bin/moto_server"
}

need_zookeeper_releases() {
  local version
  need_apt "${KERBEROS[@]}"
  tools/zookeeper.sh ensure
  for version in "${ZOOKEEPER_VERSIONS[@]}"; do
    download "zookeeper/${version%.*}" fetch_jars zookeeper_pom.xml lib "-Dzookeeper.version=${version}"
  done
}

need_next_zookeeper() {
  local name="zookeeper/${NEXT_ZOOKEEPER_VERSION}"
  need_apt java=default-jre-headless ssh=openssh-client /usr/sbin/sshd=openssh-server ip=iproute2
  download "${name}" fetch_jars zookeeper_pom.xml lib "-Dzookeeper.version=${NEXT_ZOOKEEPER_VERSION}" -Poptional
  export ZOOKEEPER_HOME="${EXTRA}/${name}"
}

build_native_client() {
  local prefix
  need_apt node=nodejs npm=npm python3=python3 make=make g++=g++
  mkdir "${work}/result"
  # The headers must be those of the Node that runs, which may not be Debian's. If it has none, npm downloads them.
  prefix="$(node --print 'path.resolve(process.execPath, "../..")')"
  [[ ! -e "${prefix}/include/node/node.h" ]] || export npm_config_nodedir="${prefix}"
  npm install --no-audit --no-fund --loglevel=error --prefix "${work}/result" "zookeeper@${NATIVE_VERSION}"
}

# The embedded server is compared with the version whose behavior it has.
need_native_client() {
  download native-client build_native_client
  ZOOKEEPER_HOME="$(tools/zookeeper.sh host)"
  export ZOOKEEPER_HOME MASTERD_TEST_NATIVE_CLIENT="${EXTRA}/native-client"
}

need_kazoo() { virtual_environment kazoo "kazoo[test]==${KAZOO_VERSION}" pytest-timeout; }

# go-zk's parser of the `srvr` output only supports the date format up to ZooKeeper 3.6. This patches it for 3.8.
fetch_go_zk() {
  local module
  module="$(cd / && go mod download -json "github.com/go-zookeeper/zk@${GO_ZK_VERSION}" |
    sed -n 's/^\t"Dir": "\(.*\)",$/\1/p')"
  cp -r --no-preserve=mode -- "${module}" "${work}/result"
  # shellcheck disable=SC2016 # the shell must not expand anything here
  sed -i -e 's/^\(\t\tzrVer *= `\).*`$/\1^Zookeeper version: (.+), built on (\\S+ \\S+ \\S+)`/' \
    -e 's/"01\/02\/2006 15:04 MST"/"2006-01-02 15:04 MST"/' "${work}/result/flw.go"
}

need_go_zk() {
  need_apt go=golang-go
  download go-zk fetch_go_zk
}

#!/usr/bin/env bash
# Tests the embedded ZooKeeper server with other clients: the native Node client, and the public test suites of Kazoo
# and go-zk. With MASTERD_BIN, the suites use the server of that binary instead of the sources. For comparison,
# `interop_extra_zookeeper.sh apache` runs the suites on Apache ZooKeeper, where the tests that are excluded below fail,
# too.
#
# Downloads are stored in .cache/interop-extra: the npm package zookeeper (needs Node 20, python3, make and g++;
# compiles in one minute), Kazoo with the dependencies of its tests (needs Python 3.9 with venv, and PyPI; 60 MB) and
# go-zk (needs Go 1.20 and its module proxy). Takes four minutes on two cores.
set -euo pipefail
# The embedded server is compared with the version whose behavior it has.
export ZOOKEEPER_HOME="${ZOOKEEPER_HOME:-/usr/share/zookeeper}"

tools="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/..")"
readonly tools
cd -- "${tools}/.."
# shellcheck source=tools/test/stages.sh
source "${tools}/test/stages.sh"

readonly NATIVE_VERSION=7.2.0 KAZOO_VERSION=2.11.0 GO_ZK_VERSION=v1.0.4 APACHE_VERSION=3.8.0
readonly CACHE="${PWD}/.cache/interop-extra"
# Excluded tests: Kazoo's with several servers, TLS, SASL and reconfiguration; go-zk's with three servers.
readonly KAZOO_WITHOUT="test_update_host_list or TestReconfig or TestSSLClient or TestReadOnlyMode or test_sasl"
readonly GO_ZK_WITHOUT='BasicCluster|ClientClusterFailover|NoQuorum|RecurringReAuthHang|HostProviderReconnect|Reconfig'

needed_native() {
  local directory="${CACHE}/native-client"
  [[ ! -e "${directory}/node_modules/zookeeper/build/Release/zookeeper.node" ]] || return 0
  "${tools}/apt.sh" node=nodejs npm=npm python3=python3 make=make g++=g++ || return
  mkdir -p "${directory}"
  # Debian's package contains the headers of Node. Other installations download them.
  [[ ! -e /usr/include/node/node.h ]] || export npm_config_nodedir=/usr
  npm install --no-audit --no-fund --loglevel=error --prefix "${directory}" "zookeeper@${NATIVE_VERSION}"
}

# A virtual environment cannot be moved, so the file `complete` shows that the installation has finished.
needed_kazoo() {
  local directory="${CACHE}/kazoo"
  [[ ! -e "${directory}/complete" ]] || return 0
  "${tools}/apt.sh" python3=python3-venv || return
  rm -rf -- "${directory}"
  python3 -m venv "${directory}" || return
  "${directory}/bin/pip" --disable-pip-version-check install \
    "kazoo[test]==${KAZOO_VERSION}" pytest-timeout || return
  touch "${directory}/complete"
}

# go-zk's parser of the `srvr` output only supports the date format up to ZooKeeper 3.6. This patches it for 3.8.
needed_go_zk() {
  local directory="${CACHE}/go-zk" module
  [[ ! -e "${directory}" ]] || return 0
  "${tools}/apt.sh" go=golang-go || return
  module="$(cd / && go mod download -json "github.com/go-zookeeper/zk@${GO_ZK_VERSION}" |
    sed -n 's/^\t"Dir": "\(.*\)",$/\1/p')"
  [[ -d "${module}" ]] || return
  rm -rf -- "${directory}.unfinished"
  mkdir -p "${CACHE}"
  cp -r --no-preserve=mode -- "${module}" "${directory}.unfinished"
  # shellcheck disable=SC2016 # the shell must not expand anything here
  sed -i -e 's/^\(\t\tzrVer *= `\).*`$/\1^Zookeeper version: (.+), built on (\\S+ \\S+ \\S+)`/' \
    -e 's/"01\/02\/2006 15:04 MST"/"2006-01-02 15:04 MST"/' "${directory}.unfinished/flw.go"
  mv -- "${directory}.unfinished" "${directory}"
}

kazoo_suite() {
  PYTHONPATH="${PWD}/tests/interop_extra" PYTHONDONTWRITEBYTECODE=1 ZOOKEEPER_VERSION="${APACHE_VERSION}" CI=true \
    "${CACHE}/kazoo/bin/python" -m pytest -p kazoo_server -p no:cacheprovider --verbose --no-header --tb=short \
    --disable-warnings --show-capture=no --timeout 60 -k "not (${KAZOO_WITHOUT})" --pyargs kazoo.tests
}

go_zk_suite() {
  cd -- "${CACHE}/go-zk"
  GOFLAGS=-mod=mod ZK_VERSION="${APACHE_VERSION}" go test -v -count=1 -timeout 30m -run '^TestIntegration_' \
    -skip "${GO_ZK_WITHOUT}" .
}

main() {
  case "${1:-}" in
    --needed-native | --needed-kazoo | --needed-go-zk | --kazoo-suite | --go-zk-suite)
      local function_name="${1#--}"
      "${function_name//-/_}"
      ;;
    apache) suites_on "Apache ZooKeeper" "$("${tools}/zookeeper.sh" host)/bin" ;;
    *)
      stage "native client" "${tools}/test/interop_extra_zookeeper.sh" --needed-native
      stage "tests of the native client" env MASTERD_TEST_NATIVE_CLIENT="${CACHE}/native-client" \
        "${tools}/deno.sh" test --no-check --allow-all tests/interop_extra/native_client_test.ts
      suites_on "the embedded server" "${PWD}/tests/interop_extra"
      ;;
  esac
}

suites_on() {
  local script="${tools}/test/interop_extra_zookeeper.sh"
  export ZOOKEEPER_BIN_PATH="$2"
  stage "Kazoo" "${script}" --needed-kazoo
  stage "Kazoo's tests on $1" "${script}" --kazoo-suite
  stage "go-zk" "${script}" --needed-go-zk
  stage "go-zk's tests on $1" "${script}" --go-zk-suite
  summary
}

main "$@"

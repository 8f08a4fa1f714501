#!/usr/bin/env bash
# Prints the directory with the jars of third_party/zookeeper and their SHA256SUMS. At the first use, Maven downloads
# them. Without Maven, this fails, or with --optional prints only a warning. Any other failure is always an error.
set -euo pipefail

root="$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/../..")"
readonly root pinned="${root}/third_party/zookeeper" cache="${root}/.tools/zookeeper"
readonly INSTALL="apt-get install maven, or dnf install maven"
export LC_ALL=C

fail() { echo "tools/build/zookeeper_jars.sh: $1" >&2 && exit 1; }

# Also rejects jars that are not pinned.
verify() { (cd -- "$1" && sha256sum -- *.jar) | diff -- "${pinned}/SHA256SUMS" - >&2; }

download() {
  work="$(mktemp -d "${cache}.XXXXXX")"
  trap 'rm -rf -- "${work}"' EXIT
  echo "Downloading Apache ZooKeeper with Maven" >&2
  timeout --foreground 900 mvn --batch-mode --quiet --file "${pinned}/pom.xml" dependency:copy \
    "-DoutputDirectory=${work}" >&2 || fail "Maven could not download the jars of ZooKeeper"
  verify "${work}" || fail "the downloaded jars (>) do not match third_party/zookeeper/SHA256SUMS (<)"
  cp -- "${pinned}/SHA256SUMS" "${work}"
  chmod -R u=rwX,go=rX "${work}"
  rm -rf -- "${cache}"
  mv -- "${work}" "${cache}"
}

main() {
  local lock
  mkdir -p "${cache%/*}"
  exec {lock}<"${pinned}"
  flock -w 900 "${lock}"
  if cmp -s "${pinned}/SHA256SUMS" "${cache}/SHA256SUMS"; then
    verify "${cache}" || fail "the jars in ${cache} are damaged: delete that directory"
  elif command -v mvn >/dev/null; then
    download
  elif [[ "${1:-}" == --optional ]]; then
    echo "Warning: Maven is missing, so this build contains no Apache ZooKeeper, and uses that of each host." >&2
    echo "To include it, run ${INSTALL}, and build again." >&2
    return
  else
    fail "Maven is needed to include Apache ZooKeeper: run ${INSTALL}"
  fi
  echo "${cache}"
}

main "$@"

#!/usr/bin/env bash
# Creates dist/masterd-VERSION-linux-x86_64.tar.gz, which contains everything that a host needs, and its checksum.
# Creates the same for arm64 if a base of the binary is available. The tarball is reproducible: its content has the time
# of the commit, or SOURCE_DATE_EPOCH, and does not depend on owner and umask.
set -euo pipefail

tools="$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")"
readonly tools
cd -- "${tools}/.."
export LC_ALL=C
# gzip and tar would read options from these variables.
unset GZIP TAR_OPTIONS

# The sources of the binary, and the files that are packed with it.
readonly SOURCES=(main.ts src types deno.json deno.lock tools/{build,build_facts,bundle,deno,denort,denort_npm,permissions,runtime,runtime_flags}.sh)
readonly SHIPPED=(bin conf docs examples README.md CHANGELOG.md LICENSE)
work=

# Builds the binary if it is missing, older than its sources, or from another commit.
ensure_binary() { # BINARY MACHINE
  is_current "$1" || tools/build.sh "$2"
}

is_current() { # BINARY
  [[ -x "$1" && -z "$(find "${SOURCES[@]}" -newer "$1" -print -quit)" ]] &&
    grep -qaF -- "$(tools/build_facts.sh)" "$1"
}

# Copies only files known to git, so that no private file of a clone is published.
copy_files() { # BINARY DIRECTORY
  mkdir -p "$2"
  git ls-files -z "${SHIPPED[@]}" | xargs -0 cp --parents --target-directory="$2"
  # A tarball that is unpacked over an installation must not replace its configuration.
  mv -- "$2/conf" "$2/conf.example"
  cp -- "$1" "$2/masterd"
  printf '%s\n' "${version}" >"$2/VERSION"
  (cd -- "$2" && find . -type f -printf '%P\0' | sort -z | xargs -0 sha256sum) >"${work}/sums"
  mv -- "${work}/sums" "$2/SHA256SUMS"
}

pack() { # BINARY MACHINE
  local top="masterd-${version}" archive
  archive="${top}-linux-${2/aarch64/arm64}.tar.gz"
  rm -rf -- "${work:?}/${top}"
  copy_files "$1" "${work}/${top}"
  tar --directory="${work}" --create --format=ustar --sort=name --mtime="@${epoch}" --owner=0 \
    --group=0 --numeric-owner --mode=u=rwX,go=rX "${top}" | gzip --no-name >"${work}/${archive}"
  (cd -- "${work}" && sha256sum "${archive}") >"dist/${archive}.sha256"
  mv -- "${work}/${archive}" "dist/${archive}"
  printf 'dist/%s: %d MB\n' "${archive}" $(($(stat -c %s "dist/${archive}") / 1000000))
}

pack_other_architecture() { # MACHINE
  if ensure_binary "dist/masterd-$1" "$1"; then
    pack "dist/masterd-$1" "$1"
  else
    echo "No tarball for ${1/aarch64/arm64}: its binary could not be built" >&2
  fi
}

main() {
  local machine version epoch
  "${tools}/apt.sh" git=git
  mkdir -p dist
  rm -f dist/masterd-*.tar.gz dist/masterd-*.tar.gz.sha256
  work="$(mktemp -d dist/pack.XXXXXX)"
  trap 'rm -rf -- "${work}"' EXIT
  machine="$(uname -m)"
  ensure_binary dist/masterd "${machine}"
  version="$(dist/masterd --version)"
  version="${version%%$'\n'*}"
  version="${version#masterd }"
  epoch="${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}"
  [[ -z "$(git status --porcelain -- "${SOURCES[@]}" "${SHIPPED[@]}")" ]] ||
    echo "Warning: the tarball contains uncommitted changes and is not reproducible" >&2
  pack dist/masterd "${machine}"
  pack_other_architecture "$([[ "${machine}" == x86_64 ]] && echo aarch64 || echo x86_64)"
}

main "$@"

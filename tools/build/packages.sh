#!/usr/bin/env bash
# Builds the npm package, and a .deb and an .rpm for each architecture. They are reproducible. The release number is the
# time of the commit, or SOURCE_DATE_EPOCH, so that a later commit is an upgrade.
#
# Usage: packages.sh [DIRECTORY [x86_64|aarch64]]    by default, dist and both architectures
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
# shellcheck source=tools/build/package/files.sh
source tools/build/package/files.sh
tools/build/zookeeper_jars.sh >/dev/null
tools/apt.sh git=git dpkg-deb=dpkg rpmbuild=rpm

SOURCE_DATE_EPOCH="$(build_time)"
export SOURCE_DATE_EPOCH
version="$(project_version)"
release="$(date --utc --date="@${SOURCE_DATE_EPOCH}" +%Y%m%d%H%M%S)"
work="$(mktemp -d)"
readonly version release work output="${1:-dist}" templates=tools/build/package
trap 'rm -rf -- "${work}"' EXIT

fill_template() { # NAME
  local text part
  text="$(<"${templates}/$1")"
  for part in after_install before_removal after_purge; do text="${text/@${part}@/"$(<"${templates}/${part}")"}"; done
  text="${text/@MAINTAINER@/"${MAINTAINER:-$(git log -1 --format='%an <%ae>')}"}"
  text="${text/@DATE@/$(date --utc --rfc-email --date="@${SOURCE_DATE_EPOCH}")}"
  text="${text/@VERSION@/${version}}"
  printf '%s\n' "${text/@RELEASE@/${release}}"
}

write_file() { mkdir -p "${1%/*}" && cat >"$1"; }

build_npm() {
  tools/build/package/npm.sh
  mkdir "${work}/package"
  # npm would ask the user to approve the script, which only a clone needs.
  grep -v '^  "scripts": {.*},$' package.json >"${work}/package/package.json"
  cp -r --parents README.md LICENSE dist/npm "${work}/package"
  write_archive "${work}" package >"${output}/masterd-${version}.tgz"
}

# The files that the .deb and the .rpm of all architectures have in common.
create_tree() { # ROOT
  local lib="$1/usr/lib/masterd" doc="$1/usr/share/doc/masterd" unit
  mkdir -p "${lib}" "${doc%/*}" "$1"/{etc/masterd,usr/bin}
  cp -r dist/npm "${doc}"
  mv "${doc}"/{masterd,bin,conf.example,PACKAGE} "${lib}"
  echo system >"${lib}/PACKAGE"
  ln -s ../lib/masterd/masterd "$1/usr/bin/masterd"
  cp "${lib}"/conf.example/{flink-conf.yaml,masters,workers,zoo.cfg} "$1/etc/masterd"
  write_file "$1/etc/needrestart/conf.d/masterd.conf" <"${templates}/needrestart.conf"
  for unit in "${lib}"/conf.example/systemd/*.service; do
    sed -E -e '/^# If masterd is not installed/d; /^ReadWritePaths=-\/opt/d; s#/opt/masterd/README#/usr/share/doc/masterd/README#' \
      -e 's#/opt/masterd/(masterd|bin)#/usr/lib/masterd/\1#; s#/opt/masterd#/var/lib/masterd#; s# conf/# /etc/masterd/#' \
      "${unit}" | write_file "$1/usr/lib/systemd/system/${unit##*/}"
    rm "${unit}"
  done
  gzip -9n <docs/masterd.1 | write_file "$1/usr/share/man/man1/masterd.1.gz"
  tools/masterd.sh completion bash | write_file "$1/usr/share/bash-completion/completions/masterd"
  tools/masterd.sh completion fish | write_file "$1/usr/share/fish/vendor_completions.d/masterd.fish"
  tools/masterd.sh completion zsh | write_file "$1/usr/share/zsh/site-functions/_masterd"
}

build_rpm() { # ROOT MACHINE
  install -D -m 644 -t "$1/usr/share/licenses/masterd" LICENSE third_party/NOTICES
  fill_template masterd.spec >"${work}/masterd.spec"
  HOME="${work}" rpmbuild -bb --quiet --nodeps --target "$2-linux" --define "_topdir ${work}/rpm" --define "tree $1" \
    "${work}/masterd.spec" >/dev/null
  mv "${work}/rpm/RPMS/$2"/*.rpm "${output}"
}

build_deb() { # ROOT MACHINE
  local doc="$1/usr/share/doc/masterd" architecture=amd64 script size
  [[ "$2" == x86_64 ]] || architecture=arm64
  mkdir "$1"/{lib,DEBIAN}
  mv "$1/usr/lib/systemd" "$1/lib"
  mv "$1"/usr/share/zsh/{site-functions,vendor-completions}
  rm "${doc}"/{LICENSE,CHANGELOG.md}
  gzip -9n <CHANGELOG.md >"${doc}/changelog.gz"
  fill_template debian/changelog | gzip -9n >"${doc}/changelog.Debian.gz"
  fill_template debian/copyright >"${doc}/copyright"
  fill_template debian/lintian-overrides | write_file "$1/usr/share/lintian/overrides/masterd"
  # The result of `du` would depend on the file system.
  size="$(find "$1" -type f -printf '%s\n' | awk '{ sum += $1 } END { print int(sum / 1024) }')"
  fill_template debian/control | sed "2a Architecture: ${architecture}\nInstalled-Size: ${size}" >"$1/DEBIAN/control"
  for script in postinst prerm postrm; do fill_template "debian/${script}" >"$1/DEBIAN/${script}"; done
  chmod 755 "$1"/DEBIAN/{postinst,prerm,postrm}
  find "$1/etc" -type f -printf '/etc/%P\n' | sort >"$1/DEBIAN/conffiles"
  (cd -- "$1" && find lib usr -type f -print0 | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
  dpkg-deb --root-owner-group -Zgzip -z6 --build "$1" "${output}/masterd_${version}-${release}_${architecture}.deb" >/dev/null
}

main() {
  local machine format deno file root="${work}/root"
  [[ -z "$(git status --porcelain --untracked-files=no)" ]] ||
    echo "Warning: the packages contain uncommitted changes and are not reproducible" >&2
  mkdir -p "${output}"
  rm -f "${output}"/masterd[-_]*.{tgz,deb,rpm}
  build_npm
  create_tree "${work}/tree"
  for machine in ${2:-x86_64 aarch64}; do
    deno="$(tools/runtime.sh "${machine}")"
    for format in rpm deb; do
      cp -r "${work}/tree" "${root}"
      cp "${deno}" "${root}/usr/lib/masterd/bin/lib/runtime/masterd"
      chmod -R u=rwX,go=rX "${root}"
      "build_${format}" "${root}" "${machine}"
      rm -r "${root}"
    done
  done
  for file in "${output}"/masterd[-_]*.{tgz,deb,rpm}; do print_size "${file}"; done
  cp dist/npm/third_party/sbom.cdx.json "${output}/masterd-${version}.cdx.json"
  tools/build/checksums.sh "${output}"
}

main "$@"

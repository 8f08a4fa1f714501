# shellcheck shell=bash
# What tarballs and packages have in common. Sourced in the directory of the project.

export LC_ALL=C
# gzip and tar would read options from these variables.
unset GZIP TAR_OPTIONS
umask 022

readonly SHIPPED=(bin conf docs examples README.md CHANGELOG.md SECURITY.md LICENSE third_party/NOTICES)

# Copies only files known to git, so that no private file of a clone is published.
copy_shipped_files() { # DIRECTORY
  mkdir -p "$1/third_party"
  git ls-files -z "${SHIPPED[@]}" | xargs -0 cp --parents --target-directory="$1"
  # A tarball that is unpacked over an installation must not replace its configuration.
  mv -- "$1/conf" "$1/conf.example"
  tools/deno.sh run --quiet --allow-read tools/build/sbom.ts "$(tools/runtime.sh --version)" "$1" >"$1/third_party/sbom.cdx.json"
}

project_version() { sed -n 's/^  "version": "\(.*\)",$/\1/p' deno.json; }

build_time() { echo "${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}"; }

# Prints a reproducible .tar.gz, which does not depend on file times, owner and umask.
write_archive() { # DIRECTORY NAME
  tar --directory="$1" --create --format=ustar --sort=name --mtime="@$(build_time)" --owner=0 --group=0 \
    --numeric-owner --mode=u=rwX,go=rX "$2" | gzip --no-name
}

print_size() { printf '%s: %d MB\n' "$1" $(($(stat -c %s "$1") / 1000000)); }

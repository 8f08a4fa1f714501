#!/usr/bin/env bash
# Writes SHA256SUMS for the tarballs, packages and SBOMs in a directory. If SIGNING_KEY is the file of an SSH key, also
# writes its signature, SHA256SUMS.sig.
set -euo pipefail
shopt -s nullglob
export LC_ALL=C

main() { # DIRECTORY
  rm -f "$1/SHA256SUMS.sig"
  (cd -- "$1" && sha256sum -- masterd[-_]*.{cdx.json,deb,rpm,tar.gz,tgz} >SHA256SUMS)
  [[ -z "${SIGNING_KEY:-}" ]] || ssh-keygen -q -Y sign -n masterd -f "${SIGNING_KEY}" "$1/SHA256SUMS"
}

main "$@"

#!/bin/bash
# Unpacks an archive, and then renames its files into a directory. Files that exist only there stay.
set -euo pipefail
mkdir -p "$1"
staging=$(mktemp -d "$1/.new.XXXXXX")
trap 'rm -rf "$staging"' EXIT
cd "$staging"
tar -xzpf -
sync --file-system .
find . -mindepth 1 -print0 | sort -z | while IFS= read -r -d '' path; do
  # It has moved with its directory, or its files follow.
  [[ -e $path || -L $path ]] || continue
  [[ -L $path || ! -d $path || ! -d $1/$path ]] || continue
  # The daemons must still be able to read their secrets.
  model=$1/$path
  [[ -e $model || $path != ./fence/* ]] || model=$1/fence
  [[ $EUID != 0 || ! -O $path || ! -e $model ]] || chown -h "$(stat -c %u "$model")" "$path"
  mv -T "$path" "$1/$path"
done

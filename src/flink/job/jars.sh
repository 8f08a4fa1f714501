#!/usr/bin/env bash
# The jars of an application on one host: `jars.sh FLINK_HOME VERB ARGUMENT...`. Copies are named after their checksum.
# Each verb can be interrupted and repeated.
set -euo pipefail
shopt -s nullglob
readonly COPIES=masterd-jars
temporary=""
trap 'rm -f -- "${temporary}"' EXIT

fail() {
  echo "[ERROR] $1" >&2
  exit 1
}

sum_of() { sha256sum <"$1" | cut -c 1-16; }
has_sum() { [[ -f $1 && $(sum_of "$1") == "$2" ]]; }

# Flink's own jars are left out, so that a rolling restart can install a patch release.
list() { # FURTHER_JAR...
  local path sum dist=(lib/flink-dist*.jar)
  local version="${dist[0]#lib/flink-dist*-}"
  while IFS= read -r path; do
    [[ ${path} != lib/flink-*-"${version}" && ${path} != lib/log4j-* ]] || continue
    sum="$(sum_of "${path}")"
    echo "jar ${sum} ${path}"
  done < <(find -L lib usrlib "$@" -type f -name '*.jar' 2>/dev/null)
}

# Writes the input. A JVM keeps reading the file that it has opened, so that is replaced and not overwritten.
write() { # SUM PATH MODEL
  temporary="$(mktemp -- "$2.XXXXXX")"
  cat >"${temporary}"
  has_sum "${temporary}" "$1" || fail "the copy for $2 is incomplete or has changed"
  chmod --reference "$3" -- "${temporary}" 2>/dev/null || chmod 644 -- "${temporary}"
  chown --reference "$3" -- "${temporary}" 2>/dev/null || true
  sync -- "${temporary}"
  mv -f -- "${temporary}" "$2"
}

receive() { # SUM PATH
  mkdir -p "${COPIES}"
  write "$1" "${COPIES}/$1.jar" "$2"
}

keep() { # SUM PATH
  ! has_sum "${COPIES}/$1.jar" "$1" || return 0
  has_sum "$2" "$1" || fail "$2 was replaced, and there is no ${COPIES}/$1.jar: put the previous jar there"
  # shellcheck disable=SC2094 # It writes only the copy.
  receive "$1" "$2" <"$2"
}

stage() { # SUM PATH
  keep "$@"
  [[ -w $(dirname -- "$2") ]] || fail "no permission to replace $2"
}

# A ZIP file ends with a record that has this signature, and a comment of at most 64 KiB. Hosts may have no unzip.
check() { # SUM PATH
  LC_ALL=C grep -qaF $'PK\005\006' < <(tail -c 65557 -- "${COPIES}/$1.jar") ||
    fail "the new $2 is not a jar, or is incomplete"
}

# The names in a ZIP file are not compressed, and follow the high byte of a small length.
search() { # PATTERN (SUM PATH)...
  local index pattern="$1" files=()
  for ((index = 2; index < $#; index += 2)); do
    if [[ -f ${COPIES}/${!index}.jar ]]; then files+=("${COPIES}/${!index}.jar"); else files+=("${@:index+1:1}"); fi
  done
  if LC_ALL=C grep -qsaz -- "^${pattern}" "${files[@]}" lib/flink-dist*.jar opt/flink-*.jar; then echo found; fi
}

put() { # SUM PATH
  local copy="${COPIES}/$1.jar"
  # shellcheck disable=SC2094 # It only reads the copy.
  has_sum "$2" "$1" || write "$1" "$2" "${copy}" <"${copy}"
}

remove() { # SUM PATH
  if has_sum "$2" "$1" && has_sum "${COPIES}/$1.jar" "$1"; then rm -- "$2"; fi
}

# Deletes the copies of all other jars.
prune() { # (SUM PATH)...
  local copy
  for copy in "${COPIES}"/*.jar*; do
    [[ " $* " == *" $(basename -- "${copy}" .jar) "* ]] || rm -f -- "${copy}"
  done
}

cd -- "$1"
verb="$2"
shift 2
case "${verb}" in
  list | prune | search) "${verb}" "$@" ;;
  *) while (($# > 0)); do
    "${verb}" "$1" "$2"
    shift 2
  done ;;
esac

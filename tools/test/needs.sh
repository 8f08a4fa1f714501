#!/usr/bin/env bash
# Prepares what a row of tests/parts.txt needs, and runs its command: `needs.sh NEEDS COMMAND`, called by run.sh.
# MASTERD_BIN is an existing binary, and PACKAGES a directory with an existing tarball and .deb.
# DEBIAN=12 or 13 selects the system of hosts and guests.
set -euo pipefail
shopt -s extglob
# shellcheck source=tools/test/downloads.sh
source tools/test/downloads.sh
readonly QUICK="${PWD}/.cache/quick-starts"

deno_test() { tools/deno.sh test --no-check --allow-all --parallel "$@"; }

# Runs all rounds and variants of the test files that have more than CI runs.
full_tests() { # PATH...
  local files
  mapfile -t files < <(grep -rlE --include='*_test.ts' '/(full_run|recipe_faults|row)\.ts' "$@" | sort)
  MASTERD_TEST_FULL=1 deno_test "${files[@]}"
}

# It has no network then, so its needs must install everything.
isolated() { unshare --net --mount "$@"; }

# Parts that run beside each other may need the same build.
once() { # NAME COMMAND...
  local marker="${PARTS_BUILT:?}.$1" lock
  exec {lock}>>"${marker}"
  flock "${lock}"
  [[ -s "${marker}" ]] || { "${@:2}" {lock}>&-; echo built >&"${lock}"; }
  exec {lock}>&-
}

need_root() { ((EUID == 0)) || { echo "This part needs root" >&2 && exit 1; }; }
need_apt() { tools/apt.sh "$@"; }
# The build warns if it lacks the jars.
need_maven() { need_apt mvn=maven || true; }
need_compiler() { need_apt gcc=gcc /usr/include/stdio.h=libc6-dev; }
need_controllers() { need_apt ipmi_sim=openipmi; }
need_qemu() { need_apt qemu-system-x86_64=qemu-system-x86; }
need_host_tools() { need_apt bindfs=bindfs /usr/sbin/keepalived=keepalived /usr/sbin/nft=nftables; }

need_seed() {
  export SEED="${SEED:-$((SRANDOM % 1000000000))}"
  echo "SEED=${SEED}"
}

need_binary() {
  need_maven
  [[ -n "${MASTERD_BIN:-}" ]] || once binary make build
  export MASTERD_BIN="${MASTERD_BIN:-${PWD}/dist/masterd}"
}

need_test_binary() {
  [[ -n "${MASTERD_TEST_BINARY:-}" ]] || need_binary
  export MASTERD_TEST_BINARY="${MASTERD_TEST_BINARY:-${MASTERD_BIN}}"
}

need_tarball() {
  need_maven
  once tarball tools/build/dist.sh "${HOSTTYPE}"
}

need_packages() {
  [[ -z "${PACKAGES:-}" ]] || return 0
  need_tarball
  once packages tools/build/packages.sh dist "${HOSTTYPE}"
  export PACKAGES=dist
}

need_previous() {
  [[ -n "${PREVIOUS:-}" ]] || PREVIOUS="$(tests/support/earlier_release.sh)"
  export PREVIOUS
}

need_deno() {
  local name
  # The caller may operate a real cluster from this shell.
  for name in $(compgen -e); do
    case "${name}" in
      MASTERD_TEST_* | MASTERD_DENO) ;;
      MASTERD_* | FLINK_* | HADOOP_* | AWS_* | KRB5* | ZOO_* | HIGH_AVAILABILITY | MAX_LOG_FILE_NUMBER | \
        NOTIFY_SOCKET | WATCHDOG_* | INVOCATION_ID | JOURNAL_STREAM | FORCE_COLOR | COLUMNS | LANGUAGE | LC_* | \
        TMOUT | CDPATH | BASH_ENV | POSIXLY_CORRECT | MAKEFLAGS) unset "${name}" ;;
    esac
  done
  # Downloads still need the caller's proxy.
  if [[ -n "${http_proxy:-}${HTTP_PROXY:-}${https_proxy:-}${HTTPS_PROXY:-}" ]]; then
    export no_proxy="localhost,127.0.0.1,::1,${no_proxy:-${NO_PROXY:-}}"
    export NO_PROXY="${no_proxy}"
  fi
  export LANG=C.UTF-8
  umask 022
  # Daemons keep a nice value other than 0. Otherwise those of root would raise their priority, and starve the tests.
  (($(nice) != 0)) || renice -n 1 -p $$ >/dev/null
  # More jobs than cores, because tests wait more than they compute.
  export DENO_JOBS="${DENO_JOBS:-$(($(nproc) + 3))}"
}

# Bundles of masterd and the embedded server halve the start time of the hundreds of daemons that the tests start.
build_bundles() {
  rm -rf "${QUICK}"
  tools/deno.sh bundle --quiet --platform deno --code-splitting --outdir "${QUICK}" main.ts
  # At each start, Deno would read all parts whose names it finds in import().
  sed -i -E 's/\bimport\(("\.\/[^"]+")\)/import(String(\1))/g' "${QUICK}"/*.js
  tools/deno.sh bundle --quiet --platform deno --output "${QUICK}/server.js" tests/support/embedded_server_program.ts
}

need_bundles() {
  once bundles build_bundles
  # Saves each guard the search for Deno.
  MASTERD_DENO="$(tools/deno.sh --path)"
  export MASTERD_DENO MASTERD_MAIN="${QUICK}/main.js" MASTERD_TEST_SERVER_BUNDLE="${QUICK}/server.js"
}

# It does the same for Apache ZooKeeper, if an earlier part has created it. Old versions of Java cannot.
need_class_archive() { [[ ! -e "${QUICK}/zookeeper.jsa" ]] || export MASTERD_TEST_CLASS_ARCHIVE="${QUICK}/zookeeper.jsa"; }

# Every program that the tests with servers start, and that a minimal Debian lacks.
need_servers() {
  local zookeeper
  need_deno
  mapfile -t zookeeper < <(tools/zookeeper.sh packages)
  need_apt "${zookeeper[@]}" \
    --for "checks of units and the man page" systemd-analyze=systemd groff=groff-base \
    --for "scripts and example programs" git=git curl=curl jq=jq node=nodejs perl=perl-base ps=procps \
    setsid=util-linux script=bsdutils \
    --for "clusters on simulated hosts" ssh=openssh-client /usr/sbin/sshd=openssh-server ip=iproute2 \
    --for "tests with failing disks and wrong clocks" strace=strace /usr/sbin/mkfs.ext4=e2fsprogs mount=mount \
    "/usr/lib/${HOSTTYPE}-linux-gnu/faketime/libfaketime.so.1=libfaketime" \
    --for "tests of TLS and Kerberos" openssl=openssl "${KERBEROS[@]}" \
    --for "tests of metrics and alerts" prometheus=prometheus promtool=prometheus \
    --for "tests of the recipes" /usr/sbin/haproxy=haproxy /usr/sbin/nginx=nginx redis-server=redis-server \
    /usr/share/doc/postgresql=postgresql \
    --for "tests of fence devices" /usr/sbin/fence_ipmilan=fence-agents \
    --for "tests of the web page" chromium-headless-shell=chromium-headless-shell \
    --for "tests of shell completion" zsh=zsh fish=fish --for "tests of login shells" tcsh=tcsh
  tools/zookeeper.sh locate >/dev/null
  need_bundles
  once archive tools/deno.sh run --no-check --allow-all tests/support/class_archive.ts "${QUICK}/zookeeper.jsa"
  need_class_archive
}

need_old_deno() {
  [[ "${HOSTTYPE}" == x86_64 ]] || { echo "Deno 2.6 is only tested on x86_64" && exit 0; }
  MASTERD_DENO="$(tools/runtime.sh x86_64 2.6.8)"
}

# All other tests use the shipped server.
need_other_clients() {
  need_maven
  need_apt javac=default-jdk-headless python3=python3 /usr/lib/python3/dist-packages/kazoo=python3-kazoo \
    /usr/share/java/curator-recipes.jar=libcurator-recipes-java /usr/share/zookeeper/bin/zkCli.sh=zookeeper
  ZOOKEEPER_HOME="$(tools/zookeeper.sh host)"
  export ZOOKEEPER_HOME DENO_JOBS="${DENO_JOBS:-$(($(nproc) + 1))}"
}

# For the real programs. MASTERD_TEST_ROUNDS repeats their measurements.
need_programs() {
  need_binary
  tools/zookeeper.sh ensure
  export MASTERD_TEST_ROUNDS="${MASTERD_TEST_ROUNDS:-1}" MASTERD_TEST_HOSTS=1
}

# The image of hosts with systemd, and a layer for each package.
need_hosts() { # [PACKAGE...]
  need_root
  need_apt curl=curl openssl=openssl ip=iproute2 ssh=openssh-client /sbin/mkfs.ext4=e2fsprogs
  tests/systemd/image.sh "$@"
}

need_postgresql() {
  # shellcheck source=tests/support/debian.sh
  need_hosts "postgresql-$(source tests/support/debian.sh && echo "${POSTGRESQL}")"
}

need_nginx_packages() { tests/systemd/image.sh --download nginx nginx nginx-common; }

need_random_faults() {
  need_binary
  [[ -n "${PACKAGES:-}" ]] || need_tarball
  export PACKAGES="${PACKAGES:-dist}"
  need_host_tools
  need_controllers
  need_compiler
  need_hosts e2fsprogs fence-agents
}

# Whether CASES selects one of these files of unit_cases/cases, or a case in it.
has_cases_of() { # FILE...
  local file name
  for file; do
    for name in ${CASES:-${file}}; do
      if [[ "${name}" == "${file}" ]] || grep -q "^case_${name}()" "tests/systemd/unit_cases/cases/${file}.sh"; then return; fi
    done
  done
  return 1
}

need_unit_cases() {
  local layers=(e2fsprogs)
  if has_cases_of databases; then layers+=(mariadb-server redis-server); fi
  if has_cases_of ocf ocf_files ocf_stops; then layers+=(resource-agents psmisc); fi
  if has_cases_of fencing fenced_services secure_upgrade || [[ -n "${FENCED:-}" ]]; then layers+=(fence-agents) && need_controllers; fi
  need_hosts "${layers[@]}"
  export UNIT_CASE_LAYERS="${layers[*]}"
  if has_cases_of ocf_stops; then need_apt python3=python3; fi
  if has_cases_of file_systems; then
    need_apt /sbin/mkfs.xfs=xfsprogs /sbin/mkfs.btrfs=btrfs-progs
    [[ ! -c /dev/mapper/control ]] || need_apt /sbin/lvm=lvm2
  fi
  if has_cases_of secure_upgrade; then need_previous; fi
  if has_cases_of ocf; then need_packages; fi
}

# Their kernel is always from the packages of this machine.
need_guests() {
  need_root
  need_apt curl=curl ip=iproute2 ssh=openssh-client mmdebstrap=mmdebstrap mkfs.ext4=e2fsprogs pgrep=procps \
    psql=postgresql-client jq=jq
  tests/vm/image.sh
}

main() { # NEEDS COMMAND
  local all need words variable
  IFS=, read -ra all <<<"${1#-}"
  for need in "${all[@]}"; do
    IFS=: read -ra words <<<"${need}"
    variable="${need%%=*}"
    if [[ "${variable}" != [A-Z]*([A-Z_]) ]]; then "need_${words[0]}" "${words[@]:1}"; continue; fi
    [[ -n "${!variable:-}" ]] || export "${words[*]}"
  done
  eval "$2"
}

main "$@"

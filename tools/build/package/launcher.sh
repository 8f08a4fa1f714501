#!/bin/bash -p
# Starts masterd on the Deno of its package. With -p, Bash ignores BASH_ENV, SHELLOPTS and exported functions. All
# variables have a prefix, because an assignment would change an exported variable of the same name.

masterd_root="$(command -p readlink -f -- "$0")" || exit
masterd_root="${masterd_root%/*}"
# Deno under another name, which is the name of the process.
masterd_runtime="${masterd_root}/bin/lib/runtime/masterd"

# npm installs Deno as a dependency.
if [[ ! -e ${masterd_runtime} && ${masterd_root} == */dist/npm ]]; then
  masterd_cpu=x64 masterd_parent="${masterd_root}"
  [[ ${HOSTTYPE} != aarch64 ]] || masterd_cpu=arm64
  while [[ ! -e ${masterd_runtime} && -n ${masterd_parent} ]]; do
    masterd_parent="${masterd_parent%/*}"
    masterd_runtime="${masterd_parent}/node_modules/@deno/linux-${masterd_cpu}-glibc/deno"
    # Directories above the project, such as /tmp, can belong to other users.
    [[ ${masterd_parent}/ == */node_modules/* || ${masterd_parent} == "${masterd_root%/*}" ]] || break
  done
fi
if [[ ! -x ${masterd_runtime} ]]; then
  echo "masterd: cannot run ${masterd_runtime}: install masterd again (with npm, without --omit=optional)" >&2
  exit 1
fi

# These would configure Deno, and HOME leads it to an .npmrc. loader.mjs passes them on to commands.
for masterd_name in "${!DENO_@}" "${!NODE_@}" "${!OTEL_@}" COMPLETE SSLKEYLOGFILE HOME; do
  [[ -v ${masterd_name} ]] || continue
  export "MASTERD_HIDDEN_${masterd_name}=${!masterd_name}"
  unset "${masterd_name}"
done
# Deno cannot create a cache in /dev/null, and works without one.
export DENO_DIR=/dev/null HOME="${masterd_root}/bin/lib/runtime"
export DENO_NO_UPDATE_CHECK=1 DENO_NO_PACKAGE_JSON=1 DENO_DISABLE_NODE_SHIM=1

# Only a process that waits for a failover gains from compiling all code at its start.
masterd_flags=(@FLAGS@)
[[ $1 == @(jobmanager|taskmanager|guard|run|zookeeper|forward) || "$1 $2" == "release --wait" ]] ||
  masterd_flags=("${masterd_flags[@]/,--no-lazy/}")
# These processes have little to compile: of V8's three compilers, only Maglev repays its time and memory.
[[ $1 != @(jobmanager|taskmanager|guard|release) ]] ||
  masterd_flags=("${masterd_flags[@]/--v8-flags=/--v8-flags=--no-turbofan,--no-sparkplug,}")
# By default, V8 lets 8 MB of garbage accumulate, which is a third of a master's heap.
[[ $1 != jobmanager ]] ||
  masterd_flags=("${masterd_flags[@]/--heap-growing-percent=30/--optimize-for-size,--heap-growing-percent=15}")

# On SIGUSR1, `deno run` opens a debugger to all local users, so loader.mjs takes that signal away from Deno. But
# `masterd run` must receive it to forward it. `deno bench` evaluates a module without that handler, for 80 MB more.
masterd_title="$0 ${1//[^a-z-]/}" masterd_mode=(run --no-code-cache)
# Deno's arguments come first in `ps`, so the title has what tells the daemons of a host apart.
masterd_port=' --webui-port[ =]([0-9,-]+)'
[[ $1 != jobmanager || ! $* =~ ${masterd_port} ]] || masterd_title+=" ${BASH_REMATCH[1]}"
if [[ $1 == run ]]; then
  masterd_mode=(bench)
  set -- -- "$@"
fi
exec -a "${masterd_title}" "${masterd_runtime}" "${masterd_mode[@]}" --quiet --no-check --no-config --no-lock --no-npm \
  --no-remote --no-prompt --unstable-net "${masterd_flags[@]}" "${masterd_root}/bin/lib/runtime/loader.mjs" "$@"

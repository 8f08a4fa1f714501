#!/usr/bin/env bash
# Runs first_run.sh and `make stop` in a copy of the project with free ports, so that it works beside `make run`.
set -euo pipefail

cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
MASTERD_DENO="$(tools/deno.sh --path)"
export MASTERD_DENO DENO_DIR="${DENO_DIR:-${PWD}/.cache/deno}"
copy="$(mktemp -d)"
readonly copy
trap 'make -C "${copy}" stop >/dev/null 2>&1 || true; rm -rf -- "${copy}"' EXIT
trap 'exit 143' INT TERM

ports="$(tools/deno.sh eval 'import { freePorts } from "./tests/support/ports.ts"; console.log(freePorts(5).join(" "))')"
read -r zookeeper first second demo program <<<"${ports}"
cp -r --parents Makefile deno.{json,lock} main.ts bin conf src third_party tools tests/example tests/support/probes.sh "${copy}"
cd -- "${copy}"
sed -i -E "s/\b2181\b/${zookeeper}/; s/\b8081\b/${first}/; s/\b8082\b/${second}/; s/\b8090\b/${demo}/
  s/\b8091\b/${program}/" conf/{flink-conf.yaml,masters,zoo.cfg} tools/demo/demo.sh
echo "masterd.zookeeper.server: embedded" >>conf/flink-conf.yaml
tests/example/first_run.sh
make stop

# shellcheck shell=bash
# The client of drbd.sh, and what the cases expect of the cluster. Sourced after pair.sh.
# shellcheck disable=SC2154

# Unlike `!`, this ends the script.
not() { ! "$@"; }

refused() { # PATTERN COMMAND...
  not "${@:2}" &>"${work}/refusal.log"
  [[ "$(<"${work}/refusal.log")" =~ $1 ]]
}

sql() {
  setpriv --pdeathsig KILL psql --no-psqlrc -qAt -v ON_ERROR_STOP=1 "$@" -d 'host=10.78.0.9 user=shop password=secret
    sslmode=disable connect_timeout=30 tcp_user_timeout=15000 keepalives_idle=5 keepalives_interval=5'
}

# psql prints an ID only after its commit. Random IDs cannot be written again after a loss, unlike those of a sequence.
start_client() {
  sql -c 'CREATE TABLE writes (id uuid DEFAULT gen_random_uuid())'
  touch "${work}"/{acknowledged,given-up}
  while sleep 2; do
    sql <<<'INSERT INTO writes DEFAULT VALUES RETURNING id \watch 1' || true
  done >>"${work}/acknowledged" 2>"${work}/client.log" &
  daemons+=($!)
}

acknowledged() { grep -Ex '.{36}' "${work}/acknowledged" || true; }
write_count() { acknowledged | wc -l; }
has_written() { sleep 1 && (($(write_count) >= $1)); }
expect_service() { await has_written $(($(write_count) + 10)); }

find_lost_writes() {
  acknowledged | sort >"${work}/expected"
  await sql -c 'SELECT id FROM writes' -o "${work}/present"
  sort "${work}"/{present,given-up} | comm -23 "${work}/expected" - >"${work}/lost"
}

give_up_lost_writes() { # REASON
  find_lost_writes
  [[ -s "${work}/lost" ]]
  echo "$1: $(wc -l <"${work}/lost") acknowledged writes are lost, as expected"
  cat "${work}/lost" >>"${work}/given-up"
}

masterd() { MASTERD_HOME="${work}/operator" "${BINARY}" "$@" --config-dir "${work}/operator/conf"; }
is_healthy() { sleep 2 && masterd status &>"${work}/status.log"; }

status_has() { # FILTER OF JQ
  sleep 2
  masterd status --json >"${work}/status.json" 2>"${work}/status.log" || true
  jq -e "$1" "${work}/status.json" >/dev/null
}

reports() { status_has "any(.findings[]; .name == \"$1\" and .severity == \"$2\")"; } # CODE SEVERITY
is_primary() { sleep 1 && [[ "$(grep -E "^$1 (primary|secondary|off)" "${work}/roles.log" | tail -n 1)" == *primary ]]; }
had_split_brain() { [[ "$(grep -E 'split-brain|resolved' "${work}/roles.log" | tail -n 1)" == *split-brain ]]; }

had_two_primaries() {
  awk '$2 != "split-brain" { is[$1] = $2 == "primary" } is[1] && is[2] { had = 1 } END { exit !had }' "${work}/roles.log"
}

# The leader writes alone, and everybody is told so.
expect_degraded() {
  await reports drbd-degraded warning
  expect_service
  is_primary "${leader}"
  not is_healthy
  ask "${leader}" metrics | grep -E '^masterd_drbd_in_sync(\{.*\})? 0$' >/dev/null
  not masterd switchover --to "host${standby}:8081" &>>"${work}/switchover.log"
}

expect_no_takeover() {
  await status_has '.leader == null'
  await reports drbd-no-replica critical
  not wait_for 10 is_primary "${standby}"
}

expect_takeover() {
  await is_primary "${standby}"
  expect_service
}

# Each case ends with this.
expect_recovery() {
  connect 1
  connect 2
  repair_link
  expect_service
  await is_healthy
  await find_roles
  find_lost_writes
  [[ ! -s "${work}/lost" ]] || { echo "$(wc -l <"${work}/lost") acknowledged writes are lost" && false; }
  is_primary "${leader}"
  not had_two_primaries
  not had_split_brain
}

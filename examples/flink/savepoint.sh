#!/bin/sh
# Takes a savepoint of the running application, and prints its path. Run it in Flink's directory.
# Flink does not end a failed application while nobody has read the result, so this waits for it.
set -eu

# status exits with 1 if the cluster is not healthy.
status=$(masterd status --json) || [ -n "${status}" ]
url=$(printf '%s' "${status}" | jq -r 'select(.application and (.application.upgrade | not)) |
  "\(.leader.address)/jobs/\(.jobs[]? | select(.state == "RUNNING").id)/savepoints"')
[ -n "${url}" ] || { echo "No savepoint was taken, because the job does not run or is being upgraded." && exit 0; }

request() { curl --silent --show-error --fail --max-time 30 --retry 5 "$@"; }

# With this ID, a repeated request does not take a second savepoint.
id=$(tr -d - </proc/sys/kernel/random/uuid)
request --header 'Content-Type: application/json' --data "{\"triggerId\": \"${id}\"}" "${url}" >/dev/null
while :; do
  result=$(request "${url}/${id}")
  [ "$(printf '%s' "${result}" | jq -r .status.id)" = IN_PROGRESS ] || break
  sleep 1
done
printf '%s' "${result}" | jq -r '.operation | .location // error(."failure-cause"."stack-trace")'

#!/bin/sh
# Resumes the application if its job has failed for good, at most LIMIT times within MINUTES.
# Run it in Flink's directory. It keeps one file per attempt in STATE_DIRECTORY.
set -eu
: "${LIMIT:=3}" "${MINUTES:=60}" "${STATE_DIRECTORY:?}"

# status exits with 1 if the cluster is not healthy.
status=$(masterd status --json) || [ -n "${status}" ]
has_failed=$(printf '%s' "${status}" |
  jq '.application | .end.outcome == "failed" and (.upgrade or .mismatch or .end.isLost | not)')
[ "${has_failed}" = true ] || exit 0

find "${STATE_DIRECTORY}" -name 'attempt.*' -mmin "+${MINUTES}" -delete
if [ "$(find "${STATE_DIRECTORY}" -name 'attempt.*' | wc -l)" -ge "${LIMIT}" ]; then
  echo "The job was resumed ${LIMIT} times within ${MINUTES} minutes, and has failed again. Run masterd doctor." >&2
  exit 1
fi
mktemp "${STATE_DIRECTORY}/attempt.XXXXXX" >/dev/null
exec masterd job resume

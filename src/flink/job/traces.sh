#!/usr/bin/env bash
# Prints what a job has left in the logs of this host and in local storage: `traces.sh JOB_ID LOG_DIR DIRECTORY...`.
shopt -s nullglob
job="$1"

for log in "$2"/flink-supervised-*-standalonejob-*.log*; do
  grep -qF -- "${job}" "${log}" || continue
  # Flink logs savepoints as checkpoints, too.
  awk -v job="${job}" '
    function number() { match($0, /checkpoint [0-9]+/); return substr($0, RSTART + 11, RLENGTH - 11) }
    /^[0-9]/ { inFailure = 0 }
    # A job can have survived the failure of the main method in an earlier run.
    /Application failed unexpectedly/ && FILENAME ~ /log$/ && !trace { inFailure = 1 }
    /Job .* (switched from state [A-Z]+ to|reached terminal state) FAILED/ && !trace { inFailure = 1 }
    # Flink 2.3 ends a recovered job in this way if the main method has failed.
    inFailure && /Job recovery is not needed/ { inFailure = 0; trace = "" }
    inFailure && /^[A-Za-z]/ { trace = trace "trace " substr($0, 1, 500) "\n" }
    !index($0, job) { next }
    /INFO/ { isLogged = 1 }
    /Job [0-9a-f]+ reached terminal state FINISHED/ { print "finished" }
    /Reset the checkpoint ID of job/ { print "first", $NF + 0 }
    /Triggering checkpoint [0-9]+ .type=Savepoint/ { savepoints[number()] = 1 }
    /Completed checkpoint [0-9]+ for job/ { last[(number() in savepoints) ? "savepoint" : "checkpoint"] = number() }
    END {
      if (isLogged) print "logged"
      for (kind in last) print kind, last[kind]
      printf "%s", trace
    }' "${log}"
done

for directory in "${@:3}"; do
  for file in "${directory}"/{"${job}"/chk-,savepoint-"${job:0:6}"-}*/_metadata; do
    # The number of the checkpoint follows a magic number and a version.
    echo "stored $(od -A n -j 8 -N 8 -t u8 --endian big -- "${file}" | tr -d ' ') ${file%/*}"
  done
done

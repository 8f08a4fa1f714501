#!/usr/bin/env bash
# Prints what a job has left in the logs of this host and in local storage:
# `traces.sh JOB_ID START_ID LOG_DIR CHECKPOINTS SAVEPOINTS`.
# The last two are directories, and empty if they are not local.
shopt -s nullglob
job="$1"

for log in "$3"/flink-supervised-*-standalonejob-*.log*; do
  grep -qF -- "${job}" "${log}" || continue
  # Flink logs savepoints as checkpoints, too.
  awk -v job="${job}" -v start="$2" '
    function after(word) { return match($0, word " [0-9]+") ? substr($0, RSTART + length(word) + 1, RLENGTH - length(word) - 1) : 0 }
    # An operator can give several starts the same job ID.
    /result-store.storage-path.*masterd-results\// { isOtherStart = !index($0, start) }
    isOtherStart { next }
    /^[0-9]/ { inFailure = 0 }
    # A job can have survived the failure of the main method in an earlier run.
    /Application failed unexpectedly/ && FILENAME ~ /log$/ && !trace { inFailure = 1 }
    /Job .* (switched from state [A-Z]+ to|reached terminal state) FAILED/ && !trace { inFailure = 1 }
    # Flink 2.3 ends a recovered job in this way if the main method has failed.
    inFailure && /Job recovery is not needed/ { inFailure = 0; trace = "" }
    inFailure && /^[A-Za-z]/ { trace = trace "trace " substr($0, 1, 500) "\n" }
    /Successfully recovered [0-9]+ persisted job/ { isEmpty = after("recovered") == 0 }
    /Application failed unexpectedly/ && isEmpty { print "failed-without-job" }
    # `current` is the checkpoint from which this JobManager would restart the job.
    /Trying to retrieve checkpoint [0-9]+/ { current = after("checkpoint") }
    !index($0, job) { next }
    /Submitting job |Starting job [0-9a-f]+ from savepoint/ { current += 0; isEmpty = 0 }
    /Ignoring .* submission/ { isEmpty = 0 }
    /Reset the checkpoint ID of job/ { origin = $NF - 1 }
    /Restoring job [0-9a-f]+ from .*point [0-9]+ @/ {
      current = after("point")
      # Only the state from which the job was started has no time.
      if (after("@") == 0) origin = current
      else last["checkpoint"] = current " " after("@")
    }
    /Triggering checkpoint [0-9]+ / {
      kinds[after("checkpoint")] = /(Suspend|Terminate) Savepoint/ ? "stop" : /type=Savepoint/ ? "savepoint" : "checkpoint"
      times[after("checkpoint")] = after("@")
    }
    /Completed checkpoint [0-9]+ for job/ {
      number = after("checkpoint")
      kind = number in kinds ? kinds[number] : "checkpoint"
      last[kind] = number " " (number in times ? times[number] : 0)
      if (kind == "checkpoint") current = number
      delete kinds[number]
      delete times[number]
    }
    # Another leader can continue a suspended job.
    /Job .* (switched from state [A-Z]+ to|reached terminal state) SUSPENDED/ { current = "" }
    /Job .* (switched from state [A-Z]+ to|reached terminal state) (FAILED|CANCELED|FINISHED)/ { hasEnded = 1 }
    /Job [0-9a-f]+ reached terminal state FINISHED/ { print "finished" }
    END {
      if (hasEnded && current != "") print "final", current
      if (origin != "") print "origin", origin
      for (kind in last) print kind, last[kind]
      printf "%s", trace
    }' "${log}"
done

savepoint="savepoint-${job:0:6}-"
for file in ${4:+"$4"/chk-*/_metadata} ${4:+"${4%/*}/${savepoint}"*/_metadata} ${5:+"$5/${savepoint}"*/_metadata}; do
  # The number of the checkpoint follows a magic number and a version.
  echo "stored $(od -A n -j 8 -N 8 -t u8 --endian big -- "${file}" | tr -d ' ') $(stat -c %Y -- "${file}")000 ${file%/*}"
done

#!/bin/sh
# run SERVICE             runs as long as the service, and stops it gracefully on SIGTERM
# kill SERVICE [UNIT...]  ends the service immediately, then stops the other units; can be repeated
set -eu
verb=$1 service=$2
shift 2

# In a shutdown, an ordinary stop job waits for the stop of the master, which waits for this script.
stop() { systemctl stop --job-mode=ignore-dependencies "$@"; }

case ${verb} in
  run)
    trap 'stop "${service}"; exit' TERM
    systemctl start --wait "${service}" &
    wait $!
    ;;
  kill)
    # With a stop in progress, systemd does not restart the killed service.
    stop --no-block "${service}"
    systemctl kill --signal=KILL "${service}" 2>/dev/null || true
    for unit in "${service}" "$@"; do stop "${unit}"; done
    ;;
  *) echo "Usage: $0 run|kill SERVICE [UNIT...]" >&2 && exit 64 ;;
esac

#!/bin/sh
# DRBD's fence-peer handler. DRBD blocks I/O and promotions until it exits with 7. It asks the master through a file,
# which that renames when the record names this host alone, and removes to refuse. The master sets these variables.
# shellcheck disable=SC2154
request=$(mktemp "${directory}/request.XXXXXXXXXX") || exit 1
while [ -e "${request}" ] && kill -0 "${master}"; do sleep 0.1; done
rm -f "${request}"
rm "${request}.granted" 2>/dev/null && exit 7
exit 1

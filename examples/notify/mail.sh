#!/bin/sh
# Mails an event of masterd: mail.sh ADDRESS
# No variable contains a line break, and none is run, so text from events cannot add headers or commands.
set -eu
PATH=$PATH:/usr/sbin

{
  printf '%s\n' \
    "To: $1" \
    "Subject: [$MASTERD_SEVERITY] masterd $MASTERD_CLUSTER_ID: ${MASTERD_SERVICE:+service $MASTERD_SERVICE, }$MASTERD_EVENT${MASTERD_FINDING:+ $MASTERD_FINDING}" \
    "Message-ID: <$MASTERD_EVENT_ID@masterd>" \
    'MIME-Version: 1.0' 'Content-Type: text/plain; charset=utf-8' 'Content-Transfer-Encoding: base64' ''
  printf '%s\n\n' "$MASTERD_MESSAGE" "$MASTERD_ADVICE" "$MASTERD_EVENT_AT, reported by $MASTERD_REPORTED_BY" | base64
} | sendmail -i -- "$1"

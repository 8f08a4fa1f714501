#!/bin/sh
# Posts an event of masterd to Slack: webhook.sh FILE
# FILE contains the line `url = "https://…"`, which keeps a secret URL out of the process list.
set -eu

# jq quotes the text. Slack would take <…> for a link or a mention.
body=$(jq --compact-output '{text: ("[\(.severity)] \(.clusterId): \(.summary // .message)\n\(.advice // "")" | rtrimstr("\n") |
  gsub("&"; "&amp;") | gsub("<"; "&lt;") | gsub(">"; "&gt;")), mrkdwn: false}')
printf '%s' "$body" | curl --fail --silent --show-error --config "$1" \
  --header 'Content-Type: application/json' --data-binary @-

# shellcheck shell=bash disable=SC2034
# The system of the test hosts and virtual machines. DEBIAN selects it: 12 (default) or 13. Sourced.

case "${DEBIAN:-12}" in
  12) DEBIAN_SUITE=bookworm POSTGRESQL=15 ;;
  13) DEBIAN_SUITE=trixie POSTGRESQL=17 ;;
  *) echo "DEBIAN must be 12 or 13, not ${DEBIAN}" >&2 && exit 64 ;;
esac

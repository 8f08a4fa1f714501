#!/bin/bash
# Replaces $copy with the masterd of the installation, and notes its path in $record for deployments from this host.
# shellcheck disable=SC2154 # Earlier commands of the session set the variables.
{ echo "$copy" >"$home/$record"; } 2>/dev/null || true
if [[ -L $copy && ! -d $home/bin/lib/runtime || ! -r $copy || $(sha256sum <"$copy") != "$(sha256sum <"$home/masterd")" ]]; then
  place=(install -D -m 755) as=(env)
  # A launcher works only in its own directory.
  [[ ! -d $home/bin/lib/runtime ]] || place=(ln -sfT)
  { mkdir -p "${copy%/*}" 2>/dev/null && [[ -w ${copy%/*} ]]; } || as=(sudo -n)
  if said=$({ "${as[@]}" "${place[@]}" "$home/masterd" "$copy.$$" && sync -f "$copy.$$" &&
    "${as[@]}" mv -fT "$copy.$$" "$copy"; } 2>&1); then
    printf 'Updated %s.' "$copy"
  else
    [[ ! -e $copy.$$ ]] || "${as[@]}" rm -f "$copy.$$" || true
    printf '[WARN] Cannot update %s (%s). No daemon needs it. Run as root: %s %q %q' \
      "$copy" "${said//$'\n'/ }" "${place[*]}" "$home/masterd" "$copy"
  fi
fi

#!/bin/sh
# Prints what `systemctl show` lacks, in blocks of properties: one for the host, and one for each listed or protected
# unit. It changes nothing.
# Arguments: CONF_DIR DROP_IN OWNER_PREFIX UNIT...
conf=$1 drop_in=$2 prefix=$3
shift 3
echo
echo "Host=yes"
[ -d /run/systemd/system ] || exit 0
for file in /sys/fs/cgroup/init.scope/cgroup.kill /sys/fs/cgroup/unified/init.scope/cgroup.kill; do
  [ ! -e "${file}" ] || echo "CanKill=yes"
done
if [ "$(id -u)" = 0 ] || error=$(sudo -n -k true 2>&1); then
  echo "HasRoot=yes"
else
  printf 'SudoError=%s\n' "$(printf %s "${error}" | tr '\n' ' ')"
fi

# The property Options has those of the kernel while the unit is mounted.
has_noauto() { systemctl cat -- "$1" 2>/dev/null | grep -q '^Options=.*\bnoauto\b'; }
as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi; }
path_of() { systemd-escape --unescape --path -- "${1%.mount}"; }

# Whether a source leads to the backing device $2, or could: that has the same file system as the resource.
can_bypass() {
  [ "$(readlink -f -- "$1")" != "$(readlink -f -- "$2")" ] || return 0
  case $1 in
  /dev/disk/by-uuid/*) tag=UUID ;;
  /dev/disk/by-label/*) tag=LABEL ;;
  *) return 1 ;;
  esac
  [ "$(as_root blkid -p -u filesystem -o value -s "${tag}" -- "$2")" = "$(printf %b "${1##*/}")" ]
}

# A resource is unfenced unless it has a quorum, or fencing with a handler other than masterd's.
drbd_facts() (
  PATH=${PATH}:/usr/sbin:/sbin
  command -v drbdadm >/dev/null && names=$(drbdadm sh-resources) || exit 0
  source=$(systemctl cat -- "$1" | sed -n 's/^What=//p' | tail -n 1 | sed -E 's,^(UUID|LABEL)="?([^"]*)"?$,/dev/disk/by-\L\1\E/\2,')
  [ -n "${source}" ] || exit 0
  devices=$(printf '%s\n' "${source}" && readlink -f -- "${source}" && lsblk -nslpo NAME -- "${source}")
  [ ! -b "${source}" ] || echo "HasDevice=yes"
  for name in ${names}; do
    if can_bypass "${source}" "$(drbdadm sh-ll-dev "${name}")"; then echo "BypassesDrbd=${name}"; fi
    { drbdadm sh-dev "${name}" && drbdadm sh-minor "${name}" | sed 's,^,/dev/drbd,'; } | grep -qxF "${devices}" ||
      case ${source}/ in "/dev/drbd/by-res/${name}/"*) ;; *) continue ;; esac
    echo "Drbd=${name}"
    case $(drbdadm --dry-run up "${name}" && drbdadm --dry-run fence-peer "${name}") in
    *--quorum=majority* | *--quorum=all* | *--quorum=[2-9]*) ;;
    */run/masterd-drbd/*) echo "UnfencedDrbd=${name}" ;;
    *--fencing=resource*"sh -c "*) ;;
    *) echo "UnfencedDrbd=${name}" ;;
    esac
  done
)

# The units that start with a mount, or with its device, as for an encrypted one.
pulled_in() {
  systemctl show --value -p Requires,Wants,BindsTo -- "$1" | tr ' ' '\n' | sed 's/"//g; s/\\\\/\\/g' |
    while TMOUT=0 read -r other; do
      case ${other} in
      *.device) systemctl show --value -p Requires,Wants -- "${other}" ;;
      *) printf '%s\n' "${other}" ;;
      esac
    done
}

names_and_paths() {
  for unit; do
    printf '%s\n' "${unit}"
    case ${unit} in
    *.mount) path_of "${unit}" ;;
    *@*) printf '%s\n' "${unit%%@*}@%i" ;;
    esac
  done
}

# systemd knows nothing of a dependent unit that it has not loaded, such as one that cron starts.
# The operator's own templates are examined in any case, because they can depend on a listed unit through others.
{
  names_and_paths "$@" | grep -rlsF -f - /etc/systemd/system /run/systemd/system /run/systemd/generator* \
    /usr/local/lib/systemd/system /usr/lib/systemd/system /lib/systemd/system
  printf '%s\n' /etc/systemd/system/*@.service
} | sed 's,\.d/[^/]*$,,; s,.*/,Mentions=,'

findmnt --fstab --nocanonicalize --noheadings --raw -o SOURCE,TARGET,OPTIONS | grep -E '[ ,]r?bind(,|$)' |
  while TMOUT=0 read -r source target options; do
    printf 'FstabBinds=%s\n' "${source} ${target} ${options} $(systemd-escape --path --suffix=mount -- "$(printf %b "${target}")")"
  done

for file in /etc/systemd/system/*.d/"${drop_in}"; do
  [ -e "${file}" ] || continue
  unit=${file%.d/*} && unit=${unit##*/}
  owner=$(sed -n "s/^${prefix}//p" "${file}")
  printf '\nName=%s\nOwner=%s\n' "${unit}" "${owner}"
  # shellcheck disable=SC3013 # dash has -ef, too
  [ "${owner}" -ef "${conf}" ] || continue
  echo "IsOwn=yes"
  sed '/^#/d; s/^/DropIn=/' "${file}"
done

for unit; do
  printf '\nName=%s\n' "${unit}"
  case ${unit} in *.mount)
    if has_noauto "${unit}"; then echo "NoAuto=yes"; fi
    echo "Automount=$(systemctl show --value -p LoadState -- "${unit%.mount}.automount")"
    # The next boot applies an edit that systemd has not read yet.
    echo "FstabOptions=$(findmnt --fstab --nocanonicalize --noheadings --first-only -o OPTIONS --mountpoint "$(path_of "${unit}")")"
    pulled_in "${unit}" | sed 's/^/PulledIn=/'
    if [ -e /etc/drbd.conf ]; then drbd_facts "${unit}" 2>/dev/null; fi
    ;;
  esac
  grep -lsE '^[[:space:]]*Condition[A-Za-z]+[[:space:]]*=[[:space:]]*$' "/etc/systemd/system/${unit}.d"/*.conf \
    "/run/systemd/system/${unit}.d"/*.conf "/usr/lib/systemd/system/${unit}.d"/*.conf | sed 's/^/ResetsConditions=/'
done

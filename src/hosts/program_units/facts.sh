#!/bin/sh
# Prints blocks of properties: one for the host, and one for each listed or protected unit. It changes nothing.
# Arguments: CONF_DIR DROP_IN OWNER_PREFIX UNIT...
conf=$1 drop_in=$2 prefix=$3
shift 3
echo
echo "Host=yes"
[ -d /run/systemd/system ] || exit 0
for file in /sys/fs/cgroup/init.scope/cgroup.kill /sys/fs/cgroup/unified/init.scope/cgroup.kill; do
  [ ! -e "${file}" ] || echo "CanKill=yes"
done
if [ "$(id -u)" = 0 ] || sudo -n -k true 2>/dev/null; then echo "HasRoot=yes"; fi

owner_of() { sed -n "s/^${prefix}//p" "/etc/systemd/system/$1.d/${drop_in}" 2>/dev/null; }
# shellcheck disable=SC3013 # dash has -ef, too
is_own() { [ "$(owner_of "$1")" -ef "${conf}" ]; }
# The property Options has those of the kernel while the unit is mounted.
has_noauto() { systemctl cat -- "$1" 2>/dev/null | grep -q '^Options=.*\bnoauto\b'; }

for file in /etc/systemd/system/*.d/"${drop_in}"; do
  unit=${file%.d/*} && unit=${unit##*/}
  case " $* " in *" ${unit} "*) ;; *) if is_own "${unit}"; then set -- "$@" "${unit}"; fi ;; esac
done

for unit; do
  printf '\nName=%s\nOwner=%s\n' "${unit}" "$(owner_of "${unit}")"
  if is_own "${unit}"; then echo "IsOwn=yes"; fi
  systemctl show -p Id,LoadState,ActiveState,UnitFileState,Type,RemainAfterExit,ExecStart,PAMName,ConsistsOf \
    -p Wants,Requires,BindsTo,After,WantedBy,RequiredBy,TriggeredBy,LazyUnmount,What,Options -- "${unit}" || exit
  if has_noauto "${unit}"; then echo "NoAuto=yes"; fi
  case ${unit} in *.mount) echo "Automount=$(systemctl show --value -p LoadState -- "${unit%.mount}.automount")" ;; esac
  printf 'NoAutoMounts='
  systemctl list-dependencies --all --plain --full -- "${unit}" | grep -o '[^ ]*\.mount$' | sort -u |
    while TMOUT=0 read -r mount; do if has_noauto "${mount}"; then printf '%s ' "${mount}"; fi; done
  echo
done

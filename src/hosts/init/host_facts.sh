#!/bin/bash
# Prints the facts of a host. Changes nothing, and needs no masterd on the host.
# shellcheck disable=SC2154 # readHostFacts() prepends the variables and require_program.sh.
fact() { echo "$mark $*"; }
existing() { local path=$1; until [[ -e $path ]]; do path=$(dirname -- "$path"); done; echo "$path"; }
is_remote() { # PATH
  local type
  type=$(df --output=fstype -- "$(existing "$1")" 2>/dev/null | tail -n 1)
  [[ $type =~ ^(nfs|cifs|smb|ceph|afs|lustre|gpfs|beegfs|fuse) && ! $type =~ fuseblk|overlay ]]
}
refuse() { exit 1; }
# Container nodes came with ZooKeeper 3.5. The names of classes in a jar are not compressed.
is_old() { [[ ${1##*/} = *-3.[0-4].* ]] || { grep -qs QuorumPeerMain "$1" && ! grep -qs ContainerManager "$1"; }; }
check_sandbox() { # VARIABLE FILE
  local hidden='^/(home|root|run/user|tmp|var/tmp)/'
  if [[ $2 =~ $hidden || $(readlink -f -- "$2") =~ $hidden ]]; then
    fact hidden "$1"
  elif [[ $(setpriv --reuid masterd --regid masterd --init-groups bash -pc "[[ -r \$0 ]] || echo no" "$2" 2>/dev/null </dev/null) ]]; then
    fact hidden "$1"
  fi
}
echo
fact time "$(date +%s)"
fact identity "$(</proc/sys/kernel/random/boot_id) $(readlink /proc/self/ns/net) $(uname -n)"
fact uid "$EUID"
fact user "$(id -un 2>/dev/null)"
fact architecture "$(uname -m)"
fact libc "$(getconf GNU_LIBC_VERSION 2>/dev/null)"
fact free "$(stat -f -c '%a %S' -- "$(existing "$home")")"
fact addresses "$(hostname -I 2>/dev/null)"
for name in "${names[@]}"; do
  # shellcheck disable=SC2046 # One word for each address.
  fact name "$name" $(timeout 15 getent ahosts "$name" | cut -d ' ' -f 1 | sort -u) &
  lookups+=($!)
done
wait "${lookups[@]}"
grep -hs ' 0A ' /proc/net/tcp /proc/net/tcp6 | while TMOUT=0 read -r _ address _; do fact port "${address#*:}"; done
for directory in "${directories[@]}"; do
  parent=$(existing "$directory")
  [[ -d $parent && -w $parent ]] || fact unwritable "$directory"
done
parent=$(realpath -m -- "$home")
while parent=${parent%/*} && [[ $parent ]]; do
  [[ ! -e $parent || $(stat -c %A -- "$parent") == *[xt] ]] || fact private-parent "$parent"
done
for directory in "${data_dirs[@]}"; do ! is_remote "$directory" || fact remote-data "$directory"; done
if ((EUID != 0)) && is_remote ~/.config/systemd/user && ! sudo -n -k true 2>/dev/null; then
  fact remote-units ~/.config/systemd/user
fi
for program in "${programs[@]}"; do (require_program "$program") || fact missing "$program"; done
for file in "${files[@]}"; do [[ -e $file ]] || fact missing-file "$file"; done
# Bash reads only the first of these.
for profile in ~/.bash_profile ~/.bash_login ~/.profile; do [[ ! -r $profile ]] || break; done
fact profile "$profile"
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
(require_program "$java") || java=java
[[ -z ${ZOOKEEPER_HOME:-} ]] || fact zookeeper-home yes
(require_program "$java") && fact java yes && check_sandbox JAVA_HOME "$(command -v "$java")"
jars=("${debian_library%.jar}"{-[0-9]*,}.jar)
[[ ${ZOOKEEPER_HOME:-$debian_home} = "$debian_home" || $ZOOKEEPER_HOME = "$debian_home/" ]] ||
  jars=("$ZOOKEEPER_HOME"/lib/{,../}zookeeper{-[0-9]*,}.jar)
for jar in "${jars[@]}"; do [[ ! -e $jar ]] || break; done
if [[ -e $jar ]]; then
  if is_old "$jar"; then fact apache old; else fact apache installed; fi
  fact jar "$jar"
  check_sandbox ZOOKEEPER_HOME "$jar"
elif [[ -n ${ZOOKEEPER_HOME:-} ]]; then
  fact apache invalid home
fi
if [[ -c ${watchdog[0]:-} ]]; then
  fact watchdog exists yes
  [[ -w ${watchdog[0]} ]] && fact watchdog writable yes
  for name in identity state nowayout min_timeout max_timeout; do
    fact watchdog "$name" "$(cat "${watchdog[1]}/$name" 2>/dev/null)"
  done
  if [[ -d ${watchdog[2]} ]]; then
    fact watchdog ipmiNowayout "$(<"${watchdog[2]}/nowayout")"
    fact watchdog ipmiAction "$(<"${watchdog[2]}/action")"
  fi
fi
if [[ ${fence[0]:-} ]]; then
  (PATH+=:${fence[1]} && require_program "${fence[0]}") || fact missing-agent "${fence[0]}"
fi
fact virtualization "$(systemd-detect-virt 2>/dev/null)"
[[ -d /run/systemd/system ]] && fact systemd yes
[[ -e $home/bin/config.sh ]] && fact installed yes
for data in "$home"/state/zookeeper-*; do [[ -d $data ]] && fact server "${data##*-}"; done
true

#!/bin/bash
# Prints the facts of a host. Changes nothing, and needs no masterd on the host.
# shellcheck disable=SC2154 # readHostFacts() prepends the variables, require_program.sh and name_facts.sh.
existing() { local path=$1; until [[ -e $path ]]; do path=$(dirname -- "$path"); done; echo "$path"; }
is_remote() { # PATH
  local type
  type=$(df --output=fstype -- "$(existing "$1")" 2>/dev/null | tail -n 1)
  [[ $type =~ ^(nfs|cifs|smb|ceph|afs|lustre|gpfs|beegfs|fuse) && ! $type =~ fuseblk|overlay ]]
}
may_be_root() {
  local error
  ((EUID == 0)) || error=$(sudo -n -k true 2>&1) || ! fact sudo-error "${error//$'\n'/ }"
}
refuse() { exit 1; }
# Container nodes came with ZooKeeper 3.5. The names of classes in a jar are not compressed.
is_old() { [[ ${1##*/} = *-3.[0-4].* ]] || { grep -qs QuorumPeerMain "$1" && ! grep -qs ContainerManager "$1"; }; }
# A user who does not exist yet will have the rights of nobody.
as_server() { # COMMAND...
  local call=(setpriv --reuid 65534 --regid 65534 --clear-groups)
  ! id "$server_user" &>/dev/null || call=(setpriv --reuid "$server_user" --regid "$(id -g "$server_user")" --init-groups)
  ((EUID == 0)) || call=(sudo -n "${call[@]}")
  (cd / && timeout 30 "${call[@]}" env "$@") </dev/null &>/dev/null
}
is_hidden() { # FILE
  local hidden='^/(home|root|run/user|tmp|var/tmp)/'
  [[ $has_sandbox ]] && [[ $1 =~ $hidden || $(readlink -f -- "$1") =~ $hidden ]]
}
runs_java() { [[ $1 ]] && ! is_hidden "$1" && { [[ -z $is_tested ]] || as_server "$1" -version; }; } # FILE
fact time "$(date +%s)"
fact uid "$EUID"
fact user "$(id -un 2>/dev/null)"
fact architecture "$(uname -m)"
fact libc "$(getconf GNU_LIBC_VERSION 2>/dev/null)"
fact free "$(stat -f -c '%a %S' -- "$(existing "$home")")"
grep -hs ' 0A ' /proc/net/tcp /proc/net/tcp6 | while TMOUT=0 read -r _ address _; do fact port "${address#*:}"; done
for directory in "${directories[@]}"; do
  parent=$(existing "$directory")
  [[ ! -d $parent || ! -w $parent ]] || continue
  # The deployment creates it.
  if [[ -d $parent && ! -e $home && $directory/ == "$home"/* ]] && may_be_root; then continue; fi
  fact unwritable "$directory"
done
parent=$(realpath -m -- "$home")
while parent=${parent%/*} && [[ $parent ]]; do
  [[ ! -e $parent || $(stat -c %A -- "$parent") == *[xt] ]] || fact private-parent "$parent"
done
for directory in "${data_dirs[@]}"; do
  ! is_remote "$directory" || fact remote-data "$directory"
  [[ -d $directory ]] || continue
  [[ -r $directory && -z $(command ls -A "${no_data[@]/#/--ignore=}" -- "$directory") ]] || fact used-data "$directory"
done
if is_remote ~/.config/systemd/user && ! may_be_root; then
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
server_user=${server[1]:-} has_sandbox=${server[1]:-} is_tested=
[[ $server_user || -z ${server[0]:-} ]] || ((EUID != 0)) || server_user=$(stat -L -c %U -- "$home" 2>/dev/null)
if [[ $server_user && $server_user != @(root|UNKNOWN) && -d /run/systemd/system ]] && may_be_root; then
  as_server true && is_tested=yes
elif [[ $server_user != masterd ]]; then
  # The scripts and user units run the server as this user.
  has_sandbox=
fi
fact server-user "$server_user"
if (require_program "$java"); then
  fact java yes
  java=$(command -v "$java")
  runs_java "$java" || runs_java "$(command -v java)" || fact "$(is_hidden "$java" && echo hidden || echo denied)" JAVA_HOME "$java"
fi
jars=("${debian_library%.jar}"{-[0-9]*,}.jar)
[[ ${ZOOKEEPER_HOME:-$debian_home} = "$debian_home" || $ZOOKEEPER_HOME = "$debian_home/" ]] ||
  jars=("$ZOOKEEPER_HOME"/lib/{,../}zookeeper{-[0-9]*,}.jar)
for jar in "${jars[@]}"; do [[ ! -e $jar ]] || break; done
if [[ -e $jar ]]; then
  if is_old "$jar"; then fact apache old; else fact apache installed; fi
  fact jar "$jar"
  if is_hidden "$jar"; then
    fact hidden ZOOKEEPER_HOME "$jar"
  elif [[ $is_tested ]] && ! as_server head -c 1 "$jar"; then
    fact denied ZOOKEEPER_HOME "$jar"
  fi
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
for data in "${data_dirs[@]}" "$home"/state/zookeeper-*; do
  [[ -d $data && ($data =~ /zookeeper-[0-9]+$ || $data != "$home"/state/zookeeper-* ) ]] || continue
  names=("$data"/masterd-zookeeper/*)
  [[ ! -e ${names[0]} ]] || { fact stored embedded "$data" && continue; }
  for name in "$data"/version-2/{log.*,snapshot.[1-9a-f]*}; do
    [[ -r $data && ! -e $name ]] || { fact stored apache "$data" && break; }
  done
done
true

#!/bin/bash
# Creates the directory $staging until the shell exits. Prints "shared" if it exists.
# shellcheck disable=SC2154 # Earlier commands of the session set home and staging.
created=("$home/versions"); [[ -e $home ]] || created+=("$home")
owned=()
trap : TERM # ends only the running command, so that it cannot interrupt the cleanup
trap 'trap "" TERM; rm -rf -- "${owned[@]}"; rmdir -- "${created[@]}" 2>/dev/null || true' EXIT
# The user of a secure ZooKeeper must be able to enter them, whatever the umask.
[[ -e $home ]] || (umask 022 && mkdir -p -- "$home") 2>/dev/null ||
  sudo -n install -d -m 755 -o "$EUID" -g "$(id -g)" -- "$home" || mkdir -p -- "$home"
[[ -e $home/versions ]] || mkdir -m 755 -- "$home/versions" || [[ -d $home/versions ]]
cd -- "$home" || exit
if mkdir "$staging"; then owned=("$home/$staging"); else [[ -d $staging ]]; printf shared; fi

#!/bin/bash
# Connects to each target in the arguments `ID ADDRESS PORT QUESTION ...`, and prints the ID with the reply or the error.
# shellcheck disable=SC2016 # The variables of the inner shell.
attempt='exec 3<>"/dev/tcp/$0/$1" || exit; echo connected; [[ -z $2 ]] || { echo "$2" >&3 && head -c 40 <&3; }'
echo
while (($# > 0)); do
  id=$1 address=$2 port=$3 question=$4
  shift 4
  echo "masterd-port $id $(LC_ALL=C timeout 8 bash -pc "$attempt" "$address" "$port" "$question" 2>&1 | tr -c '[:print:]' ' ')" &
  attempts+=($!)
done
wait "${attempts[@]}"

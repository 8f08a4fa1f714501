#!/bin/bash
# Moves the data of a stopped server aside, so that its directory can serve another ID, and no later start votes with it.
# Arguments: the ID of the server, and the directories of zoo.cfg.
id=$1
shift
for parent; do
  for directory in "$parent" "$parent/$id"; do
    [[ -d $directory ]] || continue
    [[ -r $directory && -w $directory ]] || exit 1
    [[ $(cat "$directory/myid" 2>/dev/null) == "$id" ]] || continue
    if [[ -e $directory/version-2 ]]; then
      rm -rf -- "$directory/version-2.old" && mv -- "$directory/version-2" "$directory/version-2.old" || exit 1
    fi
    rm -f -- "$directory/myid" || exit 1
  done
done

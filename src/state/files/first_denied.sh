#!/bin/sh
# The shell asks the kernel, which also knows of read-only mounts, ACLs and capabilities.
# Prints the first argument that is an unwritable directory or an unreadable file.
for path; do
  if [ -d "$path" ]; then [ -w "$path" ]; else [ -r "$path" ] || [ ! -e "$path" ]; fi && continue
  printf %s "$path"
  break
done

#!/usr/bin/env bash
# Prints masterd's Deno permissions, one flag per line, for the binary and for tools/masterd.sh. Network, files and
# programs are not restricted further, because addresses, paths and commands come from the configuration. Each process
# revokes what it does not need: see src/cli/permissions.ts.
set -euo pipefail

main() {
  echo --allow-net
  echo --allow-read
  echo --allow-write
  # Hadoop's configuration files can refer to any variable.
  echo --allow-env
  # The configuration can contain any command, and Deno needs the full permission to send a signal to a process group.
  echo --allow-run
  # For the Kerberos library. Deno allows pointers only if this permission has no path.
  echo --allow-ffi
  echo --allow-sys=hostname,networkInterfaces,uid
}

main

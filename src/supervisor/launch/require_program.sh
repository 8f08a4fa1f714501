#!/bin/sh
# Shell functions that check the program of a command before it starts. `require_program PROGRAM` returns if this
# user may execute it; otherwise it calls `refuse` with a digit, which `programProblem()` explains.
refuse() {
  printf %s "$1"
  exit
}

may_run() { [ -f "$1" ] && [ -x "$1" ]; }

require_program() {
  case $1 in
    */*)
      if may_run "$1"; then return; fi
      if [ -e "$1" ]; then refuse 3; else refuse 2; fi
      ;;
  esac
  masterd_directories=${PATH-/bin:/usr/bin}:
  while [ -n "$masterd_directories" ]; do
    masterd_text=${masterd_directories%%:*}
    masterd_directories=${masterd_directories#*:}
    if may_run "${masterd_text:-.}/$1"; then return; fi
  done
  refuse 4
}

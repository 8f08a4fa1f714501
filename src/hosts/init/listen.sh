#!/bin/bash
# Listens on the ports in its arguments until its input ends, and prints those that it could open. Needs no masterd.
listen() { # PORT
  command -v perl || exec timeout 150 systemd-socket-activate --listen "$1" sleep 150
  # shellcheck disable=SC2016 # Perl's variables.
  exec timeout 150 perl -MIO::Socket::IP -e '
    %options = (LocalPort => shift, Listen => 1024, ReuseAddr => 1, V6Only => 0, GetAddrInfoFlags => 0);
    $socket ||= IO::Socket::IP->new(LocalHost => $_, %options) for "::", "0.0.0.0";
    sleep if $socket' "$1"
}
is_listening() { grep -qsE ":$(printf %04X "$1") [0:]+ 0A " /proc/net/tcp /proc/net/tcp6; }

# Each `timeout` leads a process group. That of the Rust coreutils does not pass the signal on.
trap 'kill -- "${listeners[@]/#/-}" "${listeners[@]}" 2>/dev/null; wait' EXIT
for port; do
  listen "$port" &>/dev/null &
  listeners+=($!)
  while kill -0 $! 2>/dev/null && ! is_listening "$port"; do sleep 0.05; done
  ! is_listening "$port" || open+=("$port")
done
printf '\nmasterd-listening %s\n' "${open[*]}"
read -r -t 150

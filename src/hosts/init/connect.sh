#!/bin/bash
# Connects to each target in the arguments `SECONDS ID ADDRESS PORT QUESTION ...`, and prints the ID with the reply or the error.
# shellcheck disable=SC2016 # The variables of the inner shell, and of Perl.
attempt='exec 3<>"/dev/tcp/$0/$1" || exit; echo connected; [[ -z $2 ]] || { echo "$2" >&3 && head -c 40 <&3; }'
# TCP_DEFER_ACCEPT holds the last packet of the handshake back, and the close is a reset. So the server accepts nothing,
# and logs nothing. IP_RECVERR shows whether a refusal is the ICMP message of a firewall. Like Java, it prefers IPv4.
# The start of Perl costs ten times as much as a fork. The first line of a target remains if the alarm ends its process.
knock='defined &Socket::getaddrinfo or exit 1;
  $SIG{ALRM} = "DEFAULT";
  $seconds = shift;
  while (($id, $address, $port) = splice @ARGV, 0, 3) {
    next if fork // 1;
    alarm $seconds;
    syswrite STDOUT, "masterd-port $id \n";
    ($error, @all) = Socket::getaddrinfo($address, $port, { socktype => SOCK_STREAM });
    ($to) = ((grep { $_->{family} == AF_INET } @all), @all) or exit;
    socket $s, $to->{family}, SOCK_STREAM, 0 or exit;
    setsockopt $s, 6, 9, 1;
    setsockopt $s, SOL_SOCKET, SO_LINGER, pack "ii", 1, 0;
    $to->{family} == AF_INET ? setsockopt $s, 0, 11, 1 : setsockopt $s, 41, 25, 1;
    $reply = connect($s, $to->{addr}) ? "connected" : "$!";
    $reply = "rejected" if $reply ne "connected" && defined recv $s, $packet, 1, 0x2040;
    close $s;
    syswrite STDOUT, "masterd-port $id $reply\n";
    exit;
  }
  1 while wait > 0'
ask() { # ID ADDRESS PORT QUESTION
  echo "masterd-port $1 $(LC_ALL=C timeout "$seconds" bash -pc "$attempt" "$2" "$3" "$4" 2>&1 | tr -c '[:print:]' ' ')" &
  attempts+=($!)
}
seconds=$1 knocks=() attempts=()
shift
echo
while (($# > 0)); do
  if [[ $4 ]]; then ask "${@:1:4}"; else knocks+=("${@:1:3}"); fi
  shift 4
done
if ((${#knocks[@]} > 0)) && ! LC_ALL=C perl -MSocket -e "$knock" -- "$seconds" "${knocks[@]}" 2>/dev/null; then
  for ((index = 0; index < ${#knocks[@]}; index += 3)); do ask "${knocks[@]:index:3}" ''; done
fi
((${#attempts[@]} == 0)) || wait "${attempts[@]}"

#!/bin/bash
# Connects to each target in the arguments `SECONDS ID ADDRESS PORT QUESTION ...`, and prints the ID with the reply or the error.
# shellcheck disable=SC2016 # The variables of the inner shell, and of Perl.
attempt='exec 3<>"/dev/tcp/$0/$1" || exit; echo connected; [[ -z $2 ]] || { echo "$2" >&3 && head -c 40 <&3; }'
# TCP_DEFER_ACCEPT holds the last packet of the handshake back, and the close is a reset. So the server accepts nothing,
# and logs nothing. IP_RECVERR shows whether a refusal is the ICMP message of a firewall. Like Java, it prefers IPv4.
knock='($error, @all) = Socket::getaddrinfo(@ARGV[0, 1], { socktype => SOCK_STREAM });
  ($to) = ((grep { $_->{family} == AF_INET } @all), @all) or die "$error\n";
  socket $s, $to->{family}, SOCK_STREAM, 0 or exit;
  setsockopt $s, 6, 9, 1;
  setsockopt $s, SOL_SOCKET, SO_LINGER, pack "ii", 1, 0;
  $to->{family} == AF_INET ? setsockopt $s, 0, 11, 1 : setsockopt $s, 41, 25, 1;
  $reply = connect($s, $to->{addr}) ? "connected" : "$!";
  $reply = "rejected" if $reply ne "connected" && defined recv $s, $packet, 1, 0x2040;
  close $s;
  print $reply'
perl -MSocket -e 'exit !defined &Socket::getaddrinfo' 2>/dev/null || knock=
seconds=$1
shift
echo
while (($# > 0)); do
  id=$1 address=$2 port=$3 question=$4
  shift 4
  if [[ $knock && -z $question ]]; then program=(perl -MSocket -e "$knock" --); else program=(bash -pc "$attempt"); fi
  echo "masterd-port $id $(LC_ALL=C timeout "$seconds" "${program[@]}" "$address" "$port" "$question" 2>&1 | tr -c '[:print:]' ' ')" &
  attempts+=($!)
done
wait "${attempts[@]}"

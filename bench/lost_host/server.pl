# Answers each datagram with its host name and process ID.
use strict;
use warnings;
use IO::Socket::INET;

my $socket = IO::Socket::INET->new(LocalPort => 7000, Proto => 'udp') or die "Cannot listen: $!";
chomp(my $host = `hostname`);
$socket->send("$host $$") while defined $socket->recv(my $request, 9);

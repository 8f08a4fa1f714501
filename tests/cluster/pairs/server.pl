# The leader's command: answers each connection with the name of its host. The argument is the shared directory.
use strict;
use Fcntl ':flock';
use IO::Socket::INET;

my ($shared) = @ARGV;
chomp(my $host = `uname -n`);
open my $lock, '>>', "$shared/lock" or die $!;
flock $lock, LOCK_EX | LOCK_NB or mkdir "$shared/overlap";
die "broken\n" if -e 'broken';
$SIG{PIPE} = 'IGNORE';
$SIG{TERM} = sub { sleep 1 while -e 'draining'; exit };
my $listener = IO::Socket::INET->new(LocalPort => 7000, Listen => 16, ReuseAddr => 1) or die $!;
while (1) {
  my $client = $listener->accept or next;
  print $client "$host\n";
}

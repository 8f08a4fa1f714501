# A leader's command that numbers jobs. For each connection to port 7000, it stores the next number in the state, and
# then replies with it. A client that gets a number twice has found a lost job.
use strict;
use warnings;
use IO::Socket::INET;

my ($address, $path) = $ENV{MASTERD_STATE_URL} =~ m{^http://([^/]+)(.*)$};
open my $file, "<", $ENV{MASTERD_STATE_TOKEN_FILE} or die "Cannot read the token: $!";
chomp(my $token = <$file>);

sub request {
  my ($method, $body) = @_;
  my $api = IO::Socket::INET->new($address) or die "Cannot connect to $address: $!";
  print $api "$method $path/jobs HTTP/1.0\r\nHost: $address\r\nAuthorization: Bearer $token\r\n"
    . "Content-Length: " . length($body) . "\r\n\r\n$body";
  local $/;
  my ($status, $content) = <$api> =~ /^\S+ (\d+).*?\r\n\r\n(.*)/s;
  return 0 if $method eq "GET" && $status == 404;
  die "$method failed: $status $content" if $status !~ /^2/;
  return $content;
}

my $count = request("GET", "");
my $server = IO::Socket::INET->new(LocalPort => 7000, Listen => 16, ReuseAddr => 1) or die "Cannot listen: $!";
$SIG{PIPE} = "IGNORE";
while (my $client = $server->accept) {
  request("PUT", ++$count);
  print $client "$count\n";
  close $client;
}

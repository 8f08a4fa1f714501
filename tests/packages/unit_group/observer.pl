#!/usr/bin/perl
# Prints the hosts that have the mount or a process of the group, whenever that changes: `observer.pl CGROUPS`.
use strict;
use warnings;

sub text {
  open(my $file, '<', shift) or return '';
  local $/;
  return <$file> // '';
}

sub is_active {
  my $root = "$ARGV[0]/$_[0]";
  my ($init) = text("$root/init.scope/cgroup.procs") =~ /(\d+)/;
  return $init && text("/proc/$init/mountinfo") =~ m{ /srv/db } ||
    grep { text("$root/system.slice/$_.service/cgroup.events") =~ /populated 1/ }
    qw(nginx shop system-postgresql.slice/postgresql@15-main);
}

$| = 1;
for (my $last = '';; select(undef, undef, undef, 0.02)) {
  # Twice, because the hosts are not read at the same moment.
  my $hosts = join ' ', grep { is_active($_) } grep { is_active($_) } 1 .. 3;
  print "$hosts\n" if $hosts ne $last;
  $last = $hosts;
}

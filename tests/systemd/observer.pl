#!/usr/bin/perl
# Prints the hosts that have a part of a group, whenever that changes. It asks only the kernel, from outside the hosts.
#   observer.pl CGROUPS [--host N]... [--mount PATH] [--disk HOST=DEVICE]... SERVICE...
# A disk counts while its ext4 is active, even without a path. What several hosts have at once goes to standard error.
use strict;
use warnings;
use Getopt::Long;

GetOptions('host=i' => \my @machines, 'mount=s' => \my $mount, 'disk=s' => \my %disks) or die;
my ($cgroups, @services) = @ARGV;
@machines = 1 .. ($disks{4} ? 4 : 3) if !@machines;

sub text {
  open(my $file, '<', shift) or return '';
  local $/;
  return <$file> // '';
}

sub parts_on {
  my ($host) = @_;
  my ($init) = text("$cgroups/$host/init.scope/cgroup.procs") =~ /(\d+)/;
  my @parts = grep { text("$cgroups/$host/system.slice/$_.service/cgroup.events") =~ /populated 1/ } @services;
  push @parts, $mount if $mount && $init && text("/proc/$init/mountinfo") =~ / \Q$mount\E /;
  push @parts, $disks{$host} if $disks{$host} && -e $disks{$host} =~ s{^/dev}{/sys/fs/ext4}r;
  return @parts;
}

$| = 1;
for (my $last = '';; select(undef, undef, undef, 0.02)) {
  # Twice, because the hosts are not read at the same moment.
  my @hosts = grep { parts_on($_) } grep { parts_on($_) } @machines;
  next if "@hosts" eq $last;
  print $last = "@hosts", "\n";
  warn map { "host$_ has @{[parts_on($_)]}\n" } @hosts if @hosts > 1;
}

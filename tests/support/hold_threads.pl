#!/usr/bin/perl
# hold_threads.pl PID COMMAND...: runs the command while V8's background threads in that process stand still.
use strict;
use warnings;
use POSIX qw(uname);

my ($pid, @command) = @ARGV;
my ($ptrace, $futex) = (uname)[4] eq 'aarch64' ? (117, 98) : (101, 202);
my ($CONT, $SEIZE, $INTERRUPT, $WALL) = (7, 0x4206, 0x4207, 0x40000000);

sub first_line { open(my $file, '<', shift) or return ''; return <$file> // '' }
sub trace { syscall($ptrace, $_[0], $_[1] + 0, 0, 0) == 0 or die "ptrace: $!\n" }

my @threads = grep { first_line("/proc/$pid/task/$_/comm") =~ /^V8/ } map { m{(\d+)$} } glob "/proc/$pid/task/*";
@threads or die "Process $pid has no thread of V8\n";
for my $thread (@threads) {
  trace($SEIZE, $thread);
  while (1) {
    trace($INTERRUPT, $thread);
    waitpid($thread, $WALL);
    # A thread that is stopped in the middle of a task can hold a lock.
    last if first_line("/proc/$pid/task/$thread/syscall") =~ /^$futex /;
    trace($CONT, $thread);
    select(undef, undef, undef, 0.05);
  }
}
# The threads continue when this process ends.
exit(system(@command) == 0 ? 0 : 1);

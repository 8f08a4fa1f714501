# The meaning and the remedy of each finding, in Markdown, by section. `make manual` combines them with the rules into
# docs/reference/findings.md, and fails if a rule has no entry. Masters serve single entries, so each must be complete by itself.

Program and addresses:
  command-failing:
    meaning: >-
      The leader's command has exited, cannot be started, or fails its health check, and has not
      become ready again. Clients are not served.
    remedy: >-
      Read the end of `masterd-jobmanager-HOST-PORT-command.log` in the log directory of that host,
      and fix the cause. masterd [starts the command again](program.md#start-health-and-restart) by
      itself. Do not start it by hand, because a master may start a second copy at any moment. If
      the finding names a misspelled key, [correct it](troubleshooting.md#a-key-is-misspelled) instead.
  command-not-stopped:
    meaning: >-
      A master could not kill all processes of its last command, or its `after-stop` hook keeps
      failing. The command or its resources, such as a mount, may still be active on that host.
    remedy: >-
      Stop the command and release its resources on that host now. The master's log has the output
      of the hook. The master keeps trying, and returns to the election when it succeeds. A leader
      with neither a watchdog device nor fencing keeps leadership until then. `masterd switchover --force` and then
      `masterd program start --force` move the service anyway, which risks a second mount and the loss of unsaved files.
  unit-on-standby:
    meaning: >-
      A [program unit](program.md#program-units), or one that depends on it, is active on a host whose master has
      not started it, for example after `mount`. Two hosts may be using the same data. Only a
      listed unit stops rolling restarts and upgrades.
    remedy: Stop the unit on that host with `systemctl stop`, and check the data.
  mounted-twice:
    meaning: >-
      The hosts of two masters have mounted a file system with the same UUID, at least one for
      writing, and neither mounts it at boot. That can destroy it. The finding appears within about
      20 s, and stops nothing, not even an upgrade. Network and cluster file systems are not
      compared, nor are ZFS and images on a host's own disks. Masters need systemd for this, and
      either udev or access to the device.
    remedy: >-
      On each host that does not lead, stop the users of the disk, and run `umount --all-targets
      DEVICE`. Stop the program and check the file system. Then [list its mount](disks.md), or
      unmount it in the [`after-stop` hook](hooks.md). If the devices are copies of one disk, give
      each its own UUID (`tune2fs -U random`, `xfs_admin -U generate`, `btrfstune -m`), or let
      `/etc/fstab` mount them at boot.
  disk-held:
    meaning: >-
      The elected master starts no unit, because the kernel of another master's host still has the
      file system of a listed mount.
    remedy: >-
      On that host, end the processes that `fuser -vm DEVICE` lists, and run `umount --all-targets
      DEVICE`. The units start when that host's master confirms it, so start that master if it does
      not run. `masterd program start --force` ends the wait, but a second
      mount can destroy the file system.
  unit-changing:
    meaning: >-
      systemd is restarting, reloading or stopping a listed unit on the leader, for example for a
      package upgrade.
    remedy: >-
      Wait. If it lasts, read `journalctl -u UNIT` on the leader.
  disk-stalled:
    meaning: >-
      The device of a listed mount has requests in flight, and has completed none for 30 s. This
      alone causes no failover.
    remedy: >-
      Read the kernel log of that host, and repair the storage or the paths to it.
  disk-missing:
    meaning: >-
      A standby lacks the device of a listed mount. A switchover to it needs `--force`.
    remedy: >-
      Attach the disk, or correct `/etc/fstab`. If a unit provides the device, list it before the
      mount.
  unit-empty:
    meaning: >-
      A listed oneshot unit had processes for more than 5 s after its start, and has lost them all.
      There is no health check, so nothing restarts it.
    remedy: >-
      Run `systemctl restart UNIT` on the leader. Add a health check with `--ready` of `init`, or as
      `masterd.jobmanager.ready`. That also ends the warning if those processes were meant to exit.
  ocf-cannot-start:
    meaning: >-
      On a master, the file of an [OCF resource](ocf.md#the-file-of-a-resource) is missing or wrong,
      or its agent or the runner is not installed. A resource that runs is not affected. A switchover
      to that master needs `--force`.
    remedy: >-
      Correct the file and run `masterd deploy-cluster`, or install what the finding names.
  ocf-runner-edited:
    meaning: >-
      A file of the [runner](ocf.md#the-runner) has been edited, so masterd does not replace it, and
      it may lack fixes.
    remedy: >-
      `masterd install-units` writes the file of this version beside it. On that host, run
      `mv FILE.new FILE` and `systemctl daemon-reload`.
  ocf-probe-failed:
    meaning: >-
      A host has started an OCF resource before its last boot, and the
      [probe or the stop](ocf.md#after-a-power-cut) at that boot has failed or was late. The
      resource may be active on two hosts. The host can still lead.
    remedy: >-
      Read `journalctl -b -u ocf-probe` on that host, fix the cause, and run
      `systemctl start ocf-probe` there. If only that host has the resource, `ocf-run stop NAME`
      stops it without a probe.
  unit-escaped:
    meaning: >-
      The main process of a program unit is outside the unit's cgroup, so it could survive a failover.
      `su` causes that by opening a login session.
    remedy: >-
      Set `User=` in the unit instead. Restart the unit, and check that the old process has ended.
  unit-unsafe:
    meaning: >-
      Setup would refuse a program unit as it is now, for example after an edit of the unit or of
      `/etc/fstab`. masterd still runs it.
    remedy: >-
      Make the change that the finding names. Then run `systemctl daemon-reload`, or for a key
      `masterd apply`.
  unit-needs-cleanup:
    meaning: >-
      The failover time counts on [units that a kill ends](failover-time.md#the-reserve-for-the-cleanup),
      but one of them needs more. A leader therefore stops them earlier when it loses the network.
    remedy: >-
      Write the lines that the finding names. Then run `masterd apply`.
  unit-unprotected:
    meaning: >-
      A unit depends on a listed one, but has no drop-in file that keeps it from starting on a
      standby. It was probably installed after the setup.
    remedy: >-
      Run `masterd install-units`.
  drop-in-outdated:
    meaning: >-
      The drop-in file of a unit, or the runner of OCF agents, differs from the one that this version
      would write.
    remedy: >-
      Run `masterd install-units`.
  port-taken-on-standby:
    meaning: >-
      A process on a standby has held the port of the health check for 10 to 20 s, so the program
      may not start there. With an HTTP check, this is reported only while the leader's own
      program has that port, because a proxy may run on all hosts. Hot standbys are not checked.
    remedy: >-
      Stop that process, and find out what has started it. For example, certbot's nginx plugin
      starts nginx without systemd.
  command-untracked:
    meaning: >-
      A master cannot be sure to find and kill all processes of its command. After a crash, one of
      them could keep running next to the command of the new leader.
    remedy: >-
      Run the masters with the [daemon units](installation.md#daemon-units), which give them a cgroup. To run the
      command as another user, set `masterd.jobmanager.user` instead of calling `sudo` or `su`.
  cooling-down:
    meaning: >-
      A master has given up leadership because its command failed. Until its cool-down ends, it lets
      the other masters go first.
    remedy: >-
      Read the command's log on that host, and fix the cause. Then wait, or end the cool-down with
      `masterd program start`.
  program-starting:
    meaning: >-
      An operator has started or restarted the program, and it has not passed its health check yet.
    remedy: >-
      Wait. If the finding lasts, read the command's log on the leader's host.
  program-stopped:
    meaning: >-
      An operator has run `masterd program stop`. No master starts the program, not even after a
      failover or a reboot.
    remedy: >-
      Run `masterd program start` when the program should run again.
  resources-kept:
    meaning: >-
      The [after-stop hook has failed](hooks.md#when-after-stop-fails), and the leader has
      restarted its command on the same host. The service runs, but a failover would leave its
      resources on that host.
    remedy: >-
      Fix the cause on that host, such as a process that keeps a mount busy. The finding ends when
      the hook succeeds at the next stop or restart of the command.
  service-down:
    meaning: >-
      A leader is published, but does not serve, and no other finding says why. This is normal while
      it stops its command for a move or a restart.
    remedy: >-
      Wait. If the finding lasts, read the log of that master.
  slow-start:
    meaning: >-
      The command has used half of `masterd.jobmanager.ready-timeout` and is still not ready. When
      the timeout ends, masterd stops the command.
    remedy: >-
      If the command needs more time, raise the timeout and run `masterd apply`, which
      also extends the start in progress. Otherwise check `masterd.jobmanager.ready`, and read the
      command's log.
  validation-failing:
    meaning: >-
      The [validation](program.md#validation) of the program's files fails on a host. A running
      program is not affected, but it may not start after a restart or a failover.
    remedy: >-
      Correct the files on that host. `masterd doctor` shows the output of the validation. The
      master repeats the validation by itself.
  routes-endangered:
    meaning: >-
      The leader's host had a route of its own to a destination before the term, and now has only
      routes that depend on a virtual IP address, for example as their source. The host loses them
      with that address, and can then be unreachable.
    remedy: >-
      Add the host's own routes again with `ip route append`. Then replace what has changed them,
      such as the agent `IPsrcaddr`, with the unit for a
      [source address](clients.md#source-address).
  routes-lost:
    meaning: >-
      The leader had routes with a virtual IP address as their [source](clients.md#source-address),
      and they have gone while the program ran. The kernel deletes them when a network manager
      removes that address for a moment.
    remedy: >-
      Run the commands in the advice, or switch over.
  virtual-ip-conflict:
    meaning: >-
      Another machine answers for a virtual IP address of the leader, so clients may reach the wrong
      host.
    remedy: >-
      Remove the address from that machine, and stop what adds it there, such as keepalived. Or set
      `masterd.jobmanager.virtual-ip` to an unused address.
  virtual-ip-unusable:
    meaning: >-
      A master cannot use a virtual IP address, for example because its link is down or it may not
      add addresses. While that master leads, clients cannot reach the service at that address.
    remedy: >-
      Run `masterd check-config` on that host, and fix what it reports.

Claims and fencing:
  cleanup-unfinished:
    meaning: >-
      A master does not answer or is starting, and its claim in ZooKeeper says that its cleanup has
      failed or is unfinished. The program or a mount may still be active on its host.
    remedy: >-
      Release what the finding names, and start that master. It repeats the cleanup, and confirms it.
  fence-failed:
    meaning: >-
      A former leader may still hold the service, and the [fence agent](fencing.md) cannot switch its
      host off. Nothing starts. The masters keep trying.
    remedy: >-
      Repair the device or `conf/fence/HOST`, or bring back that host's master. Or make sure that the
      host is off, and run `masterd fence confirm HOST --force`. If it is not off, two copies can run.
  fence-pending:
    meaning: >-
      The elected master [needs a proof](fencing.md#when-a-host-is-switched-off) that a former leader
      holds nothing. It waits for an answer, the agent or a reset, or it must not fence, and says why.
    remedy: >-
      Wait, or remove the obstacle that the finding names. If the former leader's machine is off or
      was replaced, run `masterd fence confirm HOST --force`. If it is not off, two copies can run.
  cleanup-pending:
    meaning: >-
      The elected master starts nothing, because the `after-stop` hook or a stop action of a former
      leader [has not succeeded](hooks.md#the-next-leader-waits).
    remedy: >-
      Fix the cause on that host, or reboot it, and start its master if that does not run. The service
      then returns by itself. `masterd program start --force` ends the wait, which risks a second mount
      or a second copy.
  lease-pending:
    meaning: >-
      A former leader has lost its place in ZooKeeper without a release, so its program may still run.
      The elected master [waits for the end of that lease](how-it-works.md#other-events).
    remedy: >-
      Wait: the finding says for how long. If no host was lost, check whether the disks of the
      ZooKeeper servers stall, as during a backup, or whether a client deletes their nodes.
  fence-device-unusable:
    meaning: >-
      A master's test of another host's [fence device](fencing.md) has failed three times, or the device
      was [seen to be wrong](fencing.md#when-a-device-is-wrong). If that host is lost while it leads, the failover
      may need an operator.
    remedy: >-
      Repair the device, or correct `conf/fence/HOST` and run `masterd deploy-cluster`. The masters
      test it again each minute.
  fence-doubt:
    meaning: >-
      A process or an address may have escaped a master's cleanup. So a leader on another host will
      first [fence](fencing.md) it, also after a switchover.
    remedy: Fix the cause that the finding names, and reboot that host at a convenient time.
  fencing-incomplete:
    meaning: >-
      A master has not loaded `masterd.jobmanager.fence-agent`, or the leader has no claim. The next
      takeover may then happen without a proof. Or a master knows no device for another one, whose loss may then
      need an operator.
    remedy: >-
      Run `masterd deploy-cluster` and `masterd rolling-restart`. After a forced takeover, repair
      ZooKeeper.

DRBD:
  drbd-blocked:
    meaning: >-
      DRBD blocks the writes of the leader. After the loss of its peer, the leader must record in
      ZooKeeper that the other replica falls behind, and ZooKeeper does not answer.
    remedy: >-
      Repair the replication link or ZooKeeper. Do not run `drbdadm resume-io`: the other host could
      then be promoted without the new writes. A leader that loses its lease meanwhile cannot
      unmount, so its watchdog resets it.
  drbd-split-brain:
    meaning: >-
      Each replica has writes that the other lacks, so DRBD does not connect them, and no failover
      is possible. This is expected when a host returns after `masterd promote-replica --force`.
    remedy: >-
      Decide which replica to give up, normally the one that masterd does not use, and copy what you
      need from it. On its host, run `drbdadm disconnect RESOURCE` and
      `drbdadm connect --discard-my-data RESOURCE`. Then run `drbdadm adjust RESOURCE` on the other.
  drbd-no-replica:
    meaning: >-
      No running master is known to have all acknowledged writes, so none leads. This is also the
      case when only one host has returned from a power cut of both, or the only current disk was
      replaced.
    remedy: >-
      Start the other host, and connect the replicas; the service then returns by itself. If the
      other replica is lost for good, `masterd promote-replica` shows what you would lose, and
      promotes this one with `--force`.
  drbd-degraded:
    meaning: >-
      The replicas are disconnected or resynchronizing, or one has lost its disk. The service would
      not survive the loss of the host with the current replica.
    remedy: >-
      Wait for the end of a resynchronization. Otherwise repair the host, its disk or the link, and
      run `drbdadm adjust RESOURCE` on both hosts.
  drbd-unsafe:
    meaning: >-
      The resource lacks a setting that setup demands, is down, has an invalid file beside it, or is
      bypassed by a mount. If that could lose data, the master does not promote it.
    remedy: >-
      Make the change that the finding names, on each of those hosts. The master notices it within
      ten seconds.
  drbd-differs:
    meaning: >-
      `drbdadm verify` has found blocks that differ. That bars no host, because a block that changes
      while it is written can differ harmlessly.
    remedy: >-
      Check both disks, and let the host with the sound one lead. There, run
      `drbdadm disconnect RESOURCE` and `drbdadm connect RESOURCE`.
  drbd-unused:
    meaning: >-
      None of the listed disks rests on the resource, so DRBD does not replicate them.
    remedy: >-
      Stop the program, move the data to DRBD's device, and correct `/etc/fstab` on both hosts.

Election:
  election-changed:
    meaning: >-
      A master does not lead, because its cluster ID, its root or ZooKeeper is not the one that it
      [remembers](troubleshooting.md#a-changed-election), and a master of the former election may
      still lead. The finding is a warning if there is a leader.
    remedy: >-
      If the change is a mistake, undo it, and restart that master. Otherwise start all masters with
      the same configuration. If one cannot be started, make sure that it stays off, and run `masterd
      confirm-election --force`. If it is only cut off, this runs the program twice.
  failback-suspended:
    meaning: >-
      The leader no longer returns leadership to a master with a higher priority, because several
      failbacks did not last, or because the `after-stop` hook failed in one.
    remedy: >-
      Read the logs of both masters, and fix the cause. Then move leadership yourself with `masterd
      switchover HOST`.
  foreign-candidates:
    meaning: >-
      Another program, such as Flink, uses the same cluster ID and waits for leadership. After a
      failover it may lead instead of a master, and then your command does not run.
    remedy: >-
      Stop that program. If it should run next to masterd, give one of them another
      `high-availability.cluster-id`, and restart that one.
  foreign-leader:
    meaning: >-
      A program other than masterd leads under this cluster ID. No master can lead, so your command
      does not run.
    remedy: >-
      If masterd replaces that program, stop the program; a master then takes over. If both should
      run, give one of them another `high-availability.cluster-id`, and restart that one.
  leader-silent:
    meaning: >-
      ZooKeeper names a leader that does not answer on its web port. It may be dead or frozen. It
      may also serve its clients, and only be unreachable from the host that asked.
    remedy: >-
      A dead leader is replaced after the session timeout at the latest. If its process is frozen,
      kill it. If it runs, check the network, the name service and `rest.bind-address`.
  leader-unreadable:
    meaning: >-
      The node in ZooKeeper that holds the leader's address has invalid contents, so workers and
      clients cannot find the leader. Another program writes to the path of this cluster.
    remedy: >-
      Find and stop that program. The leader then publishes its address again.
  merged-clusters:
    meaning: >-
      The leader is not listed in `conf/masters`. Either that file is out of date, or two services
      use the same cluster ID, and only one of them runs.
    remedy: >-
      Make `conf/masters` the same on all hosts, or stop a former master with `masterd remove-host
      HOST`. Change `high-availability.cluster-id` only if these really are two services: with
      another ID, a master of the same service runs a second copy of the command. With Flink, see
      [several clusters](reference/flink.md#several-clusters).
  no-leader:
    meaning: >-
      No leader is published. This is normal during a failover, until the command of the next leader
      is ready. With Flink, no JobManager leads.
    remedy: >-
      If the finding lasts, run `masterd doctor HOST:PORT` to see why that master does not lead, and
      follow [Troubleshooting](troubleshooting.md#there-is-no-leader). With Flink, read `masterd
      logs`, and check that you use the same `-D` and `-z` options as at Flink's start.
  repeated-moves:
    meaning: >-
      masterd has started at least three automatic moves of leadership in a row, and now [delays
      further ones](who-leads.md).
    remedy: >-
      Run `masterd history`, and look for a cause that follows the leader, such as its load. After
      the fix, `masterd program start` ends the delay.
  rivals:
    meaning: >-
      Several masters report that they are the leader. Answers that were collected during a failover
      can look like this for a moment. If the finding lasts, the masters probably use different
      ZooKeepers, and the command runs twice.
    remedy: >-
      Run `masterd leader` to see which master ZooKeeper names, and stop the other one. Compare the
      ZooKeeper settings of both before you start it again.
  unlisted-masters:
    meaning: >-
      A master that is not listed in `conf/masters` takes part in the election, and may become the
      next leader. Either that file is out of date, or another service uses the same cluster ID.
    remedy: >-
      Make `conf/masters` the same on all hosts, or stop a former master with `masterd remove-host
      HOST`. Change `high-availability.cluster-id` only if that master belongs to another service.
      With Flink, see [several clusters](reference/flink.md#several-clusters).
  zombie-in-queue:
    meaning: >-
      The queue of candidates in ZooKeeper contains a persistent node. Such a node never disappears,
      so no master behind it can become leader.
    remedy: >-
      Delete the node with `masterd znode delete PATH`. `masterd doctor` prints the path.
  zombie-latch:
    meaning: >-
      No master can become leader, because the first node in the queue of candidates does not lead.
      The node belongs to a dead or frozen master or to another program, or it is persistent.
    remedy: >-
      `masterd doctor` says which case it is. The node of a dead master disappears after the session
      timeout. Kill a frozen master. Stop another program, or give it its own cluster ID. Delete a
      persistent node with `masterd znode delete PATH`.

Masters and workers:
  cannot-lead:
    meaning: >-
      A standby has a defect, such as a failing host check or a missing file. If the finding calls
      it impaired, it still [takes over](who-leads.md) when no better master can. Otherwise it is
      barred, and does not take over at all.
    remedy: >-
      Fix the defect that the finding names. The master's log and `masterd check-config` on its host
      have the details.
  version-too-old:
    meaning: >-
      A running master is older than 0.9.0. If it takes over, it can ignore rules that prevent two
      copies. The leader keeps running, but a master that starts stays out of the election.
    remedy: >-
      Stop that master, and [install the current version](upgrade.md#from-earlier-releases) on its
      host.
  different-versions:
    meaning: >-
      The masters run different versions of masterd. This is normal during an [upgrade](upgrade.md).
    remedy: >-
      Otherwise install the same version on all hosts, and run `masterd rolling-restart`.
  masters-busy:
    meaning: >-
      A master is starting or stopping, or reports a role that this version does not know. It does
      not count as a standby.
    remedy: >-
      Wait. If the finding lasts, read the log of that master.
  masters-disconnected:
    meaning: >-
      A master runs, but has no connection to ZooKeeper. As a standby, it cannot take over. As the
      leader, it continues only until its lease ends.
    remedy: >-
      Check the network between that host and the ZooKeeper servers, and read the master's log. The
      master reconnects by itself.
  masters-missing:
    meaning: >-
      A master in `conf/masters` does not answer, so the cluster may have one standby less.
    remedy: >-
      If its host is up, start the master with `masterd start-cluster`. If the master runs already,
      check firewalls and `rest.bind-address`. If the host is gone for good,
      [replace it](operations.md#replace-a-host) with `masterd add-host NEW --replace HOST`. Run `masterd remove-host HOST` only if the cluster
      is to have one master less.
  masters-unreachable:
    meaning: >-
      Masters are registered in ZooKeeper, but none of them answers the host that asked. The service
      may still be up.
    remedy: >-
      Check firewalls, `rest.bind-address`, and whether this host can resolve the masters' names. If
      the masters have died, their registrations disappear after the session timeout.
  no-lines:
    meaning: >-
      `conf/masters` is empty, and no master is registered in ZooKeeper.
    remedy: >-
      Write one line `HOST:PORT` for each master into `conf/masters`.
  no-masters:
    meaning: >-
      No master answers, and none is known to have a session in ZooKeeper.
    remedy: >-
      Check that the hosts are up, and run `masterd start-cluster`. If a master exits again, its log
      has the reason.
  remarks:
    meaning: >-
      This name covers three cases, which the finding's sentence tells apart. A host has fewer
      registered workers than `conf/workers` lists. Or a master disagrees with ZooKeeper about
      whether it leads. Or a standby follows another leader than the one in ZooKeeper.
    remedy: >-
      Start missing workers with `masterd start-cluster`, or remove them from `conf/workers`. A
      disagreement is normal for a moment after a failover. If it lasts, read the log of that
      master.
  well:
    meaning: >-
      masterd has found no problem. It says "All is well" only if a standby can take over. Otherwise
      it says why none can, such as planned work, or a cluster that was built without a standby.
    remedy: >-
      Nothing.
  workers-delayed:
    meaning: >-
      Workers call faster than the leader can answer. It keeps leading, but removes no dead workers
      meanwhile.
    remedy: >-
      If it lasts, set the advised `heartbeat.interval` and `heartbeat.timeout` on all hosts. Restart
      the workers first.
  workers-rejected:
    meaning: >-
      The leader has the maximum of 10,000 workers, and rejects further ones. Those keep trying to
      register.
    remedy: >-
      Stop workers that you do not need, or divide the workers among several clusters.

Pause, maintenance and removal:
  maintenance-ignored:
    meaning: >-
      A master is in maintenance, but still takes part in the election, so it can become leader. It
      is frozen.
    remedy: >-
      Stop that master before you work on its host.
  maintenance-without-leader:
    meaning: >-
      There is no leader, because some hosts are in maintenance and no other master takes part in
      the election.
    remedy: >-
      Start a master on another host. Or, if the work on a host is finished, run `masterd
      maintenance off HOST` and `masterd start-cluster`.
  maintenance-without-reserve:
    meaning: >-
      A host in maintenance is down, and the next failure of a host can stop the service. Either
      there is no standby, or ZooKeeper needs all of its remaining servers.
    remedy: >-
      Stop no other host. When the work is finished and the host is up, run `masterd maintenance off
      HOST` and `masterd start-cluster`.
  paused:
    meaning: >-
      An operator has run `masterd pause`. The leader keeps running, but no standby takes over if it
      fails.
    remedy: >-
      Run `masterd resume` when the work is finished.
  paused-without-leader:
    meaning: >-
      There is no leader, and no standby takes over, because an operator has paused failovers.
    remedy: >-
      Run `masterd resume`.
  removed-master:
    meaning: >-
      A host was removed from the cluster, but still runs a master, usually because it was
      unreachable during the removal. That master cannot lead.
    remedy: >-
      To stop that master, repeat `masterd remove-host HOST` on another host. To use it again
      instead, list it in `conf/masters` and run `masterd maintenance off HOST`.
  retired:
    meaning: >-
      The service is [retired](installation.md#retire-a-service): an operator has stopped it and removed
      its daemon units.
    remedy: >-
      If that is intended, remove the service from your monitoring. To use it again, run `masterd
      start-cluster`.

Failsafe mode:
  failsafe-active:
    meaning: >-
      ZooKeeper does not acknowledge the leader's heartbeats, and the leader continues in [failsafe
      mode](who-leads.md#failsafe-mode). Clients are served, but the state cannot be written.
    remedy: >-
      Repair ZooKeeper, or the leader's connection to it. Until then, stop no master, because the
      leader needs an answer from each of them.
  failsafe-forced:
    meaning: >-
      A master leads without ZooKeeper after `masterd takeover --force`. There is no failover and no
      state. If other masters return and cannot reach this one, they run a second copy of the
      command.
    remedy: >-
      Make sure that the other hosts will reach this master, and then start them. The [forced
      takeover](troubleshooting.md#a-lone-survivor) ends by itself when ZooKeeper is back. Until then, do
      not restart this master.
  failsafe-off:
    meaning: >-
      [Failsafe mode](who-leads.md#failsafe-mode) is configured, but the leader cannot use it at the moment. If
      ZooKeeper fails now, the service stops.
    remedy: >-
      Start or reconnect missing masters. Check that the masters reach each other's web port, and
      share a token with the role `operate`. If another program has turned the
      mode off and is gone for good, run `masterd reset-failsafe`.
  failsafe-unconfirmed:
    meaning: >-
      No master takes over, because the former leader may still lead in failsafe mode. None of the
      masters that it knew is connected, so none can confirm that it has stopped.
    remedy: >-
      Start or reconnect one of those masters on its original host. If that is impossible, make sure
      that the former leader is powered off, and then run `masterd reset-failsafe --force`. If it is
      only cut off, this [runs the command twice](troubleshooting.md#a-former-leader-may-still-run), with a
      second mount. Its unsaved files are left behind.

ZooKeeper:
  connection-limit:
    meaning: >-
      This host cannot use ZooKeeper, because the servers close its connections immediately. Usually
      the host has reached their limit `maxClientCnxns`.
    remedy: >-
      Read the logs of the servers, because a full disk or a proxy can have the same effect. If they
      say "Too many connections", stop other clients on this host. Or raise `maxClientCnxns` to at
      least 1000 in each `conf/zoo.cfg`, and restart the servers one at a time.
  connections-exhausted:
    meaning: >-
      A ZooKeeper server closes new connections from this host immediately. The cluster works, but a
      daemon that loses its connection cannot reconnect to that server.
    remedy: >-
      If the server's log says "Too many connections", stop other clients on this host. Or raise
      `maxClientCnxns` to at least 1000 in each `conf/zoo.cfg`, and restart the servers one at a
      time.
  no-quorum:
    meaning: >-
      No ZooKeeper server serves: each one is unreachable, or runs without a majority. No leader can
      be elected, and the current one stops when its lease ends. While the leader continues in
      failsafe mode, the finding is only a warning. A host that reaches no other cannot tell this from
      being cut off, and says so: the others may then have a quorum and a leader.
    remedy: >-
      Start the missing servers with `masterd start-zookeeper-quorum`. If they run, check that no
      firewall blocks the ports in `conf/zoo.cfg`.
  servers-alone:
    meaning: >-
      Several ZooKeeper servers are configured, but at least one runs on its own, with its own data.
      Each separate ZooKeeper can elect another leader, so the command can run twice.
    remedy: >-
      Stop the masters. Write the `server.N` lines of all servers into each `conf/zoo.cfg`, and
      restart the servers. Then start the masters again.
  servers-missing:
    meaning: >-
      ZooKeeper works, but some of its servers do not serve, so it tolerates fewer further failures.
    remedy: >-
      `masterd quorum-status` shows each server. Start stopped ones with `masterd
      start-zookeeper-quorum`. If a server runs without a majority, check that it reaches the others
      on the ports in `conf/zoo.cfg`. Restart it if the address of its host has changed.
  wrong-acl:
    meaning: >-
      ZooKeeper does not let the configured user read or change nodes of this cluster. They were
      created by another user, or with other permissions.
    remedy: >-
      Compare `high-availability.zookeeper.client.acl`,
      `high-availability.zookeeper.client.authorization` and the SASL user on all hosts. Or correct
      the permissions with `masterd znode set-acl PATH ACL`, as the user that created the nodes.
  zookeeper-disk:
    meaning: >-
      The data directory of a ZooKeeper server is full, read-only or hangs. A server that cannot
      write stops serving. The finding is only a warning while ZooKeeper still works, or the leader
      continues in failsafe mode.
    remedy: >-
      Free space or repair the disk, but delete no file of ZooKeeper. Then restart that server on
      its host with `bin/zookeeper.sh stop N` and `bin/zookeeper.sh start N`, where N is its number
      in `conf/zoo.cfg`.
  zookeeper-lost-data:
    meaning: >-
      The ZooKeeper servers lack transactions that the running masters have seen, and refuse these
      masters. The servers were started with empty or older data.
    remedy: >-
      Run `masterd stop-cluster`, and check `dataDir` of the servers. If the data is gone, follow
      [Troubleshooting](troubleshooting.md#zookeeper-has-lost-all-data).
  zookeeper-waits:
    meaning: >-
      ZooKeeper has no quorum, because servers without data [do not
      vote](reference/zookeeper.md#servers-without-data). They have lost their disks, or are new.
    remedy: >-
      Start the servers that have the data, or mount their disks. If too few have it, run `masterd
      form-quorum`, as [Troubleshooting](troubleshooting.md#zookeeper-waits) describes.
  zookeeper-mismatch:
    meaning: >-
      ZooKeeper answers, but cannot be used with this configuration. For example, only one side uses
      TLS, a login fails or is missing, or the servers are too old.
    remedy: >-
      `masterd doctor` names the case and the settings to correct. [The reference on
      ZooKeeper](reference/zookeeper.md#errors) explains the errors.
  zookeeper-refuses:
    meaning: >-
      ZooKeeper rejects the credentials of this configuration.
    remedy: >-
      Correct `high-availability.zookeeper.client.authorization`.
  zookeeper-unreachable:
    meaning: >-
      The host that asked gets no session in ZooKeeper, although the servers may have a quorum.
      While the leader continues in failsafe mode, the finding is only a warning.
    remedy: >-
      Check `high-availability.zookeeper.quorum`, the network between this host and the servers, and
      the logs of the servers.

State and saved files:
  files-left-behind:
    meaning: >-
      A former leader has changes of its files that were never saved, or whose save ZooKeeper has
      lost. The service has continued
      on another host [without them](files.md#changes-that-were-left-behind).
    remedy: >-
      Copy what you need from the paths that the finding names, and then move those files away. Run
      `masterd doctor` again just before you move them. If that master has taken over in the
      meantime, the changes are in a backup, and the service uses their former place.
  files-incomplete:
    meaning: >-
      One of the [saved files](files.md) has a property that
      [masterd does not save](reference/storage.md#what-is-saved), such as a set-user-ID bit or a
      hard link. The program may behave differently on the next leader. The finding names one file,
      and the leader's log up to 100. It blocks no move.
    remedy: >-
      Remove the property if the program does not need it. Otherwise keep that file outside
      `masterd.jobmanager.files`, and install it on each host. A default ACL can replace the
      set-group-ID bit of a directory.
  files-near-limit:
    meaning: >-
      The [saved files](files.md) have reached 75 % of a limit. Saves fail at 64 MiB, at 20,000
      files and, with the storage `zookeeper:`, at half of `masterd.storage.zookeeper.max-size`.
    remedy: >-
      Reduce the files. If that key is the limit, you can raise it and run `masterd apply`.
  files-differ:
    meaning: >-
      There is no leader. The hosts have different files in a path of `masterd.jobmanager.files` that
      has no save yet, and nobody has [chosen](files.md#the-first-start) between them. The finding shows
      the size and time of each host's files.
    remedy: >-
      Run `masterd stop-cluster`, `masterd deploy-cluster --files-from HOST` with the host that has
      your data, and `masterd start-cluster`.
  files-originals:
    meaning: >-
      A standby has files of its own in a path of `masterd.jobmanager.files`. They were never saved,
      and restoring the [saved files](files.md) would replace them.
    remedy: >-
      Move those files away. Only if they should replace the saved files, stop the masters, run
      `masterd state save` on that host, and start the masters again. If doctor says that this master
      had led last when ZooKeeper lost the state, its files are probably the newest: keep them.
  files-permissions:
    meaning: >-
      A standby lacks a user or group of the [saved files](files.md), or its file system lacks the
      ACLs that they have. A planned move to it is refused. It still takes over in a failover; root
      then gets the files of a missing account, and keeps them in later saves.
    remedy: >-
      Create the account on that host, with any ID, or use a file system with ACLs. If the files
      belong to a container, [keep their numeric owners](files.md#owners-and-links).
  files-restless:
    meaning: >-
      For 10 s, the leader has found no moment at which it could read all
      [files that change in place](files.md#databases-and-other-files-that-change-in-place). These files and their
      journals keep their last good state, whose age `masterd status` shows. If they have never been
      saved, the save lacks them. The other files are still saved, and a planned move loses nothing.
    remedy: >-
      Let the program pause its writes now and then, or save a dump instead of the live files. Data
      that changes all the time belongs on a [shared](disks.md) or [replicated](drbd.md) disk.
  files-unlisted:
    meaning: >-
      The [saved files](files.md) contain a path that a standby does not list in
      `masterd.jobmanager.files`. If that standby took over, the service would lose the files of
      that path.
    remedy: >-
      List the same paths on all masters. If you want to discard the saved files of that path, run
      `masterd switchover --force`. That also risks the loss of unsaved files, and a second mount if
      `after-stop` fails.
  files-unrestorable:
    meaning: >-
      A standby could not restore the [saved files](files.md), for example because it may not write
      to their directory. So it cannot take over.
    remedy: >-
      On that host, fix the problem that the finding names.
  first-files:
    meaning: >-
      There is no leader. The masters wait for the one whose files
      [the first start](files.md#the-first-start) uses.
    remedy: >-
      Start that master, or fix what keeps it from leading. If its host is lost, run
      `masterd stop-cluster`, `masterd deploy-cluster --partial --files-from HOST` with another host,
      and `masterd start-cluster`. The service then lacks the files of the lost host.
  newer-files:
    meaning: >-
      There is no leader. The last one has stopped with files that it [could not
      save](files.md#when-saves-fail), and the other masters wait for it so that those changes are
      not lost.
    remedy: >-
      Start that master. If its host is lost, stop the masters, run `masterd state restore last`,
      and start them again. This discards the unsaved changes for good. `masterd state files` shows
      the time of the last save.
  state-lost:
    meaning: >-
      ZooKeeper lacks the entries or saved files that the masters
      [remember](troubleshooting.md#a-lost-state), so they do not start the program. A leader that
      was running continues. The finding names the host with the newest files.
    remedy: >-
      If you have changed the cluster ID, the root or the servers by mistake, change them back.
      Otherwise run `masterd state import FILE`, or `masterd state save` on that host. `masterd state
      accept-loss --force` continues with what ZooKeeper has: no state, or another one. See
      [Troubleshooting](troubleshooting.md#zookeeper-has-lost-all-data).
  state-degraded:
    meaning: >-
      The leader has a problem with its [state](files.md#state). The finding is critical while the storage
      or the saving of files fails; a failover would then go back to the last save. It is a warning
      if only some entries are broken.
    remedy: >-
      Repair the storage; the leader notices that by itself. `masterd state fsck` lists broken
      entries. Write each of them again with `masterd state put NAME FILE`, or delete it.
  state-unreadable:
    meaning: >-
      A standby cannot read the leader's storage. After a failover it could not use the state, and
      it would not lead at all if `masterd.state.required` names an entry.
    remedy: >-
      Make `high-availability.storageDir` the same shared storage on all masters. Check the mount,
      the permissions and the credentials on that host.
  storage-failing:
    meaning: >-
      The storage answers the host of `masterd doctor` with an error, for example because it is full
      or denies access.
    remedy: >-
      Free space, or correct the permissions. Then check the entries with `masterd state fsck`.
  storage-unreachable:
    meaning: >-
      The host of `masterd doctor` cannot reach the storage. A leader with this problem keeps
      running, but cannot write state, and the next leader cannot read it.
    remedy: >-
      Make the storage available, or correct `high-availability.storageDir`.
  wrong-storage:
    meaning: >-
      On the host of `masterd doctor`, the configured storage is not the one that holds the state of
      this cluster. A directory that is not mounted looks like this, too.
    remedy: >-
      Compare `high-availability.storageDir` on all hosts, and check that a directory is mounted. To change
      the storage on purpose, use `masterd state move STORAGE`.

Hosts:
  clock-jump:
    meaning: >-
      The clock of a host was set forward or back by 2 s or more. Leases do not depend on that
      clock, but the times in logs do.
    remedy: >-
      Check the time service of that host with `chronyc tracking` or `timedatectl`. The finding ends
      after an hour.
  clocks-apart:
    meaning: >-
      The clock of a host differs by 5 s or more from that of the host that asked. Leases do not
      depend on these clocks, but the times in logs do.
    remedy: >-
      Check the time services of both hosts with `chronyc tracking` or `timedatectl`.
  disk-full:
    meaning: >-
      The host of `masterd doctor` is running out of disk space. A master that cannot write its
      session file does not start.
    remedy: >-
      Free space at the path that the finding names.
  duplicate-identity:
    meaning: >-
      Masters on different hosts have the same identity, usually because one host is a clone of the
      other.
    remedy: >-
      On the clone, stop the master, delete the files `masterd-host-*` in `env.identity.dir` (by
      default `state`), and start the master again.
  host-check-failing:
    meaning: >-
      The leader fails its [host check](who-leads.md#host-check), so clients may not be served. The finding
      says why leadership has not moved, for example because no standby is able to take over.
    remedy: >-
      Repair what `masterd.jobmanager.check` tests on that host. The master notices that by itself.
  host-down:
    meaning: >-
      No master or ZooKeeper server on a host replies, not even by refusing the connection. The host
      is down or cut off.
    remedy: >-
      Check the power and the network of that host. If it is up, check that no firewall blocks the
      ports in `conf/masters` and `conf/zoo.cfg`, and that its daemons are not frozen. If it is
      lost for good, [replace it](operations.md#replace-a-host) with `masterd add-host NEW --replace
      HOST`.
  host-trouble:
    meaning: >-
      A [directory or the log of a master](reference/reports.md#trouble-on-a-host) is full, almost full,
      read-only or hangs. A running command continues, but log lines may be dropped. If it is the
      leader's run directory, the command cannot be restarted on that host.
    remedy: >-
      Free space (`df`, `df -i`), correct the permissions, or repair the disk (`dmesg`). If the
      finding names standard error, repair the program that receives it, such as journald.
  name-service:
    meaning: >-
      On the host of a master, name lookups fail or are slow. Running daemons use the last addresses
      that they got, but a daemon that starts now has none.
    remedy: >-
      Test the name servers with `getent hosts NAME` on that host, or write the names into
      `/etc/hosts`.
  host-name:
    meaning: >-
      A host resolves the name of a master or ZooKeeper server wrongly, or not at all.
    remedy: >-
      Correct `/etc/hosts` or the name servers on that host, as the advice says.
  port-closed:
    meaning: >-
      A firewall drops or rejects new connections to a port that a failover needs. Open connections
      continue, so nothing fails yet. A firewall that
      answers with a TCP reset looks like an open port without a listener.
    remedy: >-
      Open the port. Each ZooKeeper server needs both ports of its line in `conf/zoo.cfg`, although
      only the leader listens on the first one.
  port-range-full:
    meaning: >-
      On the host of `masterd doctor`, a configured range of ports has too few free ones for the
      masters that must still start. The finding is only a warning while another master leads.
    remedy: >-
      Widen the range, or stop the programs that use its ports (`ss -ltnp` shows them). Then run
      `masterd start-cluster`.
  run-directory:
    meaning: >-
      A standby cannot write to its run directory (`env.pid.dir`), so it cannot take over.
    remedy: >-
      Free space, correct the permissions, or repair the disk. The master notices that by itself.
  web-ui-port-taken:
    meaning: >-
      Another program uses the port that `conf/masters` gives to a master, so that master cannot
      start. The finding is only a warning while another master leads.
    remedy: >-
      Stop that program (`ss -ltnp` shows it), or give the master another port in `conf/masters`.
      Then run `masterd start-cluster`.

Configuration:
  certificate-expiring:
    meaning: >-
      A [certificate that masterd checks](reference/reports.md#the-next-start) has less than 14 days left,
      and less than a tenth of its lifetime. When it expires, new connections fail.
    remedy: >-
      Renew the certificate and replace its file. Masters use the new file without a restart.
  ticks-too-long:
    meaning: >-
      A running ZooKeeper server has longer ticks than a master assumes, so leases are unsafe. Only
      `doctor` checks this. Unless the server allows the command `conf`, it infers the ticks from the
      limits for sessions that `zoo.cfg` does not set.
    remedy: >-
      Raise `masterd.zookeeper.tick-time`, or [shorten the ticks](failover-time.md#ticks).
  configuration-differs:
    meaning: >-
      The masters have [different settings or files](operations.md#drift), so a failover would
      change the service.
    remedy: >-
      Run `masterd apply` on the host with the right configuration. If the `-D` options of the masters
      differ, also run `masterd rolling-restart`. Copy files of `masterd.drift.paths` yourself. If
      the difference is intended, list the key or the file in `masterd.drift.ignore`.
  files-not-compared:
    meaning: >-
      A path of `masterd.drift.paths` is missing, secret or not readable for a master, has [too many
      files](reference/configuration.md#what-masters-compare), or lies on a file system that hangs. A difference
      in it would not be noticed.
    remedy: >-
      Correct the list or the permissions, or add what does not matter to `masterd.drift.ignore`.
  configuration-not-applied:
    meaning: >-
      A setting or a file has changed on disk, but a daemon or the program [still uses the old
      one](operations.md#drift). A setting would take effect at the next start of the daemon, and
      a file of the program also at a failover. As an exception, a [misspelled
      key](troubleshooting.md#a-key-is-misspelled) blocks a reload and a rolling restart, and a
      [change that needs a stop](operations.md#changes-that-need-a-stop) blocks a rolling restart.
    remedy: >-
      Run `masterd apply`, or `masterd program reload` for a file of the program. If the new configuration is invalid or misspells a key,
      first fix what `masterd check-config` reports on that host.
  doubtful-configuration:
    meaning: >-
      The configuration on the host of `masterd doctor` is valid, but has warnings.
    remedy: >-
      Run `masterd check-config` on that host, and fix what it reports.
  missing-protection:
    meaning: >-
      The configuration enables a security feature that masterd does not provide, so the cluster is
      less protected than its configuration suggests.
    remedy: >-
      Protect the cluster by other means, and then remove the settings that the finding names.
  notify-failing:
    meaning: >-
      The command in `masterd.notify` has failed on a host, so [notifications](monitoring.md#notifications) may
      be lost.
    remedy: >-
      Fix the command, and try it on that host with `masterd notify --test`. Then run `masterd
      reload`: the master sends a test event, and the finding ends if that succeeds. With Flink, the
      finding ends when that supervisor delivers an event or is restarted, or after a day.
  replacement-incomplete:
    meaning: >-
      `masterd add-host --replace` is still running, or was interrupted. The new ZooKeeper server may
      still have the ID of the former one. If the former host returns, two servers vote with that ID,
      and a write can be lost.
    remedy: Repeat the command that the finding names. Until then, keep the former host switched off.
  restart-would-fail:
    meaning: >-
      A file that a master needs for [its next start or connection](reference/reports.md#the-next-start) is
      unreadable or invalid, or a certificate has expired. The master still runs on what it has read
      earlier.
    remedy: >-
      Correct or renew the file, and make it readable for the master, or for
      `masterd.jobmanager.user` if the program needs it. The master notices that by itself. Do not
      restart it before then, unless it needs a group or a setting of its daemon unit that was added after
      its start.
  zookeeper-would-not-start:
    meaning: >-
      A ZooKeeper server lacks something for [its next start](reference/reports.md#the-next-start), such as
      Java, a jar, a key store, access to its data or an enabled unit. Or a boot would delete its data. A running server is not affected yet.
    remedy: >-
      Repair that before the server or its host restarts. If you correct `JAVA_HOME` or
      `ZOOKEEPER_HOME`, restart the server afterwards, because masters test with the variables of
      its last start.
  unit-mismatch:
    meaning: >-
      The daemon unit of a master [does not fit the
      configuration](reference/hosts.md#units-and-the-configuration). For example, it lacks a capability
      that a new setting needs.
    remedy: >-
      Run `masterd install-units --local --restart` on each such host, one host at a time. User
      units cannot have capabilities: to get those, stop the cluster, remove its daemon units, and install
      them as root.
  unit-outdated:
    meaning: >-
      The daemon unit of a master has outdated settings. If the master hangs, systemd's watchdog
      may leave its command running.
    remedy: >-
      Run `masterd install-units`. If you have copied the unit or use a drop-in file, add the
      settings that `masterd doctor` prints, and restart the master.

Daemons of Flink:
  flink-stopped:
    meaning: >-
      No JobManager is running.
    remedy: >-
      Run `masterd start-cluster`. If the job of an application has ended or its upgrade is
      unfinished, run the `masterd job` command that doctor names instead.
  jobmanager-stuck:
    meaning: >-
      The REST port of the leader is open, but the leader has not answered for its jobs for
      `masterd.flink.unresponsive-timeout`. Usually the thread that coordinates one job hangs.
      masterd does not kill the leader, because other jobs may be running.
    remedy: >-
      If its log shows that it is restoring a large job, wait, and raise that timeout. Otherwise run
      `masterd switchover --force`, or `masterd rolling-restart --force` if there is no standby. All
      jobs then restart from their last checkpoints.
  jobmanagers-crashing:
    meaning: >-
      A JobManager has crashed at least twice in a row. It is only a warning while a leader answers.
    remedy: >-
      Read `masterd logs`, and fix the cause. Each restart reads Flink's configuration again. If you
      change directories or ports, run `masterd stop-cluster` and `masterd start-cluster`.
  jobmanagers-outside-election:
    meaning: >-
      The port of a JobManager answers, but that JobManager is not a candidate in ZooKeeper, so it
      cannot take over. This is normal while it starts.
    remedy: >-
      If the finding lasts, read `masterd logs`, and check whether another program uses the port.
  jobmanagers-unreachable:
    meaning: >-
      A JobManager does not answer on its REST port. The finding is critical for the leader, and a
      warning for a standby.
    remedy: >-
      masterd restarts a supervised JobManager that has exited or hangs. Start a stopped one with
      `masterd start-cluster`. If it runs, check `rest.bind-address` and the firewall.
  recovery-failed:
    meaning: >-
      A JobManager exited while it was taking over the jobs, and has not led since. The next
      failover to it will probably fail, too. The finding is only a warning while another leader
      answers.
    remedy: >-
      Check that its host has the files in `high-availability.storageDir`, and the same version of
      Flink. When it is a standby again, test it with `masterd switchover HOST:PORT --force`. If all
      JobManagers fail because a file of one job is lost or damaged, the finding names that job.
      Restore the file, or let the other jobs run with `masterd job dismiss ID`. If the file is a
      result, `ID_DIRTY.json`, delete it afterwards; in remote storage, you must find it yourself.
      For an application, run `masterd stop-cluster` and `masterd job upgrade` instead.
  rest-address-foreign:
    meaning: >-
      The leader publishes the address of another host of `conf/masters`, usually because
      `rest.address` was copied from there. Clients such as `bin/flink` use that address, so the
      finding is critical if it does not answer. An unknown address, such as that of a load
      balancer, is a warning only while both it and another JobManager do not answer.
    remedy: >-
      Write each host's own name in its `rest.address`, or remove that key. Then run `masterd
      rolling-restart`, with `--force` if a host is down.
  rest-unreadable:
    meaning: >-
      The leader's REST API does not list the jobs and TaskManagers, so masterd cannot tell whether
      jobs run.
    remedy: >-
      If Flink uses TLS, `masterd doctor` names the settings that masterd lacks. A new leader
      first recovers its jobs; if that lasts, read `masterd logs`. Replace a leader that hangs as for
      [`jobmanager-stuck`](reference/findings.md#jobmanager-stuck).
  slow-failover:
    meaning: >-
      masterd does not know the ZooKeeper session of a JobManager, and so cannot close it after a
      crash. A failover then waits for the session timeout.
    remedy: >-
      If Flink encrypts its connection to ZooKeeper, let masterd's relay do that instead. With
      Kerberos, give all ZooKeeper servers the same principal. See [Programs behind the
      relay](reference/zookeeper.md#programs-behind-the-relay).
  status-port-closed:
    meaning: >-
      The supervisor of a JobManager cannot open `masterd.flink.status-port`. Flink runs, but that
      supervisor serves no health checks and no metrics.
    remedy: >-
      Fix the cause that the finding names, such as a port that is in use. The supervisor tries
      again every 5 s. After a change of the configuration, run `masterd rolling-restart`.
  storage-not-shared:
    meaning: >-
      Two JobManagers have separate directories under the path of a storage, so one cannot recover
      the jobs of the other.
    remedy: >-
      Mount one network file system at that path on all hosts, or use a URL such as `hdfs://` or
      `s3://`. Move the leader's files there while the cluster is stopped.
  storage-unusable:
    meaning: >-
      A JobManager cannot write to a local storage directory, such as
      `high-availability.storageDir`.
    remedy: >-
      Check the mount and the permissions of that directory on its host.
  taskmanagers-crashing:
    meaning: >-
      A TaskManager has crashed at least twice in a row.
    remedy: >-
      Read `masterd logs`, and fix the cause. Each restart reads Flink's configuration again. If you
      change directories or ports, run `masterd stop-cluster` and `masterd start-cluster`.
  taskmanagers-dead:
    meaning: >-
      A TaskManager has exited, but the leader still lists it. Its tasks make no progress.
    remedy: >-
      Wait. Flink restarts the tasks after two failed heartbeats (`heartbeat.interval`).
  taskmanagers-missing:
    meaning: >-
      The cluster has fewer TaskManagers than `conf/workers` lists, so jobs may lack slots.
    remedy: >-
      Run `masterd start-cluster`, or Flink's scripts if they have started the cluster.
  taskmanagers-unregistered:
    meaning: >-
      masterd supervises a TaskManager that is not registered with the leader. This is normal for a
      moment after a start or a failover.
    remedy: >-
      masterd restarts a TaskManager that has exited or does not register again. If the finding
      lasts, read `masterd logs`.

Jobs of Flink:
  application-ended:
    meaning: >-
      The job of an [application](flink.md#application-mode) has finished, was cancelled, or has failed for
      good, and its cluster has ended with it. The finding is only a warning if the job has finished
      successfully. masterd also ends a job that has restored the wrong state, or whose record
      ZooKeeper has lost.
    remedy: >-
      `masterd logs` shows how the job ended. To continue with its state, run `masterd job resume`,
      or `masterd job upgrade` with another jar. To start without its state, run `masterd
      start-cluster --application -- ARGUMENTS`. If you no longer need it, run `masterd job dismiss ID`.
  application-without-job:
    meaning: >-
      The cluster of an application runs, but has no active job, so no data is processed. The main
      method may not have submitted the job yet. The finding is only a warning if the job has just finished successfully.
    remedy: >-
      If `masterd job upgrade` was interrupted, repeat it. Otherwise wait, and read `masterd logs`
      if the finding lasts.
  checkpoints-failing:
    meaning: >-
      The last three checkpoints of a job have failed. A failover would lose all progress since the
      last completed one.
    remedy: >-
      Check that all hosts can write to `execution.checkpointing.dir` and
      `high-availability.storageDir`, and read `masterd logs`.
  checkpoints-stale:
    meaning: >-
      A job has completed no checkpoint for three of its intervals and 30 s. A failover would lose
      all progress since the last one.
    remedy: >-
      In Flink's web UI, look for back pressure, blocked tasks and slow storage.
  jars-differ:
    meaning: >-
      A host has other jars than those with which the application was started. The job can fail at
      the next failover.
    remedy: >-
      Put the original jars back, and run `masterd rolling-restart`, because a daemon keeps the jars
      that it has opened. To change the job on purpose, use `masterd job upgrade`.
  job-upgrade-unfinished:
    meaning: >-
      `masterd job upgrade` is running, or was interrupted. The finding is critical while the upgrade keeps all daemons stopped.
    remedy: >-
      If the command no longer runs, repeat it. It continues the upgrade. If the job has ended after a checkpoint, run `masterd job resume` instead.
  jobs-failed:
    meaning: >-
      Flink has given up a job, and does not restart it.
    remedy: >-
      Fix the cause, and submit the job again from a savepoint or a retained checkpoint. The finding
      ends when a job of that name runs. If you no longer need the job, run `masterd job dismiss
      NAME`.
  jobs-interrupted:
    meaning: >-
      A job has restarted shortly after masterd froze or killed a JobManager, so masterd has
      probably caused the restart.
    remedy: >-
      If that host or ZooKeeper was only slow, raise `masterd.flink.lease` or
      `masterd.flink.unresponsive-timeout`. The finding ends after ten minutes.
  jobs-not-running:
    meaning: >-
      A job makes no progress, because it is starting or restarting, or its tasks wait for slots.
      The finding is critical for an application in which no task runs, and otherwise a warning.
    remedy: >-
      If the finding lasts, check the job's exceptions and the free slots in Flink's web UI.
  jobs-of-other-version:
    meaning: >-
      ZooKeeper holds jobs that another major version of Flink has stored. The installed Flink
      cannot recover them.
    remedy: >-
      Run the cluster with the previous Flink, and end each job with `bin/flink stop --savepointPath
      DIRECTORY ID`. With the new Flink, continue a job with `bin/flink run --fromSavepoint PATH`,
      or an application with `masterd job resume --from PATH`.
  jobs-restarting:
    meaning: >-
      A job has failed three times in five minutes, and has completed no checkpoint since. The finding also
      appears despite checkpoints if the job has failed on three occasions within 30 minutes. It then ends when
      the job has run for twice its usual time between failures, and for at least one minute.
    remedy: >-
      Read the job's exceptions in Flink's web UI, and fix their cause.
  jobs-unreadable:
    meaning: >-
      The leader lists the jobs, but does not return the checkpoints and exceptions of all of them.
      Other findings about jobs may be missing.
    remedy: >-
      If the finding lasts, check the load and the log of the leader.

#!/usr/bin/env bash
# Runs in the guest: sets up /opt/masterd for the unit template, and for `start-master`, which needs no systemd.
set -euo pipefail

cd /opt/masterd
./masterd init --configDir /tmp/init/conf host1:8081 --command 'sleep 1' --watchdog 2>&1 | grep 'was not opened'
cat >>conf/flink-conf.yaml <<'END'
masterd.jobmanager.command: sleep infinity
masterd.jobmanager.after-stop: test ! -e /run/fail-after-stop
masterd.jobmanager.after-stop-timeout: 8 s
masterd.jobmanager.watchdog: /dev/watchdog
masterd.jobmanager.watchdog-timeout: 28 s
END

useradd --system masterd
install -d -o masterd state
cp systemd/masterd-jobmanager@.service /etc/systemd/system
install -D -m 644 -t /etc/systemd/system/masterd-jobmanager@.service.d systemd/watchdog.conf
printf '[Service]\nWatchdogSec=0\n' >/etc/systemd/system/masterd-jobmanager@.service.d/slow.conf
systemctl daemon-reload

install /dev/stdin /usr/local/bin/start-master <<'END'
#!/bin/bash
cd /opt/masterd
setsid /opt/masterd/masterd jobmanager --webui-port 8081 \
  -D 'masterd.jobmanager.before-start=mount -t tmpfs none /mnt' \
  -D 'masterd.jobmanager.after-stop=sh -c "! mountpoint -q /mnt || umount /mnt"' &>>/var/log/master.log &
echo $! >/run/master.pid
END

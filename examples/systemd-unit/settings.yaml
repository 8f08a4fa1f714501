masterd.jobmanager.before-start: systemctl start var-www.mount
masterd.jobmanager.command: conf/masterd-unit.sh run nginx.service
masterd.jobmanager.after-stop: conf/masterd-unit.sh kill nginx.service var-www.mount
masterd.jobmanager.watchdog: /dev/watchdog
masterd.jobmanager.ready: "80"

masterd.jobmanager.before-start: systemctl start var-www.mount
masterd.jobmanager.command: /usr/local/bin/masterd-unit run nginx.service
masterd.jobmanager.after-stop: /usr/local/bin/masterd-unit kill nginx.service var-www.mount
masterd.jobmanager.watchdog: /dev/watchdog
masterd.jobmanager.ready: "80"

masterd.jobmanager.units: srv-db.mount postgresql@15-main shop nginx
masterd.jobmanager.watchdog: /dev/watchdog
masterd.jobmanager.ready: http://localhost/

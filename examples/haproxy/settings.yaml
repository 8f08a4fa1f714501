# With -W, HAProxy hands its listening sockets to the new processes of a reload.
masterd.jobmanager.command: /usr/sbin/haproxy -W -db -f conf/proxy.cfg
masterd.jobmanager.validate: /usr/sbin/haproxy -c -f conf/proxy.cfg
masterd.jobmanager.reload-signal: SIGUSR2
masterd.jobmanager.ready: http://127.0.0.1:80/haproxy-health

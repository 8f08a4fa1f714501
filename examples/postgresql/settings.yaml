masterd.jobmanager.command: /usr/lib/postgresql/15/bin/postgres -D /srv/shared/postgresql -p 5432 -k ''
# After a crash, this file has a PID of another host, which can belong to any process here.
masterd.jobmanager.before-start: rm -f /srv/shared/postgresql/postmaster.pid
# The port accepts connections during the recovery, too.
masterd.jobmanager.ready: "exec: /usr/lib/postgresql/15/bin/pg_isready -h localhost -p 5432"
masterd.jobmanager.ready-timeout: 10 min
masterd.jobmanager.address: "5432"
# The fast shutdown. After SIGTERM, PostgreSQL would wait for all clients to disconnect.
masterd.jobmanager.stop-signal: SIGINT

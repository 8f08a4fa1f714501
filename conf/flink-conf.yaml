# An example cluster with two masters, one worker and one ZooKeeper server on this machine.
# `masterd check-config` prints the effective values, where each one is set, and all errors.

# --- High availability ---------------------------------------------------------------------------

# NONE (one master, no ZooKeeper), zookeeper, or the path of a module with your own factory.
high-availability: zookeeper

# Addresses of the ZooKeeper servers: host:port, separated by commas.
high-availability.zookeeper.quorum: localhost:2181

# Parent znode of all clusters that use these ZooKeeper servers.
high-availability.zookeeper.path.root: /flink

# Must be different for each cluster that uses these ZooKeeper servers. Clusters with the same ID become one cluster.
high-availability.cluster-id: /cluster_one

# Storage of the state that a new leader recovers. A relative path is below the installation, and works only if all
# masters run on one machine. Masters on several hosts need shared storage, for example hdfs:///flink/recovery, or
# "zookeeper:" for up to 32 MiB (masterd.storage.zookeeper.max-size). `masterd state move` changes the storage.
high-availability.storageDir: state/recovery

# Port for connections from workers: one port, a list, or ranges. Each master uses the first free port. Default: 0, any
# free port.
# high-availability.jobmanager.port: 50010,50011,50020-50025

# Time without contact after which ZooKeeper lets another master lead. The server limits it to 2 to 20 ticks. Default:
# 60 s, which a server with ticks of 2 s reduces to 40 s.
high-availability.zookeeper.client.session-timeout: 10 s

# tickTime in the zoo.cfg of the ZooKeeper servers, used to calculate leases. Must not be lower. Default: 2 s.
# masterd.zookeeper.tick-time: 2 s

# The server that bin/zookeeper.sh starts: embedded (masterd's own server, which cannot be part of an ensemble), apache
# or auto. With auto, a single server keeps the kind of its data. A new one is embedded, unless the host has its own
# Apache ZooKeeper (ZOOKEEPER_HOME, or Debian's package). Default: auto.
# masterd.zookeeper.server: auto

# --- State ---------------------------------------------------------------------------------------

# The leader's command can store state entries through its master: see the environment variables MASTERD_STATE_URL and
# MASTERD_STATE_TOKEN_FILE. Number of versions to keep of each entry, and maximum size of an entry:
# masterd.state.history: 3
# masterd.state.max-size: 256 mb

# Entries that the command needs, separated by commas. A master that cannot read one of them gives up leadership.
# masterd.state.required: checkpoint, topology

# Files and directories that are restored before the leader's command starts, and saved when they change.
# masterd.jobmanager.files: /var/lib/queue/jobs.json, /var/lib/queue/keys/
# masterd.jobmanager.files-interval: 1 s
# masterd.jobmanager.files-numeric-owners: false

# Timeout for checking the state before a new leader starts its command.
# masterd.state.recover-timeout: 10 s

# Time after which the leader deletes unreferenced data from the storage.
# masterd.state.collect-grace: 1 h

# Time without progress after which a storage operation fails.
# masterd.storage.timeout: 30 s

# For an s3:// storageDir. If the keys are not set here, the environment variables AWS_ACCESS_KEY_ID and
# AWS_SECRET_ACCESS_KEY are used. For an hdfs:// storageDir, the name nodes are read from HADOOP_CONF_DIR, or set
# masterd.storage.hdfs.conf-dir or masterd.storage.hdfs.namenodes.
# s3.endpoint: http://minio.example:9000
# s3.endpoint.region: us-east-1
# s3.access-key: somebody
# s3.secret-key: something
# s3.path.style.access: true
# s3.connection.ssl.enabled: true
# s3.endpoint.fips: false
# s3.encryption.algorithm: SSE-KMS
# s3.encryption.key: alias/masterd

# File with temporary S3 credentials, instead of the keys above. It can be replaced at any time.
# masterd.storage.s3.credentials-file: /etc/masterd/s3.credentials
# masterd.storage.s3.profile: default

# For S3 or HDFS servers with a private CA or client certificates. For Apache Knox, see docs/reference/storage.md.
# masterd.storage.tls.ca-file: /etc/masterd/storage-ca.pem
# masterd.storage.tls.cert-file: /etc/masterd/client.pem
# masterd.storage.tls.key-file: /etc/masterd/client.key

# A file with one token per line: its name, its roles (read, operate, worker), and at least 16 characters; see
# docs/security.md#tokens-and-roles. Without this file, workers need no token, and only the leader's command can change entries.
# masterd.token-file: conf/tokens
# With false, status, events and metrics require a token, too.
# masterd.anonymous-read: true

# A directory with one file per secret, named like its key, such as s3.secret-key.
# masterd.secrets-dir: secrets
# The user of the leader's command, and the environment variables with secrets that commands inherit.
# masterd.jobmanager.user: app
# masterd.command.secrets: DB_PASSWORD

# --- Addresses -----------------------------------------------------------------------------------

# Accept connections from this machine only. For masters on several hosts, remove both lines: the masters then listen on
# all interfaces, and publish the host names from conf/masters.
jobmanager.bind-host: localhost
rest.bind-address: localhost

# Behind a reverse proxy: the URL of each master, and how other hosts connect to the proxy. See docs/security.md#reverse-proxy.
# masterd.rest.public-url: https://ops.example/masterd/{host}
# masterd.rest.proxy.ca-file: /etc/masterd/tls/ca.pem
# masterd.rest.proxy.password-file: /etc/masterd/proxy-password

# For each port of a master. At a limit, the oldest connection is closed.
# masterd.http.max-connections: 4096
# masterd.http.max-connections-per-address: 2048

# --- HTTPS ---------------------------------------------------------------------------------------

# The web port. Replaced files are used without a restart.
# security.ssl.rest.enabled: true
# security.ssl.rest.authentication-enabled: false
# masterd.rest.tls.cert-file: /etc/masterd/tls/host.pem
# masterd.rest.tls.key-file: /etc/masterd/tls/host.key
# masterd.rest.tls.ca-file: /etc/masterd/tls/ca.pem

# The RPC port, for workers and the state.
# security.ssl.internal.enabled: true
# masterd.internal.tls.authentication-enabled: true
# masterd.internal.tls.cert-file: /etc/masterd/tls/host.pem
# masterd.internal.tls.key-file: /etc/masterd/tls/host.key
# masterd.internal.tls.ca-file: /etc/masterd/tls/ca.pem

# Both ports at once.
# security.ssl.enabled: false

# For one certificate that all hosts share: check its fingerprint instead of the host name.
# security.ssl.verify-hostname: true
# security.ssl.rest.cert.fingerprint: 00:11:22:33:44:55:66:77:88:99:AA:BB:CC:DD:EE:FF:00:11:22:33
# security.ssl.internal.cert.fingerprint: 00:11:22:33:44:55:66:77:88:99:AA:BB:CC:DD:EE:FF:00:11:22:33

# --- Secured ZooKeeper ---------------------------------------------------------------------------

# TLS, with PEM files. The quorum must name the secureClientPort of each server.
# masterd.zookeeper.tls.enabled: true
# masterd.zookeeper.tls.ca-file: /etc/masterd/ca.pem
# masterd.zookeeper.tls.cert-file: /etc/masterd/host.pem
# masterd.zookeeper.tls.key-file: /etc/masterd/host.key
# masterd.zookeeper.tls.verify-hostname: true

# SASL, with the password or keytab of a JAAS file, or with the Kerberos login below.
# masterd.zookeeper.sasl.jaas-file: /etc/masterd/jaas.conf
# masterd.zookeeper.sasl.required: true
# zookeeper.sasl.disable: false
# zookeeper.sasl.service-name: zookeeper
# zookeeper.sasl.login-context-name: Client

# --- Kerberos ------------------------------------------------------------------------------------

# Login for ZooKeeper and HDFS. Without a keytab, the tickets from kinit are used. ZooKeeper uses the login only if the
# contexts include Client.
# security.kerberos.login.keytab: /etc/masterd/masterd.keytab
# security.kerberos.login.principal: masterd@EXAMPLE.COM
# security.kerberos.login.use-ticket-cache: true
# security.kerberos.login.contexts: Client
# security.kerberos.krb5-conf.path: /etc/krb5.conf

# --- Commands ------------------------------------------------------------------------------------

# Command that runs only on the leader. It is started when a master becomes the leader, and stopped before another
# master can lead. Write the program and its arguments separated by blanks, or as a list. No shell is used, so $HOME, *
# and | have no special meaning. Do not use secrets as arguments, because all users of the machine can see them.
# masterd.jobmanager.command: ["java", "-jar", "lib/a master.jar"]

# Instead of a command: systemd services, mounts, sockets and timers, in the order of their start.
# masterd.jobmanager.units: srv-db.mount postgresql@15-main nginx

# Health check of the leader's command: a port, a URL, or another command that exits with 0. The leader is published
# after the first successful check, and the check is repeated while it leads. Default: no health check.
# masterd.jobmanager.ready: https://localhost:9000/ready
# masterd.jobmanager.ready-ca-file: conf/app-ca.pem
# masterd.jobmanager.ready-timeout: 60 s
# masterd.jobmanager.health-interval: 5 s
# masterd.jobmanager.health-timeout: 5 s
# masterd.jobmanager.health-failures: 3

# Host check, which all masters run all the time, also without a command. A leader that fails it switches over to a
# standby that passes: see docs/who-leads.md#host-check. Default: no host check.
# masterd.jobmanager.check: https://localhost/health
# masterd.jobmanager.check-ca-file: conf/app-ca.pem
# masterd.jobmanager.check-interval: 1 s
# masterd.jobmanager.check-timeout: 1 s
# masterd.jobmanager.check-failures: 3
# masterd.jobmanager.check-successes: 1

# With hot, the command starts on every master, and must wait for its activation: see docs/program.md#hot-standbys.
# masterd.jobmanager.standby: cold

# The signal that stops the command, and the time until SIGKILL in a planned stop.
# masterd.jobmanager.stop-signal: SIGTERM
# masterd.jobmanager.stop-timeout: 90 s
# masterd.jobmanager.unreachable-stop-timeout: 10 s

# Tests the files of the command before a reload, a restart or a planned move. It must also work on a standby.
# masterd.jobmanager.validate: /opt/app/bin/master --check
# masterd.jobmanager.validate-timeout: 30 s

# The signal of `masterd program reload`.
# masterd.jobmanager.reload-signal: SIGHUP

# The time until SIGKILL if the lease is about to end. It must fit into the lease; check-config rejects higher values.
# Default: a quarter of the session timeout.
# masterd.jobmanager.stop-grace: 2 s

# Hooks around each run of the command. The second one also runs after a crash, and must be safe to repeat.
# masterd.jobmanager.before-start: bin/attach-volume
# masterd.jobmanager.before-start-timeout: 60 s
# masterd.jobmanager.after-stop: bin/detach-volume
# masterd.jobmanager.after-stop-timeout: 2 s

# Resets the leader's host if it hangs, or if after-stop fails. With these examples, it needs a session timeout of 21 s.
# masterd.jobmanager.watchdog: /dev/watchdog
# masterd.jobmanager.watchdog-timeout: 5 s

# The fence agent with which a new leader switches off a host that may still hold the service.
# conf/fence/HOST has its options for each master. The fallback is only for physical hosts.
# masterd.jobmanager.fence-agent: fence_ipmilan
# masterd.jobmanager.fence-wait: 60 s
# masterd.jobmanager.fence-fallback: none

# With a fence agent, none lets the lease end before the reset by the watchdog, which allows a short session timeout.
# masterd.jobmanager.watchdog-reserve: always

# A command that exits is restarted after a delay, which doubles each time. If it exits three times in a row before it
# is stable, and another master can lead, this one gives up leadership and lets the others go first for the cool-down.
# masterd.jobmanager.restart-delay: 1 s
# masterd.jobmanager.restart-delay-max: 30 s
# masterd.jobmanager.restart-attempts: 3
# masterd.jobmanager.stable-after: 60 s
# masterd.jobmanager.cool-down: 1 min

# For a command that uses ZooKeeper itself: it connects to 127.0.0.1:2281 (with several servers also to 127.0.0.2:2281
# and so on), and its sessions are closed as soon as it is dead, so that its successor does not wait until they expire.
# masterd.jobmanager.zookeeper-port: 2281

# Port of the leader's program, which is published with the name of its host. Each worker can forward a local port to
# it; during a failover, new connections wait for the next leader.
# masterd.jobmanager.address: 9000
# masterd.taskmanager.forward: 127.0.0.1:9001
# masterd.forward.hold-timeout: 30 s

# Addresses that move to the leader's host. The masters need CAP_NET_ADMIN and CAP_NET_RAW.
# masterd.jobmanager.virtual-ip: 10.0.0.9/24 on eth0, fd00::9/64 on eth0

# With guard, they need only the last 0.1 s of a lease instead of 2.3 s: see docs/clients.md.
# masterd.jobmanager.virtual-ip-removal: kernel

# Command that runs on each worker, and what happens to it when the leader changes: restart, signal (SIGHUP) or none.
# masterd.taskmanager.command: bin/worker --threads 4
# masterd.taskmanager.on-leader-change: restart
# masterd.taskmanager.stop-signal: SIGTERM
# masterd.taskmanager.stop-timeout: 90 s
# masterd.taskmanager.stop-grace: 90 s
# masterd.taskmanager.restart-delay: 1 s
# masterd.taskmanager.restart-delay-max: 30 s
# masterd.taskmanager.stable-after: 60 s

# The output of commands is written to files in the log directory. Size at which a file is rotated; env.log.max is the
# number of old files to keep.
# masterd.command.log-size: 64 mb

# --- Configuration drift --------------------------------------------------------------------------

# Further files and directories that masters compare. masterd does not copy them.
# masterd.drift.paths: /etc/nginx

# Keys and files that are meant to differ between masters.
# masterd.drift.ignore: masterd.jobmanager.command, conf/node.ini

# --- Drills --------------------------------------------------------------------------------------

# Whether `masterd drill` is allowed to cause failovers in this cluster to measure them.
# masterd.drill.allowed: true

# With a real Apache Flink: a JobManager that does not answer HTTP for this time is killed and restarted.
# masterd.flink.unresponsive-timeout: 30 s

# With a real Apache Flink: the port or range of health checks, status and metrics. Default: none.
# masterd.flink.status-port: 9081-9082

# --- Scripts -------------------------------------------------------------------------------------

# Whether start-cluster.sh installs masterd on new hosts and starts the servers of zoo.cfg, and
# stop-cluster.sh stops them.
# masterd.cluster.managed: true

# Directories for pid files and log files (defaults: run and log in the installation), and the number of old log files
# to keep for each daemon (default: 10).
# env.pid.dir: /run/masterd
# env.log.dir: /var/log/masterd
# env.log.max: 10

# SSH options for the other hosts in conf/masters, conf/workers and conf/zoo.cfg.
# env.ssh.opts: -p 2222

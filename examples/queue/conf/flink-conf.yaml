# The example queue with two masters and a worker on this machine.
high-availability: zookeeper
high-availability.zookeeper.quorum: localhost:2181
high-availability.zookeeper.client.session-timeout: 10 s
high-availability.cluster-id: /queue
high-availability.storageDir: "zookeeper:"
jobmanager.bind-host: localhost
rest.bind-address: localhost

masterd.jobmanager.command: node examples/queue/master.mjs --host 127.0.0.1 --port 7000 --log state/queue/completed.log
masterd.jobmanager.standby: hot
masterd.jobmanager.ready: "7000"
masterd.jobmanager.address: 127.0.0.1:7000
masterd.jobmanager.files: state/queue/

# Clients and the worker's command use this port, which always leads to the leader.
masterd.taskmanager.forward: 127.0.0.1:7001
masterd.taskmanager.command: node examples/queue/worker.mjs 127.0.0.1:7001
masterd.taskmanager.on-leader-change: none

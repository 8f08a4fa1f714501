# Redis with two masters on this machine.
high-availability: zookeeper
high-availability.zookeeper.quorum: localhost:2181
high-availability.zookeeper.client.session-timeout: 10 s
high-availability.cluster-id: /redis
high-availability.storageDir: "zookeeper:"
jobmanager.bind-host: localhost
rest.bind-address: localhost

masterd.jobmanager.command: sh -c 'mkdir -p state/redis && exec redis-server examples/redis/redis.conf'
# Redis accepts connections while it still loads its files.
masterd.jobmanager.ready: "exec: redis-cli -e -p 6380 dbsize"
masterd.jobmanager.address: 127.0.0.1:6380
masterd.jobmanager.files: state/redis/

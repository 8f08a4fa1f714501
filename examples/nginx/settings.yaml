masterd.jobmanager.command: /usr/sbin/nginx -p . -c conf/nginx.conf -e stderr -g 'daemon off;'
# This is `nginx -t`. Its last step binds the addresses, so on a standby, error 99 for a virtual one is accepted.
masterd.jobmanager.validate: sh -c 'out=$(/usr/sbin/nginx -t -p . -c conf/nginx.conf -e stderr 2>&1) && exit; for ip in $MASTERD_VIRTUAL_IPS; do case $out in *"to $ip:"*"(99:"* | *"to [$ip]:"*"(99:"*) exit 0;; esac; done; echo "$out"; exit 1'
masterd.jobmanager.ready: "8080"
masterd.jobmanager.address: "8080"
# nginx finishes its open requests, for at most worker_shutdown_timeout.
masterd.jobmanager.stop-signal: SIGQUIT

#!/usr/bin/env bash
# Runs in a guest of unit_kinds.sh: configures WireGuard and a container, and starts the observers.
set -euo pipefail

install -m 600 /dev/stdin /etc/wireguard/wg0.conf <<END
[Interface]
PrivateKey = $(wg genkey)
Address = 10.80.0.1/24
END

mkdir /tmp/image
cp /bin/busybox /tmp/image
hostname >/tmp/image/index.html
printf 'FROM scratch\nCOPY . /\n' >/tmp/image/Containerfile
podman build --quiet --tag web /tmp/image
cat >/etc/systemd/system/web.service <<'END'
[Service]
Type=notify
NotifyAccess=all
Delegate=yes
KillMode=mixed
ExecStart=/usr/bin/podman run --name web --replace --rm --detach --sdnotify=conmon --cgroups=split --pull=never \
  --network=host localhost/web /busybox httpd -f -p 0.0.0.0:8000
ExecStop=/usr/bin/podman rm --force --ignore --time 0 web
END
systemctl daemon-reload

report() { echo "${HOSTNAME} $1"; }
listens() { [[ "${sockets}" == *":$1 00000000:0000 0A"* ]]; } # HEXADECIMAL PORT
has_process() { read -r _ <"/sys/fs/cgroup/system.slice/$1/cgroup.procs"; }

# Unlike sleep, this needs no new process, which is expensive in an emulator.
exec {silence}<> <(:)
pause() { ! read -r -t "$1" -u "${silence}"; } # SECONDS

observe() {
  while pause 0.5; do
    read -r -d '' sockets </proc/net/tcp || true
    if [[ -e /sys/class/net/wg0 ]]; then report wireguard; fi
    if [[ -s /run/timer ]]; then report timer; fi
    if listens 1F40; then report container; fi
    if listens 006F; then report socket; fi
    if has_process rpcbind.service; then report service; fi
    if has_process certbot.service; then report job; fi
  done
}

# Regular calls of systemctl would take most of the processor.
follow_timer() {
  local message
  journalctl --follow --output cat UNIT=certbot.timer | while read -r message; do
    case "${message}" in
      Started*) echo active >/run/timer ;;
      *Deactivated*) : >/run/timer ;;
    esac
  done
}

exec >/dev/virtio-ports/observer 2>/dev/null
observe </dev/null &
follow_timer </dev/null &

#!/bin/bash
# Prints who has the virtual IP addresses. The kernel asks the neighbors, because that needs neither root nor arping.
# shellcheck disable=SC2154 # readHostFacts() prepends the variables and host_facts.sh.
ask_neighbors() { # ADDRESS [INTERFACE]
  [[ -z $(ip address show to "$1" ${zone:+dev "$zone"}) ]] || return
  # An ordinary user cannot flush the cache, and waits up to 8 s until the kernel has verified an old entry.
  ip neighbour flush to "$1" ${zone:+dev "$zone"}
  # Outside the subnets of the host, no ordinary packet goes to a neighbor.
  [[ -z $2 ]] || ip neighbour add "$1" dev "$2" nud none use || timeout 1 ping -r -c 1 -I "$2" "$1"
  [[ $(ip route get "$1") == *' via '* ]] || echo >"/dev/udp/$1/9"
  for ((look = 0; look < 50; look++)); do
    sleep 0.2
    case $(ip neighbour show to "$1" ${zone:+dev "$zone"}) in
      *STALE* | *DELAY* | *PROBE*) ;;
      *INCOMPLETE*) ((look < 6)) || break ;;
      *) break ;;
    esac
  done
}

network_fact() { ip "$@" 2>/dev/null | while TMOUT=0 read -r line; do fact network "$line"; done; }

inspect_address() { # ADDRESS [INTERFACE]
  # The same link-local address on another interface is no conflict.
  local zone=
  [[ ${1,,} != fe[89ab]?:* ]] || zone=$2
  ask_neighbors "$@" >/dev/null 2>&1
  network_fact -statistics neighbour show to "$1" ${zone:+dev "$zone"} nud reachable
  network_fact -oneline address show to "$1" ${zone:+dev "$zone"}
}

if ((${#virtual_ips[@]} > 0)); then
  PATH=$PATH:/usr/sbin:/sbin
  network_fact -oneline link show
  for virtual_ip in "${virtual_ips[@]}"; do
    inspect_address "${virtual_ip% *}" "${virtual_ip#* }" &
    inquiries+=($!)
  done
  wait "${inquiries[@]}"
fi
true

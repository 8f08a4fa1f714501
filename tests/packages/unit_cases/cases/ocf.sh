# shellcheck shell=bash disable=SC2154
# The unit of docs/pacemaker.md, with the unchanged agent of Debian's package.

has_route() { [[ -n "$(ip -n "host$1" route show 192.0.2.0/24)" ]]; }
route_moves_to() { moves_to "$1" && has_route "$1" && not has_route $((3 - $1)); }

case_ocf_agent() {
  local n
  for n in 1 2; do dpkg-deb --fsys-tarfile .cache/ocf/*.deb | on "${n}" tar -C / -x ./usr/lib/ocf; done
  on_both "set -e; $(perl -0ne 'print /^```sh\n(.*?)^```/ms' docs/pacemaker.md | sed 's/10\.0\.0\./10.77.0./')"
  cluster --unit={shop-route,app} --ready "$(grep -Po -- "--ready '\K[^']+" docs/pacemaker.md)"
  on 2 systemctl start shop-route
  route_moves_to 1
  crash_master 1
  route_moves_to 2
  is_healthy
  ip -n host2 route delete 192.0.2.0/24
  route_moves_to 1
}

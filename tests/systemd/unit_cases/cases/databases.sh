# shellcheck shell=bash disable=SC2154
# Debian's MariaDB, Redis and nginx, with their own units. MariaDB's data is on the disk.

# The packages are only unpacked, so this includes what their scripts would do.
install_databases() {
  uninstall
  on_both "set -e
    hostname >/var/www/html/index.html
    useradd --system redis && install -d -o redis -g redis /var/{lib,log}/redis && chown -R redis: /etc/redis
    useradd --system mysql && ln -s mariadb.cnf /etc/mysql/my.cnf && ln -s data /srv/db
    touch /etc/mysql/debian.cnf && install -d -o mysql /run/mysqld
    printf '[mysqld]\ndatadir=/srv/db/mysql\ninnodb_log_file_size=8M\n' >/etc/mysql/mariadb.conf.d/99-disk.cnf
    mount /srv/data && mariadb-install-db --user=mysql --skip-test-db >/dev/null && umount /srv/data"
}

databases() {
  on 1 test -e /srv/db || install_databases
  cluster --unit={srv-data.mount,mariadb,redis-server,nginx} --ready http://localhost/
}

sql() { on 1 mariadb --skip-column-names <<<"$1"; }

# Redis writes these keys to its disk only in an orderly stop.
case_frozen_nginx() {
  local keys since
  databases
  printf 'set key%s 1\n' {1..100} | on 1 redis-cli >/dev/null
  on 1 systemctl kill --signal STOP nginx
  since="${SECONDS}"
  not is_served_by 1 80
  wait_for 180 is_served_by 2 80
  echo "host2 serves after $((SECONDS - since)) s"
  # The hosts of this test share no data.
  run ./masterd switchover --to host1:8081
  keys="$(on 1 redis-cli dbsize)"
  echo "Redis has ${keys} of 100 keys"
  ((keys == 100))
}

case_repair() {
  local steps
  steps="$(perl -0ne 'print $1 if /^```sh\n([^`]*aria_chk[^`]*)```/m' docs/program.md)"
  databases
  sql 'create database shop; use shop; create table orders (id int primary key) engine=Aria;
    insert into orders select seq from seq_1_to_1000; flush tables'
  on 1 dd if=/dev/urandom of=/srv/db/mysql/shop/orders.MAI bs=8k seek=1 count=1 conv=notrunc status=none
  [[ "$(sql 'check table shop.orders')" == *Corrupt* ]]
  on 1 "set -e; cd /opt/masterd; ${steps}" &>"${OUTPUT}"
  said "recovering .*shop/orders"
  [[ "$(sql 'check table shop.orders; select count(*) from shop.orders')" == *$'\tOK\n1000' ]]
  is_served_by 1 80
}

#!/usr/bin/env bash
# The guest of check.sh runs this script at both of its boots. The first boot installs the old
# package and upgrades it. The second one tries the new units. The market has TLS.
set -Eeu
[ -e /root/new.deb ] || { echo "this script changes the system: run check.sh instead" >&2; exit 2; }
file=/etc/exchange/replica-1.toml
cd /etc

step() { printf -- '-- %s\n' "$*"; }
fail() {
  echo "FAILED: $*"
  journalctl --no-pager -n 40 -u 'exchange*'
  exit 1
}
trap 'fail "line $LINENO: $BASH_COMMAND"' ERR

fails() { ! "$@" || fail "this has succeeded: $*"; }
as() { setpriv --reuid "$1" --regid "$1" --init-groups -- "${@:2}"; }
eventually() {
  local end=$((SECONDS + 120))
  until "$@" > /tmp/attempt 2>&1; do
    [ $SECONDS -lt $end ] || fail "$*: $(cat /tmp/attempt)"
    sleep 2
  done
}
# logged UNIT PRIORITY TEXT looks for a line of this boot that has at least that priority.
logged() { journalctl -b -o cat -u "$1" -p "$2" | grep -q "$3"; }
# serves PORT PATH TEXT looks for a text in an HTTP answer.
serves() { (printf 'GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n' "$2" >&0; grep -q "$3") <> "/dev/tcp/127.0.0.1/$1"; }
trades() {
  echo 'buy ABC 1@10.00 ioc' | EXCHANGE_PASSWORD=w7kq2m as "$1" exchange client --patience 60s \
    --ouch /run/exchange/replica-1.ouch.sock --username MINE
}
certify() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 99 -subj "/CN=$1" \
    -keyout "exchange/$1.key" -out "exchange/$1.pem" "${@:2}" 2> /dev/null
}
# renew makes a certificate whose key belongs to root.
renew() {
  rm -f exchange/replica-1.key
  certify replica-1 -CA exchange/authority.pem -CAkey exchange/authority.key \
    -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:replica-1.exchange
}
reloads() {
  renew
  fails systemctl reload exchange@1
  chown exchange exchange/replica-1.key
  systemctl reload exchange@1
  eventually logged exchange@1 info 'replication.tls_certificate.*configuration reloaded'
}

first_boot() {
  step "install the old package"
  dpkg -i /root/old.deb
  exchange config print-defaults --short --hosts 127.0.0.1 --dir /var/lib/exchange |
    sed '/^replication.allow_plain/d; s/replication="[^"]*"/&, admin="127.0.0.1:9191", ouch="127.0.0.1:9111"/' > $file
  cat >> $file <<'SETTINGS'
replication.tls_certificate = '/etc/exchange/replica-1.pem'
replication.tls_key = '/etc/exchange/replica-1.key'
replication.tls_authority = '/etc/exchange/authority.pem'
access.metrics_networks = ['127.0.0.1']
gateway.rings = '/run/exchange'
ouch_accounts = [{username='MINE', participant='FIRM1', password='w7kq2m'}]
timing.heartbeat_interval = '100ms'
limits.orders = 10000
limits.client_ids = 40000
SETTINGS
  certify authority
  renew
  chown exchange exchange/replica-1.key
  useradd --user-group --groups exchange earlier
  systemctl enable --now exchange@1
  eventually exchange found -c $file
  eventually exchange status -c $file
  pid=$(systemctl show -P MainPID exchange@1)

  step "upgrade, and reload the old program"
  dpkg -i /root/new.deb
  reloads
  useradd --user-group --groups exchange-rings customer
  trades customer
  [ "$(systemctl show -P MainPID exchange@1)" = "$pid" ]
  touch /root/upgraded
  systemctl reboot
}

second_boot() {
  step "after the reboot, only the replica runs"
  eventually exchange status -c $file
  fails systemctl is-active exchange-backup@1.timer exchange-bridge@1

  step "reload, and the priorities of the log"
  reloads
  logged exchange@1 warning '"level":"error".*not reloaded'
  fails logged exchange@1 warning '"level":"info"\|^reloaded'

  step "rings"
  trades customer
  trades earlier
  fails as customer cat $file
  fails as daemon ls /run/exchange
  exchange doctor -c $file | grep "^warning.*(earlier).*read $file"

  step "the bridge"
  systemd-run nats-server --jetstream --addr 127.0.0.1 --port 4333 --http_port 8222
  printf 'NATS_URL=nats://127.0.0.1:4333\nBRIDGE_FLAGS=--stream CHECKED\n' > exchange/bridge-1.env
  chmod 600 exchange/bridge-1.env
  systemctl enable --now exchange-bridge@1
  eventually serves 8222 /jsz '"messages": [1-9]'
  serves 8222 '/jsz?streams=true' CHECKED

  step "the backup, and a restore by root"
  systemctl enable --now exchange-backup@1.timer
  systemctl list-timers | grep exchange-backup@1.service
  systemctl start exchange-backup@1
  serves 9151 /metrics ^exchange_backup_timestamp_seconds
  fails logged exchange-backup@1 warning '^[^-]'
  systemctl stop exchange@1
  mv /var/lib/exchange/{replica-1.journal,old}
  exchange restore /var/backups/exchange/replica-1/* -c $file
  systemctl start exchange@1
  eventually exchange status -c $file
  as customer ls /run/exchange

  step "a purge stops all units, and leaves the backups"
  dpkg --purge exchange
  fails systemctl is-active exchange@1 exchange-backup@1.timer exchange-bridge@1
  fails compgen -G '/etc/systemd/system/*.wants/exchange*'
  ls /var/backups/exchange/replica-1
  step passed
  systemctl poweroff --force
}

if [ -e /root/upgraded ]; then second_boot; else first_boot; fi

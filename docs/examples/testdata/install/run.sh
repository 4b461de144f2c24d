#!/bin/bash
# usage: run.sh PROGRAM STEPS, from TestInstallationAsPrinted. STEPS has the manual's blocks.
#
# A host is a network namespace with a root directory of its own, in which the real dpkg installs
# the package. The folders own and host have small substitutes for the tools that the operator's
# machine and the hosts lack here.
set -euo pipefail
[ $$ = 1 ] || { echo "this script needs namespaces of its own; run it with go test" >&2; exit 2; }
here=$(cd "$(dirname "$0")" && pwd)
steps=$2
export PROGRAM=$1 PACKAGING=$here/../../../../packaging WORK=$steps/work
export PATH=$here/own:$WORK/bin:/usr/sbin:/usr/bin:/sbin:/bin
umask 022

fail() { echo "FAILED: $*" >&2; exit 1; }
printed() { bash -euxo pipefail "$steps/$1"; }

# eventually repeats a command until it succeeds. The test's timeout ends the wait.
eventually() {
  echo "waiting for: $*"
  until "$@"; do sleep 0.1; done
}

add_host() {
  local address=10.0.0.$1 root=$WORK/10.0.0.$1 dir
  mkdir -p "$root"/{dev,proc,root,run,srv} "$root"/var/{backups,log,lib/dpkg}
  mkdir -m 1777 "$root/tmp"
  for dir in bin etc lib lib64 sbin usr; do
    if [ -L "/$dir" ]; then
      cp -P "/$dir" "$root"
    elif [ -d "/$dir" ]; then
      mkdir -p "$root/$dir" "$root.$dir"/{upper,work}
      mount -t overlay -o "lowerdir=/$dir,upperdir=$root.$dir/upper,workdir=$root.$dir/work" overlay "$root/$dir"
    fi
  done
  rm -rf "$root/etc/exchange" # this machine may have an installation
  mount --rbind /dev "$root/dev"
  mount -t tmpfs tmpfs "$root/dev/shm"
  mount -t proc proc "$root/proc"
  install "$here/host/systemctl" "$root/usr/bin/systemctl"
  ip netns add "$address"
  ip link add "host$1" type veth peer eth0 netns "$address"
  ip -n "$address" address add "$address/24" dev eth0
  ip -n "$address" link set eth0 up
  ip -n "$address" link set lo up
  plug_in "$1"
}

plug_in() { ip link set "host$1" master switch up; }

all_vote() {
  [ "$(ssh root@10.0.0.1 exchange admin member list -c /etc/exchange/replica-1.toml |
    grep -cE ' yes +(leader|follower) ')" = 3 ]
}

# orders prints pairs of orders that trade with each other, until the file named stop exists.
orders() {
  until [ -e stop ]; do
    printf 'buy ABC 1@10.00\nsell ABC 1@10.00\n' | tee -a sent
    sleep 0.1
  done
}
fills() { grep -c 'filled 1@10.00' reports || true; }
more_fills_than() { [ "$(fills)" -gt "$1" ]; }
still_trades() { eventually more_fills_than "$(fills)"; }

# shows HOST PORT FILE checks that a port has the certificate in the host's folder.
shows() {
  curl -sS --noproxy '*' --cacert venue/authority.pem -o /dev/null -w '%{certs}' "https://$1:$2/healthz" > shown
  grep -qF -e "$(sed -n 2p "venue/$1/$3")" shown # this line has the serial number
}
renewed() {
  eventually shows "$1" "925$2" server.pem
  eventually shows "$1" "919$2" "replica-$2.pem"
  curl -fsS --noproxy '*' --cacert venue/authority.pem --resolve "exchange:925$2:$1" "https://exchange:925$2/healthz"
}

mkdir "$WORK"
mount -t tmpfs tmpfs "$WORK"
mount -t tmpfs tmpfs /run
mount -t proc proc /proc
cd "$WORK"
trap 'exit 1' INT
trap '[ $? = 0 ] || tail -n 25 reports ./*/var/log/exchange*' EXIT
ip link add switch up type bridge
ip address add 10.0.0.100/24 dev switch
for n in 1 2 3 7; do add_host $n; done

echo "== install"
printed write
printed start
ssh root@10.0.0.1 bash -eux < "$steps/create" | tee created
password=$(sed -n 's/^password, shown only now: //p' created)
sed -i "s/NEW-PASSWORD/$password/" "$steps/order"
printed order | tee ordered
grep -q 'accepted: buy ABC 100@10.00' ordered || fail "the first order was not accepted"
eventually all_vote
for n in 1 2 3; do
  # shellcheck disable=SC2029 # this shell knows the number, and the host knows the process
  user=$(ssh root@10.0.0.$n "stat -c %U /proc/\$(cat /run/exchange@$n.pid)")
  [ "$user" = exchange ] || fail "replica $n runs as $user"
done
listed=$(grep '^| 9' "$here/../../../operate/deploying.md" | grep -v nobody | grep -oE '9[0-9]{3}' | sort)
open=$(ip netns exec 10.0.0.1 ss -Hltun | awk '$5 !~ /^127/ { sub(/.*:/, "", $5); print $5 }' | sort)
[ "$listed" = "$open" ] || fail "the page lists the ports $listed, and the host has $open"

echo "== back up, as the timer does"
ssh root@10.0.0.2 systemctl start exchange-backup@2
ssh root@10.0.0.2 'exchange journal verify --dir /var/backups/exchange/replica-2/2*'

echo "== trade, beginning at the host that will be lost"
export EXCHANGE_PASSWORD=$password
touch reports
orders | exchange client --fix 10.0.0.3:9103,10.0.0.2:9102,10.0.0.1:9101 --patience 2m \
  --tls-authority venue/authority.pem --fail-on-reject > reports 2>&1 &
client=$!
still_trades

echo "== replace a host"
kill -KILL "$(cat 10.0.0.3/run/exchange@3.pid)"
still_trades
ip link set host3 down
printed replace | tee advice
scp dist/*.deb root@10.0.0.7:exchange.deb
ssh root@10.0.0.7 dpkg -i exchange.deb
grep -F root@10.0.0.7 advice > "$steps/advised"
printed advised
eventually all_vote
ssh root@10.0.0.7 exchange doctor -c /etc/exchange/replica-4.toml
ssh root@10.0.0.7 exchange config check /etc/exchange/replica-4.toml | tee checked
! grep -E 'non-voters|4 of 3' checked || fail "config check describes the members wrongly"
still_trades

echo "== the lost host comes back, and has no rights"
plug_in 3
for words in 'admin deposit FIRM1 USD 1000000 --id stranger' 'admin export'; do
  ! ssh root@10.0.0.3 exchange "$words" -c /etc/exchange/replica-3.toml || fail "the lost host may run $words"
done
ssh root@10.0.0.3 setpriv --reuid exchange --regid exchange --init-groups \
  exchange serve -c /etc/exchange/replica-3.toml 2>&1 |
  grep 'has left the cluster'

echo "== renew, with the new host's address in the page's loop"
cp venue/10.0.0.7/replica-4.pem before.pem
# shellcheck disable=SC2016 # the variable is that of the page's loop
sed -i 's/in 1 2 3/in 1 2 4/; s/10\.0\.0\.\$n/10.0.0.${n\/4\/7}/g' "$steps/renew"
printed renew
! cmp -s before.pem venue/10.0.0.7/replica-4.pem || fail "the certificate is the old one"
renewed 10.0.0.1 1
renewed 10.0.0.2 2
renewed 10.0.0.7 4
still_trades

# shellcheck source=docs/examples/testdata/install/tools.sh
source "$here/tools.sh"

echo "== each order has traded once"
touch stop
wait "$client"
echo orders | ssh root@10.0.0.7 "EXCHANGE_PASSWORD=$password" exchange client -c /etc/exchange/replica-4.toml
echo orders | ssh root@10.0.0.7 "EXCHANGE_PASSWORD=$password" exchange client -c /etc/exchange/replica-4.toml \
  --fix 10.0.0.2:9102
[ "$(fills)" = "$(wc -l < sent)" ] || fail "$(fills) fills for $(wc -l < sent) orders"
ssh root@10.0.0.7 exchange status --full -c /etc/exchange/replica-4.toml
echo "$(fills) orders were filled"

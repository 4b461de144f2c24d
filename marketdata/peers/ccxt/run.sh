#!/bin/sh
# Lets ccxt, unmodified from npm, trade over TLS on a cluster from `exchange config init`. The bot of the manual does so while the leader is killed.
# calls.js tries every method of ccxt, and watched.js compares what it watches with what it fetches; SEED chooses its flow.
# Then ccxt reads the order book, trades and ticker from every replica of a demo, over REST and WebSocket.
# Meanwhile, coinbase-pro follows the orders of another demo through a whole cycle of auctions.
# Needs Linux, Go, node 20.19 or later with npm, and the npm registry.
set -eu
cd "$(dirname "$0")/../../.."
command -v npm >/dev/null || { echo "ccxt: npm is not installed: apt-get install nodejs npm" >&2; exit 2; }
out=$(mktemp -d)
demo=
auctions=
follower=
stop_replicas() {
	for file in "$out"/replica-?.pid; do
		[ -e "$file" ] || continue
		kill "$(cat "$file")" 2>/dev/null || true
		wait "$(cat "$file")" 2>/dev/null || true
		rm "$file"
	done
}
finish() {
	stop_replicas
	[ -z "$follower" ] || kill "$follower" 2>/dev/null || true
	for running in $demo $auctions; do
		kill -INT "$running" 2>/dev/null || true
		wait "$running" 2>/dev/null || true
	done
	rm -rf "$out"
}
trap finish EXIT
trap 'exit 2' INT TERM
cp marketdata/peers/ccxt/package.json marketdata/peers/ccxt/package-lock.json marketdata/peers/ccxt/*.js docs/examples/ccxt/*.mjs "$out"
(cd "$out" && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error)
if [ -n "${EXCHANGE_PROGRAMS:-}" ]; then # CI has built it
	ln -s "$EXCHANGE_PROGRAMS/exchange" "$out/exchange"
else
	go build -o "$out/exchange" ./cmd/exchange
fi

# The cycle takes three minutes, so it runs beside the other checks.
"$out/exchange" demo --quiet --replicas 1 --dir "$out/auctions" --for 10m >"$out/auctions.log" 2>&1 &
auctions=$!
"$out/exchange" demo wait --dir "$out/auctions" >/dev/null
timeout 500 node "$out/orders.js" "$out/auctions/cluster.json" &
follower=$!

# Three hosts from `config init`. One machine needs other directories and ports, smaller tables, and
# timers that a busy processor can keep.
"$out/exchange" config init --hosts 127.0.0.1,127.0.0.2,127.0.0.3 --out "$out/venue" >/dev/null
# serve gives a replica its own session, and so its own share of the processors, as systemd does.
serve() {
	setsid "$out/exchange" serve -c "$out/replica-$1.toml" >>"$out/replica-$1.log" 2>&1 &
	echo $! >"$out/replica-$1.pid"
}
for n in 1 2 3; do
	host=$out/venue/127.0.0.$n
	sed -e "s|/etc/exchange|$host|" -e "s|/var/lib/exchange|$host/data|" -e 's|:9\([12]..\)"|:22\1"|g' \
		"$host/replica-$n.toml" - >"$out/replica-$n.toml" <<-END
		limits.orders = 100000
		limits.client_ids = 400000
		timing.heartbeat_interval = "200ms"
		timing.suspect_after = "200ms"
		replication.unreachable = "6s"
	END
	serve $n
done
"$out/exchange" found -c "$out/replica-1.toml" || { tail "$out"/replica-?.log >&2; exit 1; }
export NODE_EXTRA_CA_CERTS="$out/venue/authority.pem"
cluster=$out/cluster.json
timeout 120 node "$out/market.js" "$out/replica-1.toml" "$out/exchange" >"$cluster"
timeout 120 node "$out/trade.js" "$cluster"
timeout 120 node "$out/money.js" "$cluster" "$out/exchange"
timeout 120 node "$out/calls.js" "$cluster"
timeout 120 node "$out/paging.js" "$cluster"

# The bot begins at the present leader, which is killed as soon as the bot has printed a line.
leader=$("$out/exchange" status -c "$out/replica-1.toml" --json | node -p 'JSON.parse(fs.readFileSync(0)).leader')
victim=$(cat "$out/replica-$leader.pid")
sed "s/^{/{\"leader\":$leader,/" "$cluster" >"$out/bot.json"
timeout 120 node "$out/bot.mjs" "$out/bot.json" 20 2>&1 | { read -r _; kill -9 "$victim"; cat; } >"$out/bot.log"
if ! grep 'going on at replica' "$out/bot.log" || ! grep '^20 orders have bought 20 shares' "$out/bot.log"; then
	cat "$out/bot.log" >&2
	exit 1
fi

# This comes last, because it changes the leader.
wait "$victim" 2>/dev/null || true
serve "$leader"
until "$out/exchange" status -c "$out/replica-1.toml" 2>/dev/null | grep -q 'state hashes of 3 replicas are equal'; do
	kill -0 "$(cat "$out/replica-$leader.pid")" || { tail "$out/replica-$leader.log" >&2; exit 1; }
	sleep 0.5
done
timeout 200 node "$out/watched.js" "$cluster" "${SEED:-1}"
stop_replicas

# The demo, which has no TLS: the market of its sample traders, and the same bot.
"$out/exchange" demo --quiet --dir "$out/demo" --heartbeat 200ms --for 10m >"$out/demo.log" 2>&1 &
demo=$!
until [ -e "$out/demo/cluster.json" ] && grep -q '^directory' "$out/demo.log"; do
	kill -0 "$demo" 2>/dev/null || { cat "$out/demo.log" >&2; exit 1; }
	sleep 0.2
done
timeout 200 node "$out/read.js" "$out/demo/cluster.json" "$out/exchange" marketdata/testdata/auction-day.sh
timeout 120 node "$out/bot.mjs" "$out/demo/cluster.json" 2

# The bot of the README, in the sample sandbox.
kill -INT "$demo"
wait "$demo"
"$out/exchange" demo --quiet --market sandbox --replicas 1 --dir "$out/demo" --for 10m >"$out/demo.log" 2>&1 &
demo=$!
page=$("$out/exchange" demo wait --dir "$out/demo" --json | node -p 'JSON.parse(fs.readFileSync(0)).page')
timeout 120 node "$out/sandbox.mjs" "$page" 4
wait "$follower"
follower=

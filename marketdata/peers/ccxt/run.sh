#!/bin/sh
# Starts a demo and lets ccxt, unmodified from npm, read its order book, trades and ticker from every replica over REST and WebSocket.
# Then ccxt trades, and the bot of the manual does so while the leader is killed.
# calls.js tries every method of ccxt, and watched.js compares what it watches with what it fetches; SEED chooses its flow.
# Needs Go, node 20.19 or later with npm, and the npm registry.
set -eu
cd "$(dirname "$0")/../../.."
command -v npm >/dev/null || { echo "ccxt: npm is not installed: apt-get install nodejs npm" >&2; exit 2; }
out=$(mktemp -d)
demo=
bot=
finish() {
	[ -z "$bot" ] || kill "$bot" 2>/dev/null || true
	[ -z "$demo" ] || { kill -INT "$demo" 2>/dev/null || true; wait "$demo" 2>/dev/null || true; }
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
"$out/exchange" demo --quiet --dir "$out/demo" --heartbeat 200ms --for 10m >"$out/demo.log" 2>&1 &
demo=$!
until [ -e "$out/demo/cluster.json" ] && grep -q '^directory' "$out/demo.log"; do
	kill -0 "$demo" 2>/dev/null || { cat "$out/demo.log" >&2; exit 1; }
	sleep 0.2
done
timeout 200 node "$out/read.js" "$out/demo/cluster.json" "$out/exchange" marketdata/testdata/auction-day.sh
timeout 120 node "$out/trade.js" "$out/demo/cluster.json"
timeout 120 node "$out/money.js" "$out/demo/cluster.json" "$out/exchange"
timeout 120 node "$out/calls.js" "$out/demo/cluster.json"
timeout 120 node "$out/paging.js" "$out/demo/cluster.json"

leader=$(node -p 'const c = require(process.argv[1]); c.replicas.find(r => r.id === c.leader).pid' "$out/demo/cluster.json")
timeout 120 node "$out/bot.mjs" "$out/demo/cluster.json" 20 >"$out/bot.log" 2>&1 &
bot=$!
until grep -qs '^round' "$out/bot.log"; do
	kill -0 "$bot" 2>/dev/null || break
	sleep 0.05
done
kill -9 "$leader"
wait "$bot" || { cat "$out/bot.log" >&2; exit 1; }
bot=
grep 'going on at replica' "$out/bot.log"
tail -1 "$out/bot.log"

# This comes last, because it changes the leader. The demo has started the killed replica again by then.
until "$out/exchange" status --dir "$out/demo" 2>/dev/null | grep -q 'state hashes of 3 replicas are equal'; do sleep 0.5; done
timeout 200 node "$out/watched.js" "$out/demo/cluster.json" "${SEED:-1}"

# The bot of the README, in the sample sandbox.
kill -INT "$demo"
wait "$demo"
"$out/exchange" demo --quiet --market sandbox --replicas 1 --dir "$out/demo" --for 10m >"$out/demo.log" 2>&1 &
demo=$!
page=$("$out/exchange" demo wait --dir "$out/demo" --json | node -p 'JSON.parse(fs.readFileSync(0)).page')
timeout 120 node "$out/sandbox.mjs" "$page" 4

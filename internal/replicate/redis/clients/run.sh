#!/bin/sh
# Starts a demo, and lets unmodified clients use it in Sentinel mode while its leaders are killed.
# Needs Go, redis-server, node 20 or later with npm, the npm registry, and Debian's python3-redis.
set -eu
cd "$(dirname "$0")/../../../.."
here=internal/replicate/redis/clients
if ! command -v npm >/dev/null || ! /usr/bin/python3 -c 'import redis'; then
	echo "redis-clients: a client is missing: apt-get install nodejs npm python3-redis" >&2
	exit 2
fi
out=$(mktemp -d)
demo=
finish() {
	[ -z "$demo" ] || { kill -INT "$demo" 2>/dev/null || true; wait "$demo" 2>/dev/null || true; }
	rm -rf "$out"
}
trap finish EXIT
trap 'exit 2' INT TERM
cp "$here/package.json" "$here/package-lock.json" "$here/jobs.js" "$out"
(cd "$out" && npm ci --ignore-scripts --omit=optional --no-audit --no-fund --loglevel=error)
export REPLICATE="$out/replicate"
go build -o "$REPLICATE" ./cmd/replicate
"$REPLICATE" redis demo --json --dir "$out/demo" >"$out/demo.json" 2>"$out/demo.log" </dev/null &
demo=$!
until grep -qs '"clients"' "$out/demo.json"; do
	kill -0 "$demo" 2>/dev/null || { cat "$out/demo.log" >&2; exit 1; }
	sleep 0.2
done
timeout 300 node "$out/jobs.js" "$out/demo/cluster.json"
timeout 100 /usr/bin/python3 "$here/follow.py" "$out/demo/cluster.json"
"$REPLICATE" redis status --dir "$out/demo" --digest

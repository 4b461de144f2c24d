#!/bin/sh
# Starts a demo, generates a client from its operators' OpenAPI description with swagger-typescript-api from npm, and runs a back
# office with that client.
# Needs Go, node 20.19 or later with npm, and the npm registry.
set -eu
cd "$(dirname "$0")/../../.."
command -v npm >/dev/null || { echo "back office: npm is not installed: apt-get install nodejs npm" >&2; exit 2; }
out=$(mktemp -d)
demo=
finish() {
	[ -z "$demo" ] || { kill -INT "$demo" 2>/dev/null || true; wait "$demo" 2>/dev/null || true; }
	rm -rf "$out"
}
trap finish EXIT
trap 'exit 2' INT TERM
cp internal/admin/peers/package.json internal/admin/peers/package-lock.json internal/admin/peers/back_office.js "$out"
(cd "$out" && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error)
if [ -n "${EXCHANGE_PROGRAMS:-}" ]; then # CI has built it
	ln -s "$EXCHANGE_PROGRAMS/exchange" "$out/exchange"
else
	go build -o "$out/exchange" ./cmd/exchange
fi
"$out/exchange" demo --quiet --traders 0 --dir "$out/demo" --heartbeat 200ms --for 5m >"$out/demo.log" 2>&1 &
demo=$!
until [ -e "$out/demo/cluster.json" ] && grep -q '^directory' "$out/demo.log"; do
	kill -0 "$demo" 2>/dev/null || { cat "$out/demo.log" >&2; exit 1; }
	sleep 0.2
done
timeout 200 node "$out/back_office.js" "$out/demo/cluster.json"

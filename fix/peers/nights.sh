#!/bin/sh
# QuickFIX and quickfixgo, with the manual's settings, trade through the ends of their session time,
# busy stops, early resets and rolling restarts. Needs g++ and libquickfix-dev.
#   fix/peers/nights.sh [NIGHTS]
set -eu
cd "$(dirname "$0")/../.."
out=$(mktemp -d)
trap 'rm -rf "$out"' EXIT
sh fix/peers/install.sh "$out"
[ -n "${EXCHANGE_PROGRAMS:-}" ] || go build -o "$out/exchange" ./cmd/exchange
go -C fix/peers/quickfixgo build -o "$out/drill" ./drill
"$out/drill" --exchange "${EXCHANGE_PROGRAMS:-$out}/exchange" --traders 0 --nights "${1:-20}" \
	--clients "$out/exchange-quickfixgo,$out/exchange-quickfix"

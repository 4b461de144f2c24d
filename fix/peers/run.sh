#!/bin/sh
# Builds the exchange and the clients on quickfixgo and QuickFIX. It then kills replicas many times
# while four clients of each engine trade. Needs g++ and libquickfix-dev. quickfixgo is downloaded
# as a Go module.
#   fix/peers/run.sh [KILLS [--demo] [--gateways N | --haproxy docs/examples/haproxy.cfg]]
set -eu
cd "$(dirname "$0")/../.."
kills=${1:-50}
[ $# = 0 ] || shift
if ! [ -e /usr/include/quickfix/Application.h ]; then
	echo "fix-peers: libquickfix-dev is not installed: apt-get install libquickfix-dev" >&2
	exit 1
fi
out=$(mktemp -d)
trap 'rm -rf "$out"' EXIT
if [ -n "${EXCHANGE_PROGRAMS:-}" ]; then # CI has built it
	ln -s "$EXCHANGE_PROGRAMS/exchange" "$out/exchange"
else
	go build -o "$out/exchange" ./cmd/exchange
fi
(cd fix/peers/quickfixgo && go build -o "$out/quickfixgo" ./client && go build -o "$out/drill" ./drill)
g++ -std=c++14 -w -o "$out/quickfix" fix/peers/quickfix/client.cc -lquickfix -lssl -lcrypto -lpthread
"$out/drill" --exchange "$out/exchange" --clients "$(printf "$out/quickfixgo,$out/quickfix,%.0s" 1 2 3)$out/quickfixgo,$out/quickfix" --kills "$kills" "$@"

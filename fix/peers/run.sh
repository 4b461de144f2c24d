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
bin=${EXCHANGE_PROGRAMS:-$out} # CI builds each program once, for all its runs
[ -n "${EXCHANGE_PROGRAMS:-}" ] || go build -o "$bin/exchange" ./cmd/exchange
go -C fix/peers/quickfixgo build -o "$bin/quickfixgo" ./client
go -C fix/peers/quickfixgo build -o "$bin/drill" ./drill
[ -x "$bin/quickfix" ] ||
	g++ -std=c++14 -w -o "$bin/quickfix" fix/peers/quickfix/client.cc -lquickfix -lssl -lcrypto -lpthread
pair=$bin/quickfixgo,$bin/quickfix
"$bin/drill" --exchange "$bin/exchange" --clients "$pair,$pair,$pair,$pair" --kills "$kills" "$@"

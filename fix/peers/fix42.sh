#!/bin/sh
# Runs a standard FIX.4.2 client, QuickFIX (C++) with its FIX42.xml and all its checks. The client
# trades across a change of leader, and must reject no message. Needs g++ and libquickfix-dev. The
# dictionary is read from quickfixgo's module, which includes QuickFIX's files.
#   fix/peers/fix42.sh [BASE-PORT]
set -eu
cd "$(dirname "$0")/../.."
if ! [ -e /usr/include/quickfix/Application.h ]; then
	echo "fix42: libquickfix-dev is not installed: apt-get install libquickfix-dev" >&2
	exit 1
fi
out=$(mktemp -d)
trap 'rm -rf "$out"' EXIT
go build -o "$out/exchange" ./cmd/exchange
g++ -std=c++14 -O1 -w -o "$out/client" fix/peers/quickfix/fix42.cc -lquickfix -lpthread
cd fix/peers/quickfixgo
go mod download github.com/quickfixgo/quickfix
go build -o "$out/fix42" ./fix42
"$out/fix42" --exchange "$out/exchange" --client "$out/client" --dictionary "$(go list -m -f '{{.Dir}}' github.com/quickfixgo/quickfix)/spec/FIX42.xml" --base-port "${1:-9600}"

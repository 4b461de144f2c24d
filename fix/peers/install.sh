#!/bin/sh
# Builds the stock FIX clients of `exchange drill week` into a directory. The drill uses them if the
# directory is in PATH. exchange-quickfix needs g++ and libquickfix-dev, and is left out without them.
#   fix/peers/install.sh DIR
set -eu
[ $# = 1 ] || { echo "usage: fix/peers/install.sh DIR" >&2; exit 2; }
mkdir -p "$1"
out=$(cd "$1" && pwd)
cd "$(dirname "$0")"
go -C quickfixgo build -o "$out/exchange-quickfixgo" ./pipe
echo "built $out/exchange-quickfixgo"
if [ -e /usr/include/quickfix/Application.h ] && command -v g++ > /dev/null; then
	g++ -std=c++14 -O1 -w -o "$out/exchange-quickfix" quickfix/pipe.cc -lquickfix -lssl -lcrypto -lpthread
	echo "built $out/exchange-quickfix"
else
	echo "exchange-quickfix is left out; for it: apt-get install g++ libquickfix-dev" >&2
fi

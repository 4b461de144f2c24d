#!/bin/sh
# Holds every message that the exchange sends in the stories of fix/testdata/exchange to the
# dictionaries of FIX.4.2, 4.4 and 5.0SP2 that come with quickfixgo's module, which is put into the
# module cache over the Go proxy. Nothing of them is in this tree.
# Each DIR has the same four files of another engine, such as the folder spec of QuickFIX.
#   fix/peers/dictionaries.sh [DIR…]
set -eu
for dir in "$@"; do shift; set -- "$@" "$(cd "$dir" && pwd)"; done
cd "$(dirname "$0")/../.."
sent=$(mktemp)
trap 'rm -f "$sent"' EXIT
go test ./fix -count=1 -run TestExchangeStories -sent "$sent"
cd fix/peers/quickfixgo
go mod download github.com/quickfixgo/quickfix
for dir in "$(go list -m -f '{{.Dir}}' github.com/quickfixgo/quickfix)/spec" "$@"; do
	echo "$dir"
	go run ./dictionary --spec "$dir" "$sent"
done

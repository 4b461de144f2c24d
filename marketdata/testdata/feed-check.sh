#!/bin/sh
# A generated day, played through one book and then over FIX through a cluster of three; an independent decoder (decode.py) rebuilds every book from the
# feed, over SoupBinTCP and from the merged datagrams of the lines, and must agree with the engine order by order. Then the same for a demo's day with
# auctions and cancelled trades.
# Usage: feed-check.sh [RECORDS [SYMBOLS [SEED]]]
set -eu
records=${1:-1000000} symbols=${2:-20} seed=${3:-1}
root=$(cd "$(dirname "$0")/../.." && pwd)
dir=$(mktemp -d) demo=
trap '[ -z "$demo" ] || { kill -INT $demo; wait $demo || true; }; rm -rf "$dir"' EXIT
(cd "$root" && go build -o "$dir/exchange" ./cmd/exchange)
decode() { python3 "$root/marketdata/testdata/decode.py" "$@"; }
cd "$dir"
./exchange generate -o day.bin --records "$records" --prefill $((records / 50)) --symbols "$symbols" --seed "$seed" > generated
./exchange replay day.bin --feed-to one.soup --books-to one.books
decode one.soup --expect one.books
./exchange replay day.bin --cluster --feed-to three.soup --lines-to three.mold --books-to three.books
decode three.soup --expect three.books
decode --mold three.mold --expect three.books
grep -v '^#' one.books | cmp - three.books
echo "the feed of a day of $records orders builds the engine's books"

./exchange demo --dir "$dir/demo" --traders 0 --quiet --for 5m ${BASE_PORT:+--base-port $BASE_PORT} > demo.log 2>&1 &
demo=$!
until grep -q '^directory' demo.log; do kill -0 $demo || { cat demo.log >&2; demo=; exit 1; }; sleep 0.2; done
# AUC has auctions by the clock, which would change the counts below. A new day begins without it.
./exchange admin instrument remove AUC --yes --dir demo > day.log
./exchange admin new-day --id without-AUC --dir demo >> day.log
sleep 10 # the lines repeat the end of the old session for so long
sh "$root/marketdata/testdata/auction-day.sh" ./exchange demo >> day.log
python3 -c 'import json, sys, urllib.request
replica = json.load(open("demo/cluster.json"))["replicas"][0]
sys.stdout.buffer.write(urllib.request.urlopen("http://" + replica["http"] + "/v1/books").read())' > auctions.books
./exchange watch XYZ3 --dir demo --plain --capture auctions.soup --for 2s > /dev/null
./exchange watch XYZ3 --dir demo --plain --capture auctions.mold --for 2s --lines > /dev/null
for capture in auctions.soup '--mold auctions.mold'; do
	# shellcheck disable=SC2086 # the flag and the file are two words
	decode $capture --expect auctions.books 2>&1 | tee said
	# 110 and 25 in auctions, 15 in the last one, and 200 corrected. The cancel has taken off 190.
	# Broken are the cancelled fill, its auction, which is printed again, and the corrected trade.
	grep -q ' B 3 C .* I .* J .* P 1 Q 4 .* volume 350; 2 orders rest; equal' said
done
echo "the feed of a day with auctions and cancelled trades builds the engine's books"

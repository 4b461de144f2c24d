#!/bin/sh
# Runs Redis' own test suite, as Debian's source package has it, against a demo of replicated Redis.
# It is read where apt unpacks it, in a temporary directory; nothing of it is in this tree.
#   internal/replicate/redis/suite/run.sh [--single UNIT]...
# Needs Go, tclsh, redis-server, redis-tools, dpkg-dev and Debian's or Ubuntu's package sources.
#
# What left-out.txt names is not run. Any other failure is a fault.
set -eu
cd "$(dirname "$0")/../../../.."
here=$PWD/internal/replicate/redis/suite
for program in tclsh redis-server redis-cli redis-benchmark dpkg-source; do
	command -v "$program" >/dev/null || { echo "redis-suite: $program is missing: apt-get install tcl redis-server redis-tools dpkg-dev" >&2; exit 2; }
done
out=$(mktemp -d)
demo=
finish() {
	[ -z "$demo" ] || { kill -INT "$demo" 2>/dev/null || true; wait "$demo" 2>/dev/null || true; }
	rm -rf "$out"
}
trap finish EXIT
trap 'exit 2' INT TERM

# The system's own package sources, with their source packages, in lists of our own.
mkdir -p "$out/apt/lists/partial" "$out/apt/cache/archives/partial" "$out/apt/parts" "$out/source"
for file in /etc/apt/sources.list /etc/apt/sources.list.d/debian.sources /etc/apt/sources.list.d/ubuntu.sources; do
	[ ! -e "$file" ] || sed 's/^Types:.*/Types: deb-src/; s/^deb /deb-src /' "$file" >"$out/apt/parts/$(basename "$file")"
done
apt() {
	apt-get -qq -o Dir::Etc::SourceList=/dev/null -o Dir::Etc::SourceParts="$out/apt/parts" -o Dir::State::Lists="$out/apt/lists" \
		-o Dir::Cache="$out/apt/cache" -o APT::Sandbox::User="$(id -un)" "$@"
}
(cd "$out/source" && apt update && apt source redis >"$out/source.log" 2>&1) || { cat "$out/source.log" >&2; exit 2; }
cd "$out"/source/redis-*/
for program in redis-server redis-cli redis-benchmark; do
	ln -s "$(command -v "$program")" "src/$program"
done
cd - >/dev/null

go build -o "$out/replicate" ./cmd/replicate
"$out/replicate" redis demo --json --dir "$out/demo" >"$out/demo.json" 2>"$out/demo.log" </dev/null &
demo=$!
until grep -q '"clients"' "$out/demo.json"; do
	kill -0 "$demo" 2>/dev/null || { cat "$out/demo.log" >&2; exit 1; }
	sleep 0.2
done
port=$(sed -n 's/.*"clients": "127.0.0.1:\([0-9]*\)".*/\1/p' "$out/demo.json" | head -n 1)

cd "$out"/source/redis-*/
result=0
# Without the tags, the suite needs DEBUG, SAVE or replicas of its own, which are refused.
./runtest --host 127.0.0.1 --port "$port" --singledb --durable --no-latency --timeout 300 \
	--tags '-slow -needs:repl -needs:debug -needs:save -needs:pfdebug' --skipfile "$here/left-out.txt" --skipunit unit/tracking "$@" >"$out/suite.txt" 2>&1 || result=$?
cd - >/dev/null
sed -i 's/\x1b\[[0-9;]*m//g' "$out/suite.txt"
failures=$(grep -c '^\[err\]\|^\[exception\]' "$out/suite.txt" || true)
grep -A 4 '^\[err\]\|^\[exception\]' "$out/suite.txt" || true
"$out/replicate" redis status --dir "$out/demo" --digest
echo "redis-suite: $(grep -c '^\[ok\]' "$out/suite.txt") tests passed, $failures failed, $(grep -vc '^#\|^$' "$here/left-out.txt") left out"
if [ "$result" != 0 ] || [ "$failures" != 0 ]; then
	tail -n 5 "$out/suite.txt"
	exit 1
fi

#!/bin/sh
# Runs the commands of the README and of the tutorial, except the README's test command. The
# workflow runs this script on a Mac, whose bash is too old for .ci/run. The stage portability runs
# it on Linux, with the files for macOS.
set -eu
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
demo=
end_demo() {
  [ -n "$demo" ] || return 0
  kill "$demo" || true
  wait "$demo" || true
}
trap 'end_demo; rm -rf "$work"' EXIT
go build -o "$work/exchange" ./cmd/exchange

echo "-- the examples of the README and of the tutorial"
EXCHANGE_PROGRAMS=$work go test -tags long -count=1 -v \
  -run '^TestExamples$/^pages$/^(README|getting-started).md$' ./docs/examples | tee "$work/pages.txt"
for page in README getting-started; do
  grep -q -e "--- PASS: TestExamples/pages/$page.md" "$work/pages.txt"
done

echo "-- their drill"
"$work/exchange" drill leader-kill --html "$work/report.html"

echo "-- a drill in a running demo"
"$work/exchange" demo --dir "$work/demo" --traders 0 --quiet > /dev/null &
demo=$!
"$work/exchange" demo wait --dir "$work/demo" > /dev/null
"$work/exchange" drill leader-kill --cluster "$work/demo" --allow-production --runs 1 --rate 200

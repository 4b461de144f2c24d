#!/bin/sh
# Checks the types of the pages' JavaScript, and lints it. Needs npm and its registry.
#
# The checks run on a copy that has the folders as the browser sees them. In that copy, the chart
# library's own type declarations take the place of its minified code.
set -eu
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/page" "$work/operator"
cp ./*.json ./*.d.ts "$work"
cp ../assets/*.js "$work/page"
cp ../operator/*.js "$work/operator"
cd "$work"
rm page/lightweight-charts.js
echo "export * from 'lightweight-charts';" > page/lightweight-charts.d.ts
npm ci --ignore-scripts --no-audit --no-fund --loglevel=error
status=0
node_modules/.bin/tsc --checkJs || status=1
node_modules/.bin/biome lint --error-on-warnings page operator || status=1
[ $status = 0 ] || echo "page/ stands for internal/page/assets/" >&2
exit $status

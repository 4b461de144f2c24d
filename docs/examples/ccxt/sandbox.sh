#!/bin/sh
# Installs ccxt from npm into a temporary folder, and runs sandbox.mjs there with the arguments.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
trap 'exit 2' INT TERM
cp "$(dirname "$0")/sandbox.mjs" "$folder"
npm install --prefix "$folder" --ignore-scripts --no-audit --no-fund --loglevel=error ccxt@4.5.92
node "$folder/sandbox.mjs" "$@"

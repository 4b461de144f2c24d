#!/bin/bash
# Runs a command on Linux as similarly to macOS as possible. Needs root.
#
#   .ci/macos/as-on-macos.sh go test ./rdmaio/tcp
set -euo pipefail
work=$(mktemp -d /tmp/macos.XXXXXX)
trap 'rm -rf "$work"' EXIT

# Go takes the files for macOS, also in the builds that tests start. The command gets no network, so
# the modules must be there.
root=$(dirname "$0")/../..
go -C "$root" mod download
overlay=$(go -C "$root" run ./.ci/macos "$work")
GOFLAGS="$(go env GOFLAGS) $overlay"

# On macOS, TMPDIR has 49 bytes, ends with a slash, and leads through a symbolic link. This one has
# 53 bytes, because Linux allows 4 more bytes in the path of a socket.
folder=folders/xx/0123456789abcdefgh/T
mkdir -p "$work/private/$folder"
ln -s private "$work/ln"
TMPDIR=$work/ln/$folder/
export GOFLAGS TMPDIR

# A shell on macOS starts with this limit of open files.
ulimit -S -n 256

# The loopback interface of macOS has no other IPv4 address than 127.0.0.1.
unshare --net sh -ec '
  ip link set lo up
  ip address del 127.0.0.1/8 dev lo
  ip address add 127.0.0.1/32 dev lo
  exec "$@"' sh "$@"

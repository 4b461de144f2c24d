#!/bin/sh
# Runs the session test suites in quickfixgo's module against fix/echo: QuickFIX's acceptance tests,
# and the tests for NextExpectedMsgSeqNum. The suites are not in this tree: the script downloads the
# module into Go's module cache.
#   fix/peers/suites.sh
set -eu
cd "$(dirname "$0")/../.."
module=$(cd fix/peers/quickfixgo && go mod download github.com/quickfixgo/quickfix && go list -m -f '{{.Dir}}' github.com/quickfixgo/quickfix)
definitions=$module/_test/definitions
go test -c -o "${TMPDIR:-/tmp}/fix-suites.$$" ./fix/echo
trap 'rm -f "${TMPDIR:-/tmp}/fix-suites.$$"' EXIT

# play DIRECTORY VERSION [FLAGS]
play() {
	echo "$1: $(find "$definitions/$1" -name '*.def' | wc -l) scripts"
	suite=$1 begin=$2
	shift 2
	"${TMPDIR:-/tmp}/fix-suites.$$" -test.run Outside -suite "$definitions/$suite" -begin "$begin" "$@"
}
play server/fix42 FIX.4.2
play server/fix44 FIX.4.4
play server/fix50sp2 FIX.5.0SP2
# Two scripts are left out. 2b expects a text that is specific to quickfixgo. 2c expects a GapFill for
# the sequence number of a Logon that was already sent.
for version in fix44:FIX.4.4 fix50sp2:FIX.5.0SP2; do
	play "nextexpectedseqnum/${version%%:*}" "${version#*:}" -next-expected -except 2b_NextExpectedMsgSeqNumTooHigh,2c_NextExpectedMsgSeqNumTooLow
done

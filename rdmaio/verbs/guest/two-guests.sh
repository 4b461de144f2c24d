#!/usr/bin/env bash
# Runs the transport's tests between two guests on one virtual network. In the last test, guest 2 loses power.
#
#   two-guests.sh [TEST-BINARY]      built by `go test -c -tags verbs ./rdmaio/verbs`, which is what it does without one
#
# Each guest has two Soft-RoCE devices, and the one that libibverbs lists first cannot reach the other guest.
# So every test here depends on the choice of the device by the address. TESTS selects other tests than the usual ones.
#
# Status: see run.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
work=
trap 'rm -rf "$work"' EXIT
binary=${1:-}
if [ -z "$binary" ]; then
	work=$(mktemp -d "${TMPDIR:-/tmp}/exchange-guest.XXXXXX")
	binary=$work/verbs.test
	(cd "$here/../../.." && go test -c -tags verbs -o "$binary" ./rdmaio/verbs)
fi
name=$(basename "$binary")
tests='TestTwoDevices|TestBetweenProcesses|TestStaleWriter|TestRevocations|TestKill|TestWritesToA|TestStopped|TestBroken|TestWhoWas|TestLossOfPower'
# shellcheck disable=SC2016 # the guest's shell expands the variables
"$here/run.sh" -g 2 -t 900 -f "$binary" '
	set -e
	$RDMA link delete rxe0
	$IP link add veth0 type veth peer name veth1
	$IP addr add 10.9.0.$GUEST/24 dev veth0
	$IP link set veth1 up
	$IP link set veth0 up
	$RDMA link add rxe0 type rxe netdev veth0
	$RDMA link add rxe1 type rxe netdev eth0
	until [ "$($RDMA link show | grep -c "state ACTIVE")" = 2 ]; do sleep 0.1; done' "
	if [ \$GUEST = 1 ]; then
		EXCHANGE_VERBS_STAGE=10.0.0.2:6999 EXCHANGE_VERBS_HERE=10.0.0.1 $name -test.v -test.timeout 840s -test.run '${TESTS:-$tests}'
	else
		EXCHANGE_VERBS_ROLE='stage 10.0.0.2:6999' $name
	fi" | { grep --line-buffered -v '=== RUN' || true; }

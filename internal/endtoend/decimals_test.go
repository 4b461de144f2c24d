//go:build long

package endtoend

import (
	"strings"
	"testing"

	"exchange/internal/cluster"
)

// Instruments with their own decimals and long names have the same numbers in every tool, also
// after a change of the tick and of the leader.
func TestDecimalsAndLongNames(t *testing.T) {
	dir := startDemo(t)
	do := func(input, command string, says ...string) {
		t.Helper()
		out, errs, _ := run(t, input, append(strings.Fields(command), "--dir", dir)...)
		saysInOrder(t, out+errs, says...)
	}
	const ouch = "client --ouch demo"
	rest := func(path string, says ...string) {
		t.Helper()
		_, f := waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 && s.Voters() == 3 })
		_, body := request(t, "GET", "http://"+f.Replicas[f.Leader-1].HTTP+path, nil)
		saysInOrder(t, body, says...)
	}
	do("sell BTC-USD 25.5@650000.01\nsell BTC-USD 0.000015@650000\n", "client",
		"accepted: sell BTC-USD 25.5@650000.01", "rejected: quantity is not a multiple of the lot size")
	do("buy BTC-USD 0.00025@650001\nbuy BTC-USD 1@1.001\nbuy BTC-USD 20@1\nreplace 2 30.5@2\n"+
		"buy XYZ1 1000000@1\nwait 100ms\nbuy XYZ1 1@1\nreplace 5 1000000@1\norders\n", ouch,
		"filled 0.00025@650000.01", "replaces 2: 30.5@2.00", "4 rejected", "5 cancelled 1 (Z)", "3 buy BTC-USD 30.5@2.00")

	do("", "admin instrument add DOGE-USDT --tick 0.00001 --lot 10", "DOGE-USDT")
	do("sell DOGE-USDT 2000000@0.12341\n", "client", "accepted: sell DOGE-USDT 2000000@0.12341")
	do("buy DOGE-USDT 2000000@0.12345\n", ouch, "accepted: buy DOGEUSDT 2000000@0.12345", "filled 2000000@0.12341")
	do("", "admin instrument change DOGE-USDT --tick 0.0005", "0.0005")
	do("", "admin switchover")
	do("sell DOGE-USDT 10@0.12341\nsell DOGE-USDT 30@0.1235\nbuy DOGE-USDT 10@0.1235\n", "client",
		"rejected: price is not a multiple of the tick size", "filled 10@0.1235")
	rest("/products/DOGE-USDT/trades", `"size":"10","price":"0.1235"`, `"size":"2000000","price":"0.12341"`)
	do("", "watch DOGE-USDT --plain --for 1s", "DOGEUSDT trade 2000000@0.12341", "DOGEUSDT trade 10@0.12350")

	do("", "admin instrument remove DOGE-USDT --yes", "DOGE-USDT")
	do("buy DOGE-USDT 10@0.1235\n", "client", "rejected: instrument was removed")
	rest("/products/DOGE-USDT", "no such product")
	do("", "trades", "BTC-USD,650000.01,0.00025,162.5000025", "DOGE-USDT,0.12341,2000000,246820.00", "DOGE-USDT,0.1235,10,1.235")
}

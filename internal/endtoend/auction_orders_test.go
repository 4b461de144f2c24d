//go:build long

package endtoend

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// A FIX client and an OUCH client trade in both auctions. After a change of leader the operator
// corrects one trade and cancels it. Both clients are told, and the export has the corrected sums.
func TestFromAnOrderToACancelledTrade(t *testing.T) {
	dir := startDemo(t)
	do := func(command string) string {
		t.Helper()
		out, errs, status := run(t, "", append(strings.Fields(command), "--dir", dir)...)
		if status != 0 {
			t.Fatalf("%s: status %d\n%s%s", command, status, out, errs)
		}
		return out + errs
	}
	// A client is a function that types a line, if there is one, and waits for a text.
	start := func(args ...string) func(line, answer string) {
		c, said := programCommand(append(args, "--dir", dir)...), new(lockedBuffer)
		c.Stdout, c.Stderr = said, said
		typed, err := c.StdinPipe()
		if err != nil || c.Start() != nil {
			t.Fatal("the client does not start: ", err)
		}
		t.Cleanup(func() { _, _ = c.Process.Kill(), c.Wait() })
		return func(line, answer string) {
			t.Helper()
			fmt.Fprintln(typed, line)
			said.wait(t, answer, 1)
		}
	}
	buyer, seller := start("client", "--sender", "CLIENT1"), start("client", "--ouch", "demo", "--username", "OUCH1")

	buyer("buy XYZ1 1@10.00 on-open", "rejected: on-open orders are accepted in the opening call only")
	do("admin phase XYZ1 closed")
	buyer("buy XYZ1 1@10.00", "rejected: instrument is closed")
	do("admin phase XYZ1 call")
	buyer("buy XYZ1 100@10.00 gtc", "accepted: buy XYZ1 100@10.00")
	buyer("buy XYZ1 5@9.00 on-open", "accepted: buy XYZ1 5@9.00, on-open")
	seller("sell XYZ1 60@market on-open", "accepted: sell XYZ1 60@market, on-open")
	seller("sell XYZ1 7@10.00 on-close", "accepted: sell XYZ1 7@10.00, on-close")
	do("admin phase XYZ1 continuous")
	buyer("", "filled 60@10.00, 60 done, 40 open")
	buyer("", "cancelled, 0 done: not filled in the auction")
	seller("", "filled 60@10.00 in an auction")

	do("admin switchover")
	// The demo's own calendar holds auctions too, and each of them takes a match number.
	listed := do("admin trade list --symbol XYZ1")
	trade := regexp.MustCompile(`(?m)^\s*(\d+)\s.*XYZ1`).FindStringSubmatch(listed)
	if trade == nil {
		t.Fatalf("no trade is listed:\n%s", listed)
	}
	_, corrected, _ := strings.Cut(do("admin trade correct "+trade[1]+" --qty 50"), "as trade ")
	corrected, _, _ = strings.Cut(corrected, "\n")
	buyer("", "filled 50@10.00 as the correction of a trade, 50 done, 40 open")
	seller("", "the exchange has cancelled trade "+trade[1])
	seller("", "filled 50@10.00 as the correction of a trade")
	do("admin trade cancel " + corrected)
	buyer("", "the exchange has cancelled trade "+corrected+" of 50@10.00, 0 done, 40 open")
	seller("", "the exchange has cancelled trade "+corrected)
	buyer("orders", "buy XYZ1 40@10.00, 0 done, 40 open")

	do("admin phase XYZ1 call")
	do("admin phase XYZ1 closed")
	buyer("", "filled 7@10.00, 7 done, 33 open")
	seller("", "filled 7@10.00 in an auction")
	saysInOrder(t, strings.Join(strings.Fields(do("trades")), " "),
		"XYZ1,10.00,60,", "XYZ1,10.00,-60,", "XYZ1,10.00,50,", "XYZ1,10.00,-50,", "XYZ1,10.00,7,", "total 1 7 70.00")
}

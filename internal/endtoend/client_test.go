//go:build long

package endtoend

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// What the two clients have words for that no other test types: a budget over FIX, channels over
// OUCH.
func TestClientsByHand(t *testing.T) {
	dir := startDemo(t)
	t.Run("a budget", func(t *testing.T) {
		out, errs, status := run(t, strings.Join([]string{
			"sell XYZ1 10@10.00", "sell XYZ1 10@11.00", "buy XYZ1 15@market budget=154.99", "buy XYZ1 15@market budget=155", "sell XYZ1 5@market budget=1",
			"buy XYZ1 1@9.00 budget=10", "buy XYZ1 1@market budget=much", "buy XYZ1 1@market gtx", "buy XYZ1 1@market budget=0.001",
			"buy", "buy xyz1", "buy XYZ1 1@9.00 gtc 5",
		}, "\n")+"\n", "client", "--dir", dir, "--sender", "CLIENT1")
		if status != exitFailed || !strings.Contains(errs, "lines that are not commands: 6;") {
			t.Errorf("status %d: %s", status, errs)
		}
		saysInOrder(t, out, "accepted: buy XYZ1 15@market, budget 154.99", "cancelled, 0 done: budget not met",
			"accepted: buy XYZ1 15@market, budget 155.00", "10 done, 5 open", "filled 5@11.00, 15 done, 0 open", "cancelled, 0 done: fill or kill",
			"rejected: budget out of range")
		saysInOrder(t, out, "! a budget has no other price", `! budget "much"`, `! "gtx": day, gtc, ioc, fok, on-open, on-close or budget=`,
			"! symbol, quantity and price are missing: write it like buy ABC 100@10.00",
			"! quantity and price are missing: write it like buy xyz1 100@10.00", `! "5": day, gtc, ioc, fok`)
	})
	ouch := func(t *testing.T, wanted int, lines ...string) string {
		out, errs, status := run(t, strings.Join(lines, "\n")+"\n", "client", "--ouch", "demo", "--dir", dir, "--username", "OUCH2")
		if status != wanted {
			t.Errorf("status %d: %s", status, errs)
		}
		return out
	}
	t.Run("channels", func(t *testing.T) {
		out := ouch(t, exitFailed, "buy XYZ2 100@10.00 channel=7", "buy XYZ2 50@9.00 fok channel=255", "buy XYZ2 5@8.00", "buy XYZ2 6@8.00 channel=0", "replace 7/1 80@10.00",
			"sell XYZ2 30@10.00 ioc channel=8", "orders", "cancel 7/2", "cancel 7/9", "next channel=7", "next", "next channel=9",
			"buy XYZ2 1@1.00 channel=256", "cancel 300/1", "cancel 7/x", "next 7")
		for _, text := range []string{
			"> 7/1 buy XYZ2 100@10.00 channel=7", "< 7/1 accepted: buy XYZ2 100@10.00", "< 255/1 accepted: buy XYZ2 50@9.00", "< 255/1 cancelled 50 (I), nothing open",
			"< 1 accepted: buy XYZ2 5@8.00", "< 2 accepted: buy XYZ2 6@8.00", "< 7/2 replaces 7/1: 80@10.00, 0 done, 80 open", "< 8/1 filled 30@10.00, nothing open",
			"< 7/2 filled 30@10.00, 30 done, 50 open", "< 7/2 cancelled 50 (U), nothing open", "* order 7/9 is not open",
			`! "256" is no channel: 0 to 255`, `! "300" is no channel: 0 to 255`, `! "7/x" is no order's number`, "! write it like: next, or next channel=7",
		} {
			saysInOrder(t, out, text)
		}
		saysInOrder(t, out, "  1 buy XYZ2 5@8.00, 0 done, 5 open\n  2 buy XYZ2 6@8.00, 0 done, 6 open\n  7/2 buy XYZ2 80@10.00, 30 done, 50 open",
			"< next is 7/3\n", "< next is 3\n", "< next is 9/1\n")
	})
	t.Run("channels of an earlier run", func(t *testing.T) {
		out := ouch(t, 0, "next channel=7", "cancel 255/1", "buy XYZ2 1@1.00 channel=255", "orders", "cancel 255/2", "cancel 2", "next channel=255")
		saysInOrder(t, out, "< next is 7/3\n", "> 255/1 cancel 255/1", "* order 255/1 is not open", "< 255/2 accepted", "< 255/2 cancelled 1 (U)", "< next is 255/3\n")
		if strings.Count(out, "< next is") != 2 {
			t.Errorf("answers are shown that nobody asked for:\n%s", out)
		}
	})
}

// Open orders are what the exchange has, also of an earlier run, over FIX as over OUCH; they can be
// cancelled by their names.
func TestOrdersOfAnEarlierRun(t *testing.T) {
	dir := startDemo(t)
	trade := func(says []string, lines string, args ...string) string {
		t.Helper()
		out, errs, status := run(t, lines, append([]string{"client", "--dir", dir}, args...)...)
		if status != 0 {
			t.Errorf("status %d: %s", status, errs)
		}
		saysInOrder(t, out, says...)
		return out
	}
	trade([]string{"no open orders", "accepted"}, "orders\nbuy XYZ1 100@10.00\nbuy XYZ2 50@9.00\nsell XYZ1 30@10.00\n", "--sender", "CLIENT1")
	// As a file of a Windows editor, which may also hold a script.
	out := trade([]string{"buy XYZ1 100@10.00, 30 done, 70 open", "buy XYZ2 50@9.00, 0 done, 50 open"}, "\uFEFForders\r\n", "--sender", "CLIENT1")
	var id string
	for _, line := range strings.Split(out, "\n") {
		if words := strings.Fields(line); len(words) > 2 && words[1] == "buy" && words[2] == "XYZ2" {
			id = words[0]
		}
	}
	trade([]string{"cancelled, 0 done", "buy XYZ1 100@10.00, 30 done, 70 open"}, "orders\ncancel "+id+"\norders\n", "--sender", "CLIENT1")
	if out := trade([]string{"no open orders"}, "orders\n", "--sender", "CLIENT2"); strings.Contains(out, "open orders:") {
		t.Errorf("at the end there are open orders, and were none:\n%s", out)
	}
	// Requests count up without a gap, and quit says what it leaves.
	out = trade([]string{"no open orders", "-1 buy", "-2 buy", "* open orders: 2. They stay open"},
		"orders\nbuy XYZ4 1@1.00\norders\nreplace 1 1@2.00\nbuy XYZ4 2@1.00\nquit\n", "--sender", "CLIENT3")
	if strings.Contains(out, "-3 ") {
		t.Errorf("a number was left out:\n%s", out)
	}

	// A sell, whose side the later run has to find out, and orders that are closed.
	out = trade([]string{"accepted", "filled", "accepted"}, "sell XYZ4 2@1.00\nsell XYZ4 5@99.00\n", "--sender", "CLIENT4")
	ids := regexp.MustCompile(`(?m)^> (\S+)`).FindAllStringSubmatch(out, -1)
	filled, open := ids[0][1], ids[1][1]
	trade([]string{"no open order " + filled, filled + " is filled: 2@1.00, 2 done, 0 open", "refused", "replaces " + open, "cancelled", open + " is cancelled: 6@98.00"},
		fmt.Sprintf("status %[1]s\nstatus %[1]s XYZ4\ncancel %[1]s\nreplace %[2]s 6@98.00\ncancel %[2]s\nstatus %[2]s\n", filled, open), "--sender", "CLIENT4")
	out = trade([]string{"rejected"}, "buy XYZ4 1@1.0001\n", "--sender", "CLIENT4")
	rejected := regexp.MustCompile(`(?m)^> (\S+)`).FindStringSubmatch(out)[1]
	trade([]string{rejected + " was rejected: ", "< NEVER: "}, "status "+rejected+" XYZ4\nstatus NEVER XYZ4\n", "--sender", "CLIENT4")

	ouch := []string{"--ouch", "demo", "--username", "OUCH3"}
	trade([]string{"accepted", "accepted", "* open orders: 2. They stay open"}, "buy XYZ3 100@10.00\nbuy XYZ3 50@9.00 channel=7\nquit\n", ouch...)
	out = trade([]string{"1 buy XYZ3 100@10.00, 0 done, 100 open", "7/1 buy XYZ3 50@9.00, 0 done, 50 open", "cancelled 50", "1 buy XYZ3 100@10.00"}, "orders\ncancel 7/1\norders\n", ouch...)
	if strings.Contains(out, "accepted") {
		t.Errorf("what an earlier run was told is told again:\n%s", out)
	}
}

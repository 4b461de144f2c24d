//go:build long

package endtoend

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"exchange/connect"
	"exchange/internal/client"
	"exchange/internal/client/rest"
	"exchange/internal/cluster"
	"exchange/ouch"
)

// An OUCH maker and a REST maker are swept, and the leader is killed. Both stay frozen until they
// reset, and an amendment from before the kill is not executed again.
func TestProtectionAndAmendmentsOutliveTheLeader(t *testing.T) {
	dir := startDemo(t, usualHeartbeat)
	s, f := waitFor(t, dir, func(s cluster.Survey) bool { return s.AllServe() })
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	admin := func(command, want string) {
		t.Helper()
		out, errs, _ := run(t, "", append(strings.Fields("admin "+command), "--dir", dir)...)
		if !strings.Contains(out, want) {
			t.Fatalf("%s: %s%s; want %q", command, out, errs, want)
		}
	}
	admin("account change OUCH1 --protection-window 1h --protection-qty 20", "1 change made")
	admin("participant change OUTSIDE1 --rest-protection-window 1h --rest-protection-value 100", "1 change made")
	makerKey := addKey(t, dir, "OUTSIDE1")
	maker, taker := rest.New(makerKey, webURLs(f, s.Leader-1)...), rest.New(addKey(t, dir, "OUTSIDE2"), webURLs(f, 0)...)
	enter := func(c *rest.Client, product, side, tif string) rest.Order {
		t.Helper()
		o, err := c.Create(ctx, rest.NewOrder{ProductID: product, Side: side, Price: "10", Size: "10", TimeInForce: tif})
		if err != nil {
			t.Fatal(err)
		}
		return o
	}

	var said lockedBuffer
	o := connect.Options{Addresses: f.Addresses(cluster.Replica.OUCHAddress)}
	o.Username, o.Password = "OUCH1", ouchPassword(f, "OUCH1")
	o.OnReport = func(_ *ouch.Initiator, _ uint64, r *ouch.Report, _ int64) {
		switch r.Type {
		case ouch.Canceled:
			fmt.Fprintf(&said, "C%d:%c ", r.UserRefNum, r.Reason)
		case ouch.Rejected:
			fmt.Fprintf(&said, "J%d:%v ", r.UserRefNum, r.RejectReason)
		case ouch.Accepted, ouch.Executed, ouch.EnableAnswer:
			fmt.Fprintf(&said, "%c%d ", r.Type, r.UserRefNum)
		}
	}
	account, err := connect.OUCH(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	defer account.Close()
	send := func(want string, requests ...ouch.Request) {
		t.Helper()
		for _, q := range requests {
			account.Do(func(i *ouch.Initiator, now int64) { _, err = i.Send(now, &q) })
			if err != nil {
				t.Fatal(err)
			}
		}
		awaitPrinted(t, &said, want)
	}
	offer := client.OUCHOrder(ouch.EnterOrder, "", 10, 10_0000)
	offer.Symbol, offer.Side = ouch.MakeSymbol("XYZ2"), ouch.SideSell
	send("A1 A2 A3 ", offer, offer, offer)
	for i, want := range []string{"10", "10", "0"} {
		if got := enter(taker, "XYZ2-USD", "buy", "IOC").FilledSize; got != want {
			t.Errorf("order %d of the taker has got %s, not %s", i, got, want)
		}
	}

	enter(maker, "XYZ1-USD", "sell", "GTC")
	spared := enter(maker, "XYZ1-USD", "sell", "GTC")
	amend := func(c *rest.Client, request, price, want string) {
		t.Helper()
		got, err := c.Amend(ctx, spared.ID, rest.Amendment{RequestID: request, Price: price})
		if err != nil || got.Price != want {
			t.Fatalf("amendment %s: %+v, %v; want the price %s", request, got, err, want)
		}
	}
	amend(maker, "first", "11", "11.00")
	amend(maker, "second", "12", "12.00")
	syscall.Kill(s.Status(s.Leader).PID, syscall.SIGKILL)
	for at := range f.Replicas {
		amend(rest.New(makerKey, webURLs(f, at)...), "first", "11", "12.00")
	}
	enter(taker, "XYZ1-USD", "buy", "IOC")

	const tripped = "market maker protection has tripped"
	if got, err := maker.Order(ctx, spared.ID); err != nil || !strings.HasPrefix(got.CancelReason, tripped) {
		t.Errorf("after the trip: %+v, %v", got, err)
	}
	_, err = maker.Create(ctx, rest.NewOrder{ProductID: "XYZ1-USD", Side: "sell", Price: "10", Size: "1"})
	if !strings.Contains(fmt.Sprint(err), tripped) {
		t.Errorf("an order of the frozen participant: %v", err)
	}
	admin("account list", "frozen until a reset: its fills reached the quantity 20")
	admin("participant list", "frozen until a reset: its fills reached the value 100.00")
	if err := maker.ResetProtection(ctx); err != nil {
		t.Fatal(err)
	}
	enter(maker, "XYZ1-USD", "sell", "GTC")
	send("E1 E2 C3:P J4:frozen by market maker protection K5 A6 ", offer, ouch.Request{Type: ouch.EnableEntry}, offer)

	out, errs, _ := run(t, "", "orders", "--dir", dir, "--format", "csv")
	if strings.Count(out, ",replaced,") != 2 || strings.Count(out, tripped) != 4 {
		t.Errorf("the export needs 2 replacements, and 2 cancels and 2 rejects of the protection: %s%s", out, errs)
	}
}

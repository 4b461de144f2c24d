//go:build long

package demo

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"exchange/book"
	"exchange/connect"
	"exchange/fix"
	"exchange/internal/cluster"
	"exchange/internal/testprogram"
	"exchange/testnet"
)

var program string

func TestMain(m *testing.M) { testprogram.Main(m, "exchange", &program) }

func TestANewDayWaitsForUsersButNotForSampleTraders(t *testing.T) {
	d, err := Start(t.Context(), Options{Traders: 1, Trade: func(string) {}, Say: func(string) {},
		Options: cluster.Options{Binary: program, Replicas: 1, Provider: "tcp", Notice: func(string) {}}})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Stop()
	r := d.round
	r.begin()
	await := func(connected int) (session string) {
		t.Helper()
		testnet.Until(t, func() bool {
			survey := cluster.Look(r.cluster.HTTP(), false)
			s := survey.Status(1)
			if s == nil {
				return false
			}
			session = s.FeedSession
			return s.Connected == connected && s.Feed.Connections == 1 && !s.Closed
		}, "want %d sessions, and the demo's own subscriber", connected)
		return session
	}
	expect := func(what string, connected int, age time.Duration, wantNew bool) {
		t.Helper()
		var day tradingDay
		before, now := await(connected), time.Now()
		r.checkDay(&day, now)
		r.checkDay(&day, now.Add(age))
		if after := await(connected); (after != before) != wantNew {
			t.Fatalf("%s: the session was %s, and is %s after %v", what, before, after, age)
		}
	}
	expect("a young day", 1, shortestDay-time.Second, false)
	expect("no user", 1, shortestDay, true)

	f := r.cluster.Describe()
	at := slices.IndexFunc(f.FIXSessions, func(s cluster.Session) bool { return s.Sender == "CLIENT1" })
	var open atomic.Int64
	user, err := connect.FIX(t.Context(), connect.Options{
		Addresses: f.Addresses(cluster.Replica.FIXAddress), Credentials: connect.Credentials(f.FIXSessions[at]),
		OnReceived: func(_ *fix.Initiator, m *fix.Received, _ int64) { open.Add(m.LeavesQty) },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer user.Close()
	expect("a user is connected", 2, shortestDay, false)

	order := fix.Order{ClOrdID: []byte("A"), Symbol: []byte("XYZ1"), Type: book.Limit, Qty: 1, Price: 10_0000}
	user.Do(func(i *fix.Initiator, now int64) { i.NewOrderSingle(now, &order) })
	testnet.Until(t, func() bool { return open.Load() > 0 }, "the order is not open")
	user.Close()
	expect("a user has left an order", 1, shortestDay, false)
	expect("the longest day", 1, longestDay, true)
}

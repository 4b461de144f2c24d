package leader

import (
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/server/peers"
)

// A new schedule ends the day a millisecond after it is applied. Orders must wait from then on,
// although Tend has not been called since.
func TestAChangedScheduleHoldsOrdersAtOnce(t *testing.T) {
	a := newAlone(func(*book.Limits) {})
	a.await(t, "the market opens", a.Ready)
	a.now = int64(time.Minute - time.Millisecond)
	a.record(t, config.Day{BeginsAt: "00:01", TimeZone: "UTC"}.Schedule())
	if a.AwaitsDay(a.market) {
		t.Error("orders wait before the day has ended")
	}
	a.now = int64(time.Minute)
	if !a.AwaitsDay(a.market) {
		t.Error("orders are taken after the day has ended")
	}
}

// The files of `config init` name no schedule. A session's own rule must hold all the same.
func TestAResetRuleHoldsWithoutAScheduleInTheFiles(t *testing.T) {
	a := newAlone(func(*book.Limits) {})
	a.await(t, "the market opens", a.Ready)
	cfg := a.r.Config
	cfg.ID, cfg.Dir = 1, t.TempDir()
	monitor := peers.New(peers.Replica{Config: cfg, Log: a.r.Log, Plan: &peers.Plan{Plan: cfg.Schedule(), Silent: true},
		Status: func() *replicaapi.Status { return nil }})
	a.r.Peers = func() *peers.Monitor { return monitor }
	a.now += dayEvery
	a.turn()
	if _, _, committed := a.market.Schedule(); committed {
		t.Fatal("there is a schedule that nobody has asked for")
	}
	session := a.market.SessionEntry(1).SessionSpec
	session.Reset = book.ResetDaily
	a.record(t, book.SessionChange{SessionSpec: session, Op: book.OpChange})
	a.apply(book.Command{Kind: book.Logon, Session: 1, InSeq: 1, Seconds: 30, Protocol: book.FIX})
	for range 20 {
		a.turn()
	}
	a.queue = append(a.queue, admin.ScheduledDay("NEXTDAY"))
	a.await(t, "the session is reset", func() bool { return a.market.Session(1).NextIn == 1 })
}

package server

import (
	"bytes"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/server/publish"
	"exchange/internal/state"
	"exchange/internal/testnet"

	"github.com/valyala/fasthttp"
)

// A state can be rebuilt from an earlier snapshot and the journal. It must equal the snapshot of
// its moment byte for byte, although the market has continued since. A journal that leads to
// another state must be detected.
func TestARebuiltStateIsTheSame(t *testing.T) {
	all, decide := openSources(t, 1)
	s := all[0]
	decide(50)
	earlier := snapshotOf(t, s.r).(*bytes.Buffer).Bytes()
	s.entries = nil
	decide(50)
	entries, want := s.entries, snapshotOf(t, s.r).(*bytes.Buffer).Bytes()
	rebuild := func(entries [][]byte) (*state.Copy, error) {
		snapshot, err := s.r.State("")
		if err != nil {
			t.Fatal(err)
		}
		b := snapshot.(*state.Copy).Rebuild()
		decide(10)
		if err := b.Restore(bytes.NewReader(earlier)); err != nil {
			t.Fatal(err)
		}
		for _, payload := range entries {
			if err := b.Apply(payload); err != nil {
				t.Fatal(err)
			}
		}
		return snapshot.(*state.Copy), b.Copy()
	}
	snapshot, err := rebuild(entries)
	if err != nil || !bytes.Equal(carry(t, snapshot).(*bytes.Buffer).Bytes(), want) || s.r.memory.Copying() {
		t.Errorf("the rebuilt state differs: %v", err)
	}
	if _, err := rebuild(entries); err == nil || !strings.Contains(err.Error(), "the journal leads to") {
		t.Errorf("with ten entries too few: %v", err)
	}
}

func TestAnInterruptibleCopyIsTheSame(t *testing.T) {
	all, decide := openSources(t, 1)
	decide(50)
	r := all[0].r
	want := snapshotOf(t, r).(*bytes.Buffer).Bytes()
	for _, stops := range []bool{true, false} {
		snapshot, err := r.State("")
		if err != nil {
			t.Fatal(err)
		}
		copied := snapshot.(*state.Copy).CopyUnless(func() bool { return stops })
		if copied == stops || r.memory.Copying() {
			t.Fatalf("told to stop: %v, copied: %v, still copying: %v", stops, copied, r.memory.Copying())
		}
		if copied && !bytes.Equal(carry(t, snapshot).(*bytes.Buffer).Bytes(), want) {
			t.Error("the copy differs")
		}
	}
}

func TestAReplicaMayNotLagIfItsFeedOrItsDiskIsNeeded(t *testing.T) {
	r := openDay(t).r
	own := config.Member{ID: 1, ITCH: testnet.Address(t, "127.0.0.1"), Site: "a"}
	r.cfg.Members = []config.Member{own}
	var err error
	if r.feed, err = publish.Open(r.forFeed(), r.servedFeed()); err != nil {
		t.Fatal(err)
	}
	defer r.feed.Close()
	for _, c := range []struct {
		about   string
		members []config.Member
		want    bool
	}{
		{"one site", []config.Member{own, {ID: 2, Site: "a"}}, true},
		{"a distant voter", []config.Member{own, {ID: 2, Site: "b"}}, false},
		{"a MoldUDP64 line", []config.Member{{ID: 1, Mold: "127.0.0.1:1"}}, false},
		{"alone", []config.Member{own}, true},
	} {
		r.cfg.Members = c.members
		if got := r.MayLag(); got != c.want {
			t.Errorf("%s: %v, want %v", c.about, got, c.want)
		}
	}
	r.feed.Serve()
	subscriber, err := net.Dial("tcp", own.ITCH)
	if err != nil {
		t.Fatal(err)
	}
	defer subscriber.Close()
	testnet.Until(t, func() bool { return !r.MayLag() }, "the replica may lag, although it has a subscriber")

	subscriber.Close()
	testnet.Until(t, r.MayLag, "the replica may not lag, although its subscriber has left")
	var poll fasthttp.RequestCtx
	poll.Init(new(fasthttp.Request), nil, nil)
	poll.Request.SetRequestURI("/time")
	r.feed.Handle(&poll)
	if r.MayLag() {
		t.Error("the replica may lag, although a program polls it over REST")
	}
}

func TestAReadThatWaitsIsAClient(t *testing.T) {
	r := bareReplica(transferConfig())
	before := r.HasClients()
	r.serving.conditions = []condition{{}}
	if before || !r.HasClients() {
		t.Errorf("clients without the read: %v, and with it: %v", before, r.HasClients())
	}
}

// BenchmarkCopyOfALargeBook measures how long a copy of the state keeps the loop from applying
// entries. It compares a direct copy of the market with a state that is rebuilt from a snapshot and
// 100,000 later orders.
func BenchmarkCopyOfALargeBook(b *testing.B) {
	const orders, later = 1_000_000, 100_000
	cfg := transferConfig()
	cfg.Limits.Orders, cfg.Limits.ClientIDs = 4*orders, 8*orders
	r := bareReplica(cfg)
	apply := func(c book.Command) []byte {
		payload := c.AppendTo(nil)
		r.Apply(payload)
		r.outbox.Flush(func([]uint16) {})
		return payload
	}
	for _, c := range append(opening(cfg, r.market), book.Command{Kind: book.Logon, Session: 1, InSeq: 1, Seconds: 30}) {
		apply(c)
	}
	copied := func() *state.Copy {
		snapshot, err := r.State("")
		if err != nil {
			b.Fatal(err)
		}
		return snapshot.(*state.Copy)
	}
	var earlier bytes.Buffer
	var entries [][]byte
	for id := range orders {
		if id == orders-later {
			snapshot := copied()
			_ = snapshot.Copy()
			_, _ = snapshot.WriteTo(&earlier)
			entries = nil
		}
		entries = append(entries, apply(book.Command{Kind: book.Enter, Session: 1, Epoch: 1, InSeq: uint64(2 + id), Instrument: 1,
			Side: book.Buy, Type: book.Limit, TIF: book.Day, Price: int64(1000 + id*7919%5000), Qty: 1, ClientID: clientID(fmt.Sprint(id))}))
	}
	for b.Loop() {
		began := time.Now()
		_ = copied().Copy()
		b.ReportMetric(time.Since(began).Seconds()*1e3, "ms-paused-by-copy")
		began = time.Now()
		second := copied().Rebuild()
		b.ReportMetric(time.Since(began).Seconds()*1e3, "ms-paused-by-rebuild")
		err := second.Restore(bytes.NewReader(earlier.Bytes()))
		for i := 0; i < len(entries) && err == nil; i++ {
			err = second.Apply(entries[i])
		}
		if err != nil || second.Copy() != nil || r.market.Resting() != orders {
			b.Fatalf("%d orders rest: %v", r.market.Resting(), err)
		}
		b.ReportMetric(time.Since(began).Seconds()*1e3, "ms-rebuild")
	}
}

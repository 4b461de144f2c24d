package server

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/marketdata/ws"
	"exchange/internal/server/peers"
	"exchange/internal/state"

	"github.com/rs/zerolog"
)

// source is a replica from which other replicas copy the state. It has no consensus and no clients.
// It applies the entries that the test gives it, and keeps them.
type source struct {
	r       *Replica
	entries [][]byte
}

// openSources returns n sources, and a function that applies the same new entries to all of them.
func openSources(t *testing.T, n int) (all []*source, decide func(entries int)) {
	cfg := transferConfig()
	for range n {
		all = append(all, &source{r: bareReplica(cfg)})
	}
	now := int64(0)
	give := func(commands []book.Command) {
		var payload []byte
		now += 1000
		for i := range commands {
			commands[i].Time = now
			payload = commands[i].AppendTo(payload)
		}
		for _, s := range all {
			s.r.Apply(payload)
			s.r.outbox.Flush(func([]uint16) {})
			s.entries = append(s.entries, payload)
		}
	}
	give(append(opening(cfg, all[0].r.market), book.Command{Kind: book.Logon, Session: 1, InSeq: 1, Seconds: 30},
		book.Command{Kind: book.Logon, Session: 2, InSeq: 1, Seconds: 30}))
	id := 0
	decide = func(entries int) {
		for range entries {
			var commands []book.Command
			for range 20 {
				id++
				c := book.Command{Kind: book.Enter, Session: uint16(1 + id%2), Epoch: 1, InSeq: uint64(2 + (id-1)/2), Instrument: uint16(1 + id/4%2), Side: book.Buy,
					Type: book.Limit, TIF: book.Day, Price: int64(1000 + id%7), Qty: int64(1 + id%50), ClientID: clientID(fmt.Sprintf("order-%d", id))}
				if id/2%2 == 0 {
					c.Side = book.Sell
				}
				commands = append(commands, c)
			}
			give(commands)
		}
	}
	return all, decide
}

func transferConfig() *config.Config {
	cfg := config.Default()
	cfg.Durability = replica.DurabilityNone // there is no loop to write a journal
	cfg.Limits.Orders, cfg.Limits.ClientIDs, cfg.Limits.ReportsPerSession, cfg.Limits.LogBytes = 1<<16, 1<<17, 1<<14, 1<<16
	return &cfg
}

// bareReplica returns a replica without ports, consensus or a loop. The test calls its methods
// directly.
func bareReplica(cfg *config.Config, changes ...func(*host)) *Replica {
	r := &Replica{cfg: cfg, log: zerolog.Nop(), hashes: peers.NewHashes(peers.HashesKept)}
	r.host = r.system()
	r.clock = nil // there are no other replicas' clocks to wait for
	for _, change := range changes {
		change(&r.host)
	}
	r.assemble()
	return r
}

// carry returns a reader of the bytes that w writes.
func carry(t *testing.T, w io.WriterTo) io.Reader {
	t.Helper()
	var b bytes.Buffer
	if _, err := w.WriteTo(&b); err != nil {
		t.Fatal(err)
	}
	return &b
}

// take copies the source's state into the argument in, in the same steps as package
// consensus/replica. First come the stored reports and feed messages, in chunks (Replica.Piece).
// Then come the state, and the entries since that state. take calls the given function between the
// steps. It returns the number of chunks and the number of bytes copied.
func (s *source) take(t *testing.T, in *staged, meanwhile func()) (pieces, carried int) {
	t.Helper()
	for more := true; more; pieces++ {
		p, err := s.r.Piece(in.Has())
		if err != nil {
			t.Fatal(err)
		}
		b := carry(t, p)
		carried += b.(*bytes.Buffer).Len()
		if more, err = in.LoadPiece(b); err != nil {
			t.Fatal(err)
		}
		meanwhile()
	}
	state, err := s.r.State(in.Has())
	if err == nil {
		err = state.Copy()
	}
	if err != nil {
		t.Fatal(err)
	}
	at := len(s.entries)
	meanwhile()
	b := carry(t, state)
	carried += b.(*bytes.Buffer).Len()
	if err := in.Restore(b); err != nil {
		t.Fatal(err)
	}
	for ; at < len(s.entries); at++ {
		if err := in.Apply(s.entries[at]); err != nil {
			t.Fatal(err)
		}
	}
	return pieces, carried
}

// check compares a copied state with the source's state.
func (s *source) check(t *testing.T, took *staged) {
	t.Helper()
	if took.Market == nil {
		t.Fatal("nothing was installed")
	}
	if hash, ok := s.r.hashes.At(took.Market.Index()); !ok || hash != took.Market.StreamHash() {
		t.Fatalf("after command %d the state has hash %x, the source had %x", took.Market.Index(), took.Market.StreamHash(), hash)
	}
	last := took.Outbox.Feed.Next() - 1
	if n := took.Market.NextFeedSeq() - 1; n != last {
		t.Fatalf("the feed is kept up to %d, the state is at %d", last, n)
	}
	a, err := took.Outbox.Feed.HashAt(last)
	if b, other := s.r.outbox.Feed.HashAt(last); err != nil || other != nil || a != b || took.Outbox.Feed.First() != s.r.outbox.Feed.First() {
		t.Fatalf("the feed up to %d has hash %x and %x: %v, %v", last, a, b, err, other)
	}
	compared := 0
	for session := uint16(1); session <= 2; session++ {
		end, _ := took.Outbox.Reports.Last(session)
		first, _ := took.Outbox.Reports.Kept(session)
		if end == 0 {
			t.Fatalf("session %d has no reports", session)
		}
		if sourceFirst, _ := s.r.outbox.Reports.Kept(session); first > sourceFirst {
			t.Fatalf("session %d: reports from %d on, the source has them from %d on", session, first, sourceFirst)
		}
		for number := first; number <= end; number++ {
			var a, b [1]book.Event
			took.Outbox.Reports.Read(session, number, a[:])
			s.r.outbox.Reports.Read(session, number, b[:])
			if b[0].OutSeq == number {
				compared++
				if a != b {
					t.Fatalf("session %d: report %d is %+v, the source's is %+v", session, number, a, b)
				}
			}
		}
	}
	if compared < 1000 {
		t.Fatalf("only %d reports were compared", compared)
	}
}

// A state is copied completely while the source keeps applying entries. The entries that are
// committed meanwhile are sent after the state.
func TestStateIsTakenOverWhileTheSourceGoesOn(t *testing.T) {
	all, decide := openSources(t, 1)
	decide(1500)
	took := bareReplica(transferConfig()).Stage().(*staged)
	if pieces, _ := all[0].take(t, took, func() { decide(40) }); pieces < 2 {
		t.Fatalf("%d pieces of the stores: the test shows nothing", pieces)
	}
	all[0].check(t, took)
	if took.Market.Index() != all[0].r.market.Index() {
		t.Fatalf("the state is at command %d, the source at %d", took.Market.Index(), all[0].r.market.Index())
	}
	// The market data of WebSocket and REST is built from the feed. So the copy must build the same
	// books from its feed as the source.
	web := func(o *state.Outbox) (books []byte) {
		m := ws.NewMarket(ws.Config{Session: "DAY", Tick: func(string) int64 { return 100 }})
		for m.Next() < o.Feed.Next() {
			message, err := o.Feed.Read(m.Next())
			if err == nil {
				midnight, _ := o.Feed.Midnight(m.Next())
				m.SetDay(midnight)
				err = m.Apply(message)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := m.Settle(); err != nil {
			t.Fatal(err)
		}
		for _, id := range []string{"ABC-USD", "DEF-USD"} {
			books = m.AppendBook(books, m.Product(id), 3)
			c, err := m.Resume(m.Product(id), ws.Full, 100)
			if err != nil {
				t.Fatal(err)
			}
			events, _, err := m.Read(nil, &c, 1<<16)
			if err != nil || len(events) < 1000 {
				t.Fatalf("%d bytes of events: %v", len(events), err)
			}
			books = append(books, events...)
		}
		return books
	}
	if a, b := web(&took.Outbox), web(&all[0].r.outbox); !bytes.Equal(a, b) {
		t.Fatalf("the market over WebSocket is %.300s, the source's %.300s", a, b)
	}
}

// If a source dies during a state transfer, the receiver keeps the chunks of stored messages that
// it has. The next source sends only the rest.
func TestStateGoesOnAtAnotherSource(t *testing.T) {
	all, decide := openSources(t, 2)
	decide(2500)
	took := bareReplica(transferConfig()).Stage().(*staged)
	first, err := all[0].r.Piece(took.Has())
	if err == nil {
		_, err = took.LoadPiece(carry(t, first))
	}
	if err != nil {
		t.Fatal(err)
	}
	decide(10)
	_, rest := all[1].take(t, took, func() {})
	all[1].check(t, took)
	whole := bareReplica(transferConfig()).Stage().(*staged)
	if _, size := all[1].take(t, whole, func() {}); rest > size-1<<20 {
		t.Fatalf("%d bytes came from the second source, all is %d", rest, size)
	}
}

// A source must return an error if it has fewer entries than the state that the receiver has
// already copied. The receiver must refuse data that does not continue that state.
func TestSourceThatIsBehind(t *testing.T) {
	all, decide := openSources(t, 1)
	decide(100)
	took := bareReplica(transferConfig()).Stage().(*staged)
	all[0].take(t, took, func() {})
	behind, _ := openSources(t, 1)
	if _, err := behind[0].r.State(took.Has()); err == nil {
		t.Error("a source that is behind gives its state")
	}
	other, decideOther := openSources(t, 1)
	decideOther(200)
	if p, err := other[0].r.Piece("1"); err != nil {
		t.Error(err)
	} else if _, err := took.LoadPiece(carry(t, p)); !errors.Is(err, replica.ErrStaged) {
		t.Errorf("what is there already is taken again: %v", err)
	}
	if _, err := bareReplica(transferConfig()).Stage().(*staged).LoadPiece(strings.NewReader("nonsense")); !errors.Is(err, replica.ErrStaged) {
		t.Errorf("nonsense for stores: %v", err)
	}
}

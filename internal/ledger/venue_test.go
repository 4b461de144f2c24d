package ledger

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/config"
	"exchange/internal/records"
)

// venue is a spot market with fees and a real journal. Its customers trade over web sessions.
type venue struct {
	t       testing.TB
	dir     string
	limits  book.Limits
	journal *journal.Journal
	keeper  *records.Keeper
	lasting atomic.Uint64

	mu     sync.Mutex // stands for the replica's loop
	market *book.Market

	at       consensus.Position
	now      time.Time
	day      int
	requests uint64
	events   []book.Event
	payload  []byte
	// applied, unless nil, is called after each command.
	applied func()

	// watching is the keeper, if the test lets it look for gaps.
	watching *records.Keeper
	reader   *Reader
	stop     func()
	warnings atomic.Int64
}

var symbols = []string{"ABC", "XYZ"}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sized chooses the size of a test. The race detector makes the market many times slower, and needs
// the builder and the queries to overlap, but not much data.
func sized(usual, withDetector int) int {
	if raceDetector {
		return withDetector
	}
	return usual
}

func customer(n int) string { return fmt.Sprint("C", n) }

// session is the web session of a customer, which are numbered from 0.
func session(n int) uint16 { return uint16(n + 1) }

func keyOf(n int) book.APIKey {
	return book.APIKey{ID: fmt.Sprint("K", n), Participant: customer(n), Settings: "{}"}
}

func newVenue(t testing.TB, cfg config.Config, segmentBytes int64) *venue {
	v := &venue{t: t, dir: t.TempDir(), limits: cfg.BookLimits(), now: time.Date(2027, 3, 1, 9, 0, 0, 0, time.UTC)}
	v.market = book.InitialMarket(v.limits)
	var err error
	v.journal, err = journal.Open(v.dir, journal.Options{SegmentBytes: segmentBytes, RingBytes: 8 << 20, Manual: true})
	must(t, err)
	t.Cleanup(func() { v.journal.Close() })
	must(t, os.WriteFile(filepath.Join(v.dir, "epoch"), nil, 0o600))
	v.keeper = records.NewKeeper(records.KeeperOptions{JournalDir: v.dir, Venue: records.VenueOf(&cfg),
		Policy: records.Policy{Days: 1000, MaxBytes: 64 << 30}, Now: func() time.Time { return v.now },
		Free: func() int64 { return 1 << 40 }, Warn: func(string) {}, Removed: func(records.Removal) {}})
	return v
}

// open lists the instruments, and gives so many customers a key and funds.
func (v *venue) open(customers int) {
	v.decide(book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour(), ClientID: book.MakeClientID("DAY0")},
		book.Command{Kind: book.SystemEvent, Code: 'O'}, v.limits.Bounds().Command())
	v.record(book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: "HOUSE"}, Op: book.OpAdd})
	for _, symbol := range symbols {
		v.decide(book.Command{Kind: book.ListInstrument, ClientID: book.MakeClientID(symbol), Price: 100, Qty: 1})
		v.record(book.InstrumentFees{Name: symbol, FeeRates: book.FeeRates{Maker: 1000, Taker: 2000}, FeesTo: "HOUSE",
			MarketCurrency: "USD"})
	}
	v.decide(book.Command{Kind: book.SystemEvent, Code: 'S'}, book.Command{Kind: book.SystemEvent, Code: 'Q'})
	for n := range customers {
		v.record(book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: customer(n)}, Op: book.OpAdd})
		v.record(book.APIKeyChange{APIKey: keyOf(n), Op: book.OpAdd})
		for _, currency := range append([]string{"USD"}, symbols...) {
			v.transfer(book.Transfer{Participant: customer(n), Currency: currency, Amount: "100000000"})
		}
	}
}

func (v *venue) transfer(r book.Transfer) {
	r.ID, r.MarketCurrency = fmt.Sprint("T", v.requests), "USD"
	v.record(r)
}

func (v *venue) record(r book.Record) {
	v.t.Helper()
	v.requests++
	parts, err := v.market.AppendRecord(nil, r, v.requests)
	must(v.t, err)
	v.decide(parts...)
	for _, e := range v.events {
		if e.Kind == book.RecordDone && e.Reason != book.NoReason {
			v.t.Fatalf("%+v is refused: %v", r, e.Reason)
		}
	}
}

// request makes a command one of a customer.
func (v *venue) request(n int, c book.Command) book.Command {
	v.requests++
	c.Session, c.Protocol, c.InSeq, c.Credentials = session(n), book.Web, v.requests, keyOf(n).Credentials()
	if c.Kind == book.Enter {
		c.ClientID = book.MakeClientID(fmt.Sprint("o", v.requests))
		c.SetAccount(book.MakeClientID([]string{"", "eve", "evelyn"}[v.requests%3]))
	}
	return c
}

func (v *venue) order(n int, side book.Side, instrument uint16, lots, ticks int64) book.Command {
	return v.request(n, book.Command{Kind: book.Enter, Side: side, Instrument: instrument, Qty: lots, Price: ticks,
		TIF: book.GoodTillCancel})
}

// decide applies commands, and writes them as one entry.
func (v *venue) decide(commands ...book.Command) {
	v.mu.Lock()
	v.now = v.now.Add(time.Millisecond)
	v.payload, v.events = append(v.payload[:0], 2), v.events[:0]
	for i := range commands {
		commands[i].Time = v.now.UnixNano()
		v.payload = commands[i].AppendTo(v.payload)
		v.events = v.market.Apply(&commands[i], v.events)
		if v.applied != nil {
			v.applied()
		}
	}
	v.mu.Unlock()
	v.at.Index, v.at.Chain = v.at.Index+1, crc32.Update(v.at.Chain, castagnoli, v.payload)
	for !v.journal.Append(journal.Record{After: v.at, Epoch: 1, Payload: v.payload}) {
		v.sync()
	}
}

func (v *venue) sync() {
	for v.journal.Work() {
	}
	must(v.t, v.journal.Err())
	v.lasting.Store(v.journal.Stored())
}

// newDay also does what a replica does with a snapshot: it files the entries, and prunes them.
func (v *venue) newDay() {
	v.sync()
	market := v.market.AppendSnapshot(nil)
	state := append(binary.LittleEndian.AppendUint64(nil, uint64(len(market))|1<<63), market...)
	must(v.t, v.journal.SaveSnapshot(v.at, 1, 0, bytes.NewReader(state)))
	if needed, prune := v.keeper.Keep(v.journal); prune {
		must(v.t, v.journal.Prune(2, needed))
	}
	v.day++
	v.now = v.now.Add(24 * time.Hour)
	name := fmt.Sprint("DAY", v.day)
	for v.market.FeedSession() != name {
		v.decide(book.Command{Kind: book.NewDay, ClientID: book.MakeClientID(name)}, book.Command{Kind: book.Tick})
	}
	for v.market.Opening() {
		v.decide(book.Command{Kind: book.Tick})
	}
	v.sync()
}

// start runs a new reader, as a replica does that starts.
func (v *venue) start(memtableBytes int) {
	if v.stop != nil {
		v.stop()
	}
	v.sync()
	reader := NewReader(&Source{JournalDir: v.dir, MemtableBytes: memtableBytes, Journal: v.journal.Read, Lasting: v.lasting.Load,
		Open: func() (*records.Reader, error) {
			return records.Open([]string{v.dir}, records.Options{Limits: &v.limits})
		},
		Keeper: func() *records.Keeper { return v.watching },
		Needed: func() bool { return true },
		Warn: func(err error) {
			v.t.Log(err)
			v.warnings.Add(1)
		},
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { reader.Run(ctx) })
	v.reader, v.stop = reader, func() {
		cancel()
		running.Wait()
	}
	v.t.Cleanup(v.stop)
}

// forget makes the market one from a snapshot, which remembers no rows.
func (v *venue) forget() {
	restored, err := book.RestoreMarket(v.limits, v.market.AppendSnapshot(nil))
	must(v.t, err)
	v.market = restored
}

func (v *venue) look(f func(*book.Market)) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	f(v.market)
	return nil
}

// webQuery asks for all of a customer's items.
func (v *venue) webQuery(n int) (q WebQuery) {
	v.look(func(m *book.Market) {
		since := book.AccountsOf(m).Since(m.Session(session(n)).Participant)
		q = WebQuery{Participant: customer(n), Since: since, Through: m.Index(), High: 1<<64 - 1, To: 1<<63 - 1}
	})
	return q
}

// patiently asks again while the files are being made, so that no test depends on a time.
func patiently[T any](t testing.TB, ask func() (T, error)) T {
	t.Helper()
	for {
		answer, err := ask()
		if err != ErrMaking {
			must(t, err)
			return answer
		}
	}
}

func (v *venue) list(q Query) Page {
	return patiently(v.t, func() (Page, error) { return v.reader.List(v.look, q) })
}

func (v *venue) fills(q WebQuery) WebPage[book.WebFill] {
	return patiently(v.t, func() (WebPage[book.WebFill], error) { return v.reader.Fills(q) })
}

func (v *venue) endedOrders(q WebQuery) WebPage[book.WebOrder] {
	return patiently(v.t, func() (WebPage[book.WebOrder], error) { return v.reader.EndedOrders(q) })
}

func (v *venue) files() []string {
	paths, err := filepath.Glob(filepath.Join(v.dir, config.StatementsDir, "*"))
	must(v.t, err)
	return paths
}

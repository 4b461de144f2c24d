package bridge

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/bridge/natstest"
	"exchange/internal/export"
	"exchange/internal/export/table"
	"exchange/internal/records"

	"github.com/nats-io/nats.go/jetstream"
)

func TestMain(m *testing.M) {
	settleTime, gapPatience, checkEvery = 500*time.Millisecond, 0, 0
	os.Exit(m.Run())
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func id(text string) (id book.ClientID) {
	copy(id[:], text)
	return id
}

var testLimits = book.Limits{Orders: 4096, ClientIDs: 1 << 20, PriceNodes: 4096, Instruments: 8, Participants: 4, Sessions: 8, Channels: 2}

// secret stands for the hashes of passwords.
const secret = "$argon2id$secret"

// venue is a market with a journal, and a clock that the test moves.
type venue struct {
	t       testing.TB
	dir     string
	journal *journal.Journal
	market  *book.Market
	now     time.Time
	at      consensus.Position
	orders  int
	// applied and time are what replicas say of themselves.
	applied, time atomic.Int64
}

var firstMorning = time.Date(2021, 3, 1, 14, 30, 0, 0, time.UTC)

// newVenue opens the day DAY1 with the instrument ABC, and the FIX sessions 1 and 2.
func newVenue(t testing.TB, now time.Time) *venue {
	v := &venue{t: t, dir: t.TempDir(), market: book.InitialMarket(testLimits), now: now}
	var err error
	v.journal, err = journal.Open(v.dir, journal.Options{SegmentBytes: 256 << 10, RingBytes: 8 << 20, Disk: journal.ReservingDisk()})
	must(t, err)
	must(t, os.WriteFile(filepath.Join(v.dir, "epoch"), nil, 0o600)) // a replica's directory, and no copy
	t.Cleanup(func() { v.journal.Close() })
	v.decide(book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour(), ClientID: id("DAY1")},
		book.Command{Kind: book.SystemEvent, Code: 'O'})
	v.list("ABC")
	for _, firm := range []string{"ALICE", "BOB"} {
		v.record(book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: firm}})
		v.record(book.SessionChange{SessionSpec: book.SessionSpec{Name: firm + ">EXCHANGE", Protocol: book.FIX, Participant: firm, Settings: secret}})
	}
	v.decide(book.Command{Kind: book.SystemEvent, Code: 'S'}, book.Command{Kind: book.SystemEvent, Code: 'Q'},
		book.Command{Kind: book.Logon, Session: 1, InSeq: 1, Seconds: 30}, book.Command{Kind: book.Logon, Session: 2, InSeq: 1, Seconds: 30})
	return v
}

// decide applies commands, and writes them as one entry. Orders get their sessions' numbers.
func (v *venue) decide(commands ...book.Command) {
	v.t.Helper()
	v.now = v.now.Add(time.Millisecond)
	payload := []byte{2}
	var events []book.Event
	for _, c := range commands {
		c.Time = v.now.UnixNano()
		if c.Kind == book.Enter {
			s := v.market.Session(c.Session)
			c.Epoch, c.Protocol, c.InSeq = s.Epoch, s.Protocol, s.NextIn
		}
		payload, events = c.AppendTo(payload), v.market.Apply(&c, events[:0])
		if n := len(events); n > 0 && events[n-1].Kind == book.RecordRefused {
			v.t.Fatalf("a record is refused: %v", events[n-1].Reason)
		}
	}
	v.at = consensus.Position{Index: v.at.Index + 1, Offset: v.at.Offset + uint64(len(payload)),
		Chain: crc32.Update(v.at.Chain, crc32.MakeTable(crc32.Castagnoli), payload)}
	for !v.journal.Append(journal.Record{After: v.at, Epoch: 1, Payload: payload}) {
		must(v.t, v.journal.Err())
		time.Sleep(time.Millisecond) // the disk is behind
	}
	v.time.Store(v.market.Time())
	v.applied.Store(int64(v.at.Index))
}

func (v *venue) record(r book.Record) {
	v.t.Helper()
	commands, err := v.market.AppendRecord(nil, r, v.at.Index)
	must(v.t, err)
	v.decide(commands...)
}

func (v *venue) list(name string) uint16 {
	v.record(book.InstrumentChange{InstrumentSpec: book.InstrumentSpec{Name: name, Tick: 100, Lot: 1, ReferencePrice: 100_000}})
	number, _ := v.market.InstrumentBySymbol(name)
	return number
}

func (v *venue) order(instrument uint16, side book.Side, lots int64) book.Command {
	v.orders++
	return book.Command{Kind: book.Enter, Session: 1 + uint16(side), ClientID: id(fmt.Sprint("order-", v.orders)),
		Instrument: instrument, Side: side, Qty: lots, Price: 1000, TIF: book.GoodTillCancel}
}

// trade makes so many trades in ABC, up to ten in an entry.
func (v *venue) trade(n int) {
	for ; n > 0; n -= 10 {
		var commands []book.Command
		for range min(n, 10) {
			commands = append(commands, v.order(1, book.Sell, 1), v.order(1, book.Buy, 1))
		}
		v.decide(commands...)
	}
}

// settle lets the market finish what it does in pieces.
func (v *venue) settle() {
	for v.market.Unfinished() != 0 || v.market.Opening() {
		v.decide(book.Command{Kind: book.Tick, InSeq: v.market.Unfinished()})
	}
}

// newDay begins a day at the next midnight, and goes on at 14:30.
func (v *venue) newDay(session string) {
	v.now = v.now.Truncate(24 * time.Hour).Add(24 * time.Hour)
	for v.market.FeedSession() != session {
		v.decide(book.Command{Kind: book.NewDay, ClientID: id(session)})
		v.settle()
	}
	v.now = v.now.Add(14*time.Hour + 30*time.Minute)
}

func (v *venue) sync() {
	natstest.Await(v.t, "the journal", func() error { return unless(v.journal.Stored() == v.at.Index, "it is behind") })
}

func (v *venue) snapshot() {
	v.sync()
	state := v.market.AppendSnapshot(nil)
	state = append(binary.LittleEndian.AppendUint64(nil, uint64(len(state))), state...)
	must(v.t, v.journal.SaveSnapshot(v.at, 1, 0, bytes.NewReader(state)))
}

// fillSegment lets the journal drop the entries so far: only whole segments go.
func (v *venue) fillSegment() {
	for first := v.at.Offset; v.at.Offset < first+256<<10; {
		v.decide(slices.Repeat([]book.Command{{Kind: book.Tick}}, 500)...)
	}
}

// export gives what `exchange trades` and `exchange orders` write for a day.
func (v *venue) export(day string) (trades, orders string) {
	v.t.Helper()
	v.sync()
	all, err := export.Open(export.Source{Places: []string{v.dir}, Limits: &testLimits})
	must(v.t, err)
	q, err := all.Query(v.t.Context(), export.Selection{Day: day})
	must(v.t, err)
	var tradeRows, orderRows strings.Builder
	_, err = q.WriteTrades(v.t.Context(), table.JSONLines, &tradeRows)
	must(v.t, err)
	_, err = q.WriteEvents(v.t.Context(), table.JSONLines, &orderRows)
	must(v.t, err)
	return tradeRows.String(), orderRows.String()
}

// replica serves a venue's journal as package server does.
type replica struct {
	*httptest.Server
	venue atomic.Pointer[venue]
	leads atomic.Bool
	// held, unless 0, is the last lasting entry.
	held atomic.Uint64
	// served counts the requests that were not refused for the role.
	served  atomic.Int64
	members []string
	// The following fields are set before the first request.
	name      string
	clusterID string
	history   time.Time
	histories []records.History
}

func (v *venue) replica() *replica {
	r := new(replica)
	r.venue.Store(v)
	r.Server = httptest.NewServer(r)
	v.t.Cleanup(r.stop)
	return r
}

func (r *replica) stop() {
	r.venue.Store(nil)
	r.Close()
}

func (r *replica) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	v := r.venue.Load()
	q, err := records.ParseRequest(request.URL.Query())
	if err != nil || v == nil {
		http.Error(w, "not now", http.StatusServiceUnavailable)
		return
	}
	if !r.leads.Load() || q.OfLeader {
		r.served.Add(1)
	}
	s := records.Sender{JournalDir: v.dir, Journal: v.journal.Read, Leads: r.leads.Load,
		Head: records.Head{Cluster: cmp.Or(r.name, "test"), ClusterID: r.clusterID, Replica: 1, Members: r.members, Limits: testLimits, Histories: r.histories,
			History: r.history, Time: v.time.Load(), Applied: uint64(v.applied.Load())},
		Lasting: func() uint64 {
			if r.venue.Load() != v || request.Context().Err() != nil {
				return 0
			}
			return min(v.journal.Stored(), cmp.Or(r.held.Load(), math.MaxUint64))
		}}
	out := bufio.NewWriter(flushing{w})
	_ = s.Send(q, out)
	_ = out.Flush()
}

type flushing struct{ http.ResponseWriter }

func (f flushing) Write(b []byte) (int, error) {
	defer f.ResponseWriter.(http.Flusher).Flush()
	return f.ResponseWriter.Write(b)
}

// scene is a venue with a replica, and a NATS server.
type scene struct {
	*venue
	replica *replica
	server  *natstest.Server
	js      jetstream.JetStream
	options Options
}

func newScene(t testing.TB) *scene {
	s := &scene{server: natstest.Start(t, ""), venue: newVenue(t, firstMorning)}
	s.replica, s.js = s.venue.replica(), natstest.Connect(t, s.server.URL())
	s.options = Options{Replicas: []string{s.replica.URL}, URL: s.server.URL()}
	return s
}

// running is a call of Run.
type running struct {
	t      testing.TB
	cancel func()
	ended  chan struct{}
	err    error

	mu   sync.Mutex
	said strings.Builder
}

func (s *scene) start() *running {
	r, o := &running{t: s.t, ended: make(chan struct{})}, s.options
	o.Notice = func(line string) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.said.WriteString(line + "\n")
	}
	ctx, cancel := context.WithCancel(context.Background())
	r.cancel = cancel
	go func() {
		defer close(r.ended)
		r.err = Run(ctx, o)
	}()
	s.t.Cleanup(func() {
		cancel()
		<-r.ended
		if s.t.Failed() {
			s.t.Logf("a bridge ended with %v, and said:\n%s", r.err, r.said.String())
		}
	})
	return r
}

func (r *running) stop() {
	r.t.Helper()
	r.cancel()
	<-r.ended
	must(r.t, r.err)
}

// fails waits for the bridge to end with an error that has the text.
func (r *running) fails(text string) {
	r.t.Helper()
	select {
	case <-r.ended:
	case <-time.After(time.Minute):
		r.t.Fatalf("the bridge goes on; it should end with %q", text)
	}
	if r.err == nil || !strings.Contains(r.err.Error(), text) {
		r.t.Fatalf("the bridge ended with %v; expected %q", r.err, text)
	}
}

func (r *running) says(text string) {
	r.t.Helper()
	natstest.Await(r.t, "the line "+text, func() error {
		r.mu.Lock()
		defer r.mu.Unlock()
		return unless(strings.Contains(r.said.String(), text), r.said.String())
	})
}

func unless(ok bool, text string) error {
	if ok {
		return nil
	}
	return fmt.Errorf("%s", text)
}

// equal waits until the stream has the rows of the exports of these days, and returns the stream.
func (s *scene) equal(days ...string) []natstest.Message {
	s.t.Helper()
	var trades, orders string
	for _, day := range days {
		t, o := s.export(day)
		trades, orders = trades+t, orders+o
	}
	return s.has(trades, orders)
}

func (s *scene) has(trades, orders string) (all []natstest.Message) {
	s.t.Helper()
	natstest.Await(s.t, "a stream equal to the exports", func() (err error) {
		if all, err = natstest.Read(s.js, DefaultStream); err != nil {
			return err
		}
		return cmp.Or(natstest.SameRows(natstest.Rows(all, "exchange.trades"), trades), natstest.SameRows(natstest.Rows(all, "exchange.orders"), orders))
	})
	keys := map[string]bool{}
	for _, m := range all {
		if keys[m.Key] && m.Key != "" {
			s.t.Fatalf("the key %s is there twice", m.Key)
		}
		keys[m.Key] = true
	}
	return all
}

func (s *scene) stream() jetstream.Stream {
	s.t.Helper()
	stream, err := s.js.Stream(s.t.Context(), DefaultStream)
	must(s.t, err)
	return stream
}

// create makes the stream as an operator would.
func (s *scene) create(c jetstream.StreamConfig) {
	s.t.Helper()
	c.Name = DefaultStream
	if c.Subjects == nil {
		c.Subjects = []string{"exchange.>"}
	}
	_, err := s.js.CreateStream(s.t.Context(), c)
	must(s.t, err)
}

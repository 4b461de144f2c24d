package records

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/config"
	"exchange/internal/store/reports"
	"exchange/marketdata/feed"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// scratch returns a new directory, in memory if the system has that: the tests sync very often.
func scratch(t testing.TB) string {
	dir, err := os.MkdirTemp("/dev/shm", "records-test-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

func id(text string) (id book.ClientID) {
	copy(id[:], text)
	return id
}

// trade is what the tests compare of a fill.
type trade struct {
	session string
	match   uint64
	time    int64
}

func appendTrades(all []trade, session string, events []book.Event) []trade {
	for i := range events {
		if e := &events[i]; e.Kind == book.Filled && e.Side == book.Buy {
			all = append(all, trade{session, e.Match, e.Time})
		}
	}
	return all
}

// venue is a market with a clock that the test moves. It gives its entries to its replicas.
type venue struct {
	t         testing.TB
	limits    book.Limits
	market    *book.Market
	now       time.Time
	at        consensus.Position
	day, ids  int
	sequence  uint64
	trades    []trade
	replicas  []*member
	histories []History
}

// member is a journal with its keeper.
type member struct {
	*venue
	dir      string
	options  journal.Options
	journal  *journal.Journal
	policy   Policy
	keeper   *Keeper
	away     bool
	diskSize int64
	log      []string
}

var firstMorning = time.Date(2027, 3, 1, 8, 0, 0, 0, time.UTC)

func newVenue(t testing.TB, replicas int, segmentBytes int64) *venue {
	return newVenueWithRules(t, replicas, segmentBytes, book.KnownBehaviour())
}

func newVenueWithRules(t testing.TB, replicas int, segmentBytes int64, rules byte) *venue {
	v := newEmptyVenue(t, replicas, segmentBytes)
	v.begin(rules)
	return v
}

func newEmptyVenue(t testing.TB, replicas int, segmentBytes int64) *venue {
	cfg := config.Default()
	cfg.Limits.Orders, cfg.Limits.ClientIDs = 2000, 50_000
	v := &venue{t: t, limits: cfg.BookLimits(), now: firstMorning, day: 1}
	// Each replay makes a new market, and clearing large tables would take most of a test's time.
	v.limits.Instruments, v.limits.Participants, v.limits.Sessions = 64, 64, 64
	v.limits.EarlierInstruments, v.limits.EarlierParticipants = 64, 64
	v.limits.PriceNodes, v.limits.Earlier.PriceNodes = 2000, 2000
	v.market = book.InitialMarket(v.limits)
	for range replicas {
		r := &member{venue: v, dir: scratch(t), diskSize: 1 << 40, policy: Policy{Days: 30, MaxBytes: 64 << 30, KeepFree: 2 << 30}}
		r.options = journal.Options{SegmentBytes: segmentBytes, RingBytes: 8 << 20, Manual: true, Disk: journal.ReservingDisk()}
		must(t, os.WriteFile(filepath.Join(r.dir, "epoch"), nil, 0o600))
		r.start()
		t.Cleanup(func() { r.journal.Close() })
		v.replicas = append(v.replicas, r)
	}
	return v
}

// begin decides the first commands of a cluster.
func (v *venue) begin(rules byte) {
	v.decide(book.Command{Kind: book.RaiseBehaviour, Code: rules, ClientID: id(session(1))},
		book.Command{Kind: book.SystemEvent, Code: 'O'},
		book.Command{Kind: book.ListInstrument, ClientID: id("ABC"), Price: 100, Qty: 1},
		book.Command{Kind: book.AddParticipant, ClientID: id("FIRM")},
		book.Command{Kind: book.AddSession, ClientID: id("FIRM>EXCHANGE"), OrigID: id("FIRM"), Protocol: book.FIX},
		book.Command{Kind: book.SystemEvent, Code: 'S'}, book.Command{Kind: book.SystemEvent, Code: 'Q'},
		book.Command{Kind: book.Logon, Protocol: book.FIX, Session: 1, InSeq: 1, Seconds: 30})
	v.sequence = 1
}

func session(day int) string { return fmt.Sprintf("DAY%d", day) }

func (r *member) start() {
	var err error
	r.journal, err = journal.Open(r.dir, r.options)
	must(r.t, err)
	r.keeper = NewKeeper(KeeperOptions{
		JournalDir: r.dir, Venue: Venue{Cluster: "test", Limits: r.limits}, Policy: r.policy,
		Now:      func() time.Time { return r.now },
		Free:     func() int64 { return r.diskSize - r.used() },
		Warn:     func(warning string) { r.log = append(r.log, "warning: "+warning) },
		Removed:  func(p Removal) { r.log = append(r.log, "removed: "+p.Session+" by "+p.Why) },
		SetAside: func(a journal.Aside) { r.log = append(r.log, "set aside: "+a.Folder) },
	})
}

func (r *member) used() int64 {
	return sizeOf(r.t, filepath.Join(r.dir, Dir)) + sizeOf(r.t, filepath.Join(r.dir, config.StatementsDir))
}

func (r *member) restart() {
	must(r.t, r.journal.Close())
	r.start()
}

func sizeOf(t testing.TB, dir string) (size int64) {
	must(t, ignoreMissing(filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			info, _ := d.Info()
			size += info.Size()
		}
		return err
	})))
	return size
}

// logged returns the lines of the replica's log that have a text.
func (r *member) logged(text string) []string {
	return slices.DeleteFunc(slices.Clone(r.log), func(line string) bool { return !strings.Contains(line, text) })
}

// decide makes one entry of the commands.
func (v *venue) decide(commands ...book.Command) {
	payload := []byte{0}
	v.now = v.now.Add(time.Millisecond)
	for _, c := range commands {
		c.Time = v.now.UnixNano()
		payload = c.AppendTo(payload)
		events := v.market.Apply(&c, nil)
		v.trades = appendTrades(v.trades, v.market.FeedSession(), events)
	}
	v.at = consensus.Position{Index: v.at.Index + 1, Offset: v.at.Offset + uint64(len(payload)) + 32,
		Chain: crc32.Update(v.at.Chain, crc32.MakeTable(crc32.Castagnoli), payload)}
	for _, r := range v.replicas {
		for !r.away && !r.journal.Append(journal.Record{After: v.at, Epoch: 1, Payload: payload}) {
			r.journal.Work()
		}
	}
}

func (v *venue) order(side book.Side, price int64) book.Command {
	v.ids++
	v.sequence++
	return book.Command{Kind: book.Enter, Protocol: book.FIX, Session: 1, Epoch: 1, InSeq: v.sequence, Instrument: 1,
		Side: side, Price: price, Qty: 1, ClientID: id(fmt.Sprint("order-", v.ids))}
}

func (v *venue) trade(n int) {
	before := len(v.trades)
	for range n {
		v.decide(v.order(book.Sell, 1000), v.order(book.Buy, 1000))
	}
	v.sync()
	if len(v.trades) != before+n {
		v.t.Fatalf("%d of %d trades", len(v.trades)-before, n)
	}
}

func (v *venue) sync() {
	for _, r := range v.replicas {
		for r.journal.Work() {
		}
	}
}

// newDay moves the clock to the next morning, and changes the day as a leader does.
func (v *venue) newDay() {
	v.day++
	v.now = firstMorning.AddDate(0, 0, v.day-1)
	for v.market.FeedSession() != session(v.day) {
		v.decide(book.Command{Kind: book.NewDay, ClientID: id(session(v.day))})
		for v.market.Unfinished() != 0 || v.market.Opening() {
			v.decide(book.Command{Kind: book.Tick, InSeq: v.market.Unfinished()})
		}
	}
	v.sync()
}

// state is the market as a replica's snapshot has it.
func (v *venue) state() *bytes.Reader {
	market := v.market.AppendSnapshot(nil)
	state := binary.LittleEndian.AppendUint64(nil, uint64(len(market))|1<<63)
	out := bytes.NewBuffer(append(state, market...))
	out.Write(make([]byte, 8+4)) // no held events
	messages, marks := feed.NewStore(0), reports.New(0)
	for number := range uint64(10_000) {
		messages.Append(number+1, bytes.Repeat([]byte("feed "), 8))
	}
	for i, h := range v.histories {
		marks.Append(&book.Event{Kind: book.Operated, Code: book.NewHistory, OutSeq: uint64(i + 1),
			Index: h.Command, InSeq: uint64(h.Began.UnixNano())})
	}
	marks.Publish()
	exported := messages.Export()
	_, err := exported.WriteTo(out)
	must(v.t, errors.Join(err, marks.Export(nil).Encode(out)))
	return bytes.NewReader(out.Bytes())
}

// snapshot does on each replica what its host does: save, keep, prune.
func (v *venue) snapshot() {
	v.sync()
	for _, r := range v.replicas {
		if !r.away {
			must(v.t, r.journal.SaveSnapshot(v.at, 1, 0, v.state()))
			if needed, prune := r.keeper.Keep(r.journal); prune {
				must(v.t, r.journal.Prune(2, needed))
			}
		}
	}
}

// days plays whole days with three snapshots each.
func (v *venue) days(n, tradesPerSnapshot int) {
	for range n {
		for range 3 {
			v.trade(tradesPerSnapshot)
			v.snapshot()
		}
		v.trade(tradesPerSnapshot)
		v.newDay()
	}
}

// takeState is the return of a replica that was away.
func (r *member) takeState() {
	must(r.t, r.keeper.Leave(r.journal, r.journal.Last().Index))
	must(r.t, r.journal.SaveSnapshot(r.at, 1, 0, r.state()))
	must(r.t, r.journal.Begin(r.at))
	r.away = false
	r.keeper.Keep(r.journal)
}

func (v *venue) open(places ...string) *Reader {
	v.t.Helper()
	r, err := Open(places, Options{Limits: &v.limits})
	must(v.t, err)
	return r
}

func (v *venue) replay(r *Reader, span Span) (trades []trade, result Result) {
	v.t.Helper()
	result, err := r.Replay(v.t.Context(), span, Visitor{Step: func(s *Step) error {
		trades = appendTrades(trades, s.Session, s.Events)
		return nil
	}})
	must(v.t, err)
	return trades, result
}

// tradesOf returns the trades of the days first to last.
func (v *venue) tradesOf(first, last int) (all []trade) {
	for day := first; day <= last; day++ {
		for _, t := range v.trades {
			if t.session == session(day) {
				all = append(all, t)
			}
		}
	}
	return all
}

// expectWhole checks that a span has exactly these trades, and that nothing is reported missing.
func (v *venue) expectWhole(r *Reader, span Span, want []trade) {
	v.t.Helper()
	if got, result := v.replay(r, span); len(result.Missing) > 0 || !slices.Equal(got, want) {
		v.t.Fatalf("%+v: %d trades, expected %d; missing: %v", span, len(got), len(want), result.Missing)
	}
}

// expectGap checks that one gap is reported, with a text, and returns the trades that were found.
func (v *venue) expectGap(r *Reader, span Span, text string) ([]trade, Gap) {
	v.t.Helper()
	got, result := v.replay(r, span)
	if len(result.Missing) != 1 || !strings.Contains(result.Missing[0].String(), text) {
		v.t.Fatalf("%+v: missing: %v; expected one gap with %q", span, result.Missing, text)
	}
	return got, result.Missing[0]
}

// folder returns that of a day.
func (r *member) folder(day int) string {
	r.t.Helper()
	found, _ := filepath.Glob(filepath.Join(r.dir, Dir, "*-"+session(day)))
	if len(found) != 1 {
		r.t.Fatalf("day %d has the folders %v", day, found)
	}
	return found[0]
}

package book

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/internal/testnet"
)

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// randomOrder returns a script line that enters an order of a random type.
func randomOrder(r *rand.Rand, session string, id int) string {
	qty, price, stop := 1+r.IntN(12), 93+r.IntN(15), 95+r.IntN(11)
	terms := strings.NewReplacer("P", fmt.Sprint(price), "S", fmt.Sprint(stop), "B", fmt.Sprint(qty*price)).Replace(oneOf(r,
		"P", "P", "P", "P gtc", "P gtc", "P show=1", "P show=2", "P hidden", "P aon", "P post", "P ioc", "P fok", "P min=1", "market", "best", "best gtc",
		"market budget=B fok", "market stop=S", "P stop=S", "market trail=2", "P on-open", "market on-open", "P on-close",
		"P on-close show=1", "market on-close", "best on-close", "P aon on-close"))
	return fmt.Sprintf("%s enter o%d %s %d@%s ABC", session, id, oneOf(r, "buy", "sell"), qty+1, terms)
}

func randomPhase(r *rand.Rand) string {
	return "phase ABC " + oneOf(r, "continuous", "continuous", "continuous", "continuous", "closed", "opening", "opening", "closing", "intraday")
}

// venueFlow applies random commands, even while an auction is being executed in batches. A second
// market, in the field twin, gets the same commands, and is restored from a snapshot now and then.
type venueFlow struct {
	*story
	twin             *Market
	feed             *feedBook
	state            byte // the trading state of ABC according to the feed
	filled           [2]int64
	reasons          [reasons]int
	commands, events []byte
	// applied is called with the events of each command, unless it is nil.
	applied func([]Event)
}

func (f *venueFlow) do(c Command) {
	events := f.apply(c)
	c.Time = f.now
	if f.applied != nil {
		f.applied(events)
	}
	f.commands = c.AppendTo(f.commands)
	if !slices.Equal(events, f.twin.Apply(&c, nil)) {
		f.t.Fatalf("%s: the restored market has other events", brief(c))
	}
	for _, e := range events {
		f.events = e.AppendTo(f.events)
		f.reasons[e.Reason]++
		f.follow(&e)
	}
	number, shown := f.instrument("ABC"), int64(0)
	for _, o := range f.feed.orders {
		shown += o.qty * o.price
	}
	for _, l := range f.m.Depth(number, Sell, 1000, f.m.Depth(number, Buy, 1000, nil)) {
		shown -= l.Qty * l.Price
	}
	if shown != 0 && f.m.venue.of[number].spent == [2]uint8{} && !f.m.Opening() {
		f.t.Fatalf("%s: the feed's book differs by %d", brief(c), shown)
	}
}

// follow applies an event to the book that is rebuilt from the feed, and checks the invariants
// after each auction.
func (f *venueFlow) follow(e *Event) {
	err := error(nil)
	switch {
	case e.Kind == SystemEventOccurred && e.Code == 'O':
		f.feed = newFeedBook()
	case e.Kind == TradingStateChanged:
		f.state = e.Code
	case e.Kind == Uncrossed:
		if f.filled != [2]int64{e.Qty, e.Qty} {
			err = fmt.Errorf("bought and sold are %v", f.filled)
		}
		f.filled = [2]int64{}
	default:
		err = f.feed.take(e)
	}
	if e.Kind == Filled && e.Code != 0 && e.Code != Correction {
		f.filled[e.Side] += e.LastQty
	}
	best := [2]int64{0, 1 << 40}
	for _, o := range f.feed.orders {
		best[o.side] = [2]int64{max(best[Buy], o.price), min(best[Sell], o.price)}[o.side]
	}
	if err != nil || f.state == 'T' && best[Buy] >= best[Sell] {
		f.t.Fatalf("%s: %v; the feed has state %c and %v", brief(*e), err, f.state, best)
	}
}

func (f *venueFlow) line(line string) {
	words := strings.Fields(line)
	record := f.record(words)
	if record == nil {
		f.do(f.command(words))
		return
	}
	f.propose(record)
}

func (f *venueFlow) propose(record Record) {
	parts, _ := f.m.AppendRecord(nil, record, 0)
	for _, part := range parts {
		f.do(part)
	}
}

func playVenueFlow(t *testing.T, version int, seed uint64, steps int, inPieces, withFunds bool) *venueFlow {
	ofFunds := rand.New(rand.NewPCG(seed, 15))
	return playVenueFlowWith(t, version, seed, steps, 2, inPieces, func(f *venueFlow, step int) {
		if withFunds && (step < 4 || ofFunds.IntN(12) == 0) {
			f.line(randomTransfer(ofFunds, step))
		}
		if withFunds && f.m.version.requiresCover() && step%100 == 5 {
			f.line(oneOf(ofFunds, "exempt ", "exempt ", "no-terms ") + "OTHER")
		}
	})
}

// playVenueFlowWith plays the random commands of a seed. It calls the function "before" ahead of
// each step.
func playVenueFlowWith(t *testing.T, version int, seed uint64, steps, firms int, inPieces bool,
	before func(f *venueFlow, step int)) *venueFlow {
	r := rand.New(rand.NewPCG(seed, 14))
	f := &venueFlow{story: venueStoryUnder(t, version, 400, firms), twin: venueStoryUnder(t, version, 400, firms).m,
		feed: newFeedBook(), state: 'T'}
	if inPieces {
		f.m.sweeps.sizes = sizes{piece: 1 + r.IntN(3), end: 1}
		f.twin.sweeps.sizes = f.m.sweeps.sizes
	}
	f.line("calendar DAY opening_call=5 continuous=15 closing_call=40 close=48 every=50")
	f.line("rules ABC collar=900 dynamic_corridor=400 wide_corridor=700 call_seconds=2 random_end_seconds=1 calendar=" + oneOf(r, "", "DAY"))
	f.line("limits FIRM max_open_value=20000")
	f.line("session O of=FIRM ouch")
	f.line("O logon")
	for i := range steps {
		before(f, i)
		session, old := oneOf(r, "A", "B"), max(i-r.IntN(40), 0)
		switch k := r.IntN(200); {
		case k < 6:
			f.line(randomPhase(r))
		case k < 20:
			f.now += second
			for _, c := range f.m.AppendPhaseCommands(nil, f.now, time.UTC, seed) {
				f.do(c)
			}
		case k < 55:
			f.line("tick")
		case k < 85:
			f.line(oneOf(r, fmt.Sprintf("%s cancel - o%d", session, old), fmt.Sprintf("%s reduce o%d 1", session, old),
				fmt.Sprintf("%s replace r%d o%d %d@%d", session, i, old, 1+r.IntN(12), []int{0, 97, 100, 103}[r.IntN(4)]),
				fmt.Sprintf("%s enter o%d buy 3@102 ABC gtd=%d", session, i, f.now+int64(r.IntN(30)))))
		case k < 89:
			f.line(fmt.Sprint("cancel-trade ", max(1, int(f.m.counters.match)-r.IntN(5)), oneOf(r, "", " qty=1", " price=101")))
		case k < 94:
			f.line(oneOf(r, "halt ABC", "halt -", "resume ABC", "resume ABC", "resume -", "resume -", session+" mass-cancel - session"))
		case k < 95 && r.IntN(2) == 0:
			f.line("put instrument ABC lot=1 tick=" + oneOf(r, "1", "1", "2"))
			for day := fmt.Sprint("D", i); f.m.FeedSession() != day; f.line("tick") {
				f.line("new-day " + day)
			}
		case k < 100:
			twin, err := RestoreMarket(f.limits, f.m.AppendSnapshot(nil))
			if err != nil || twin.Hash() != f.twin.Hash() {
				t.Fatalf("seed %d, step %d: restored: %v", seed, i, err)
			}
			f.twin, twin.sweeps.sizes = twin, f.m.sweeps.sizes
		case k < 125:
			terms := fmt.Sprintf("%d@%d", 1+r.IntN(12), 96+r.IntN(9))
			old = max(1, int(f.m.NextNumber(3, 0))-1-r.IntN(4))
			f.line(oneOf(r, fmt.Sprint("O enter ", i+1, oneOf(r, " buy ", " sell "), terms, oneOf(r, "", " on-open", " on-close", " hidden")),
				fmt.Sprint("O replace ", i+1, " ", old, " ", terms, oneOf(r, "", " ioc", " post", " hidden")),
				fmt.Sprint("O cancel ", old, " ", r.IntN(3)), fmt.Sprint("O modify ", old, " 2 code=S"), fmt.Sprint("O enter ", old, " buy 1@99")))
		default:
			f.line(randomOrder(r, session, i) + oneOf(r, "", "", "", " stp=oldest", " stp=both", " stp=decrement"))
		}
	}
	return f
}

func TestAnythingComesBetweenThePiecesOfAnAuction(t *testing.T) {
	for seed := range testnet.Share(uint64(15)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { playVenueFlow(t, NewestVersion, seed, 1000, true, false) })
	}
}

// This build must reproduce the events and the snapshot that were stored under cluster version 13.
// To write the stored files again, run KEEP_VERSION=testdata/v13 go test ./book -run Thirteenth.
func TestReadsWhatTheThirteenthVersionWrote(t *testing.T) {
	for _, prefix := range []string{"", "funds-"} {
		readsThirteenthVersion(t, prefix)
	}
}

func readsThirteenthVersion(t *testing.T, prefix string) {
	withFunds := prefix != ""
	if dir := os.Getenv("KEEP_VERSION"); dir != "" {
		f := playVenueFlow(t, VenueVersion, 2, 500, false, withFunds)
		if withFunds {
			f.propose(APIKeyChange{APIKey: APIKey{"KEY", "FIRM", "{}"}})
			f.line("end-funds OTHER")
		}
		for what, b := range map[string][]byte{"commands": f.commands, "events": f.events, "snapshot": f.m.AppendSnapshot(nil)} {
			if err := os.WriteFile(dir+"/"+prefix+what+".bin", b, 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	s, events, kinds := venueStoryUnder(t, VenueVersion, 400, 2), kept(t, "v13/"+prefix+"events"), map[EventKind]bool{}
	for b := kept(t, "v13/"+prefix+"commands"); len(b) > 0; {
		var c Command
		n, err := DecodeCommand(b, &c)
		b = b[n:]
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range s.m.Apply(&c, nil) {
			var was Event
			events, kinds[e.Kind] = nextKept(t, events, &was), true
			if was != e {
				t.Fatalf("%s: an event was\n%+v\nand is now\n%+v", brief(c), was, e)
			}
		}
	}
	snapshot := kept(t, "v13/"+prefix+"snapshot")
	old, err := RestoreMarket(s.limits, snapshot)
	if err != nil || len(events) != 0 || old.Hash() != s.m.Hash() || !slices.Equal(s.m.AppendSnapshot(nil), snapshot) {
		t.Errorf("%d bytes of events are left; the snapshot: %v", len(events), err)
	}
	if withFunds && err == nil && (len(old.APIKeys()) != 1 || len(old.Balances(1)) != 2 || old.Trades() == 0) {
		t.Errorf("the snapshot has %v and %v", old.APIKeys(), old.Balances(1))
	} else if !withFunds && (!kinds[Uncrossed] || !kinds[Indicated] || !kinds[CallTimed] || !kinds[TradeCancelled]) {
		t.Errorf("the files have only %v", kinds)
	}
}

// BenchmarkAuctionOfAMillionOrders measures the commands that execute a large auction.
func BenchmarkAuctionOfAMillionOrders(b *testing.B) {
	const orders = 1_000_000
	for b.Loop() {
		m := InitialMarket(Limits{Orders: 3 * orders, ClientIDs: 16, PriceNodes: 10_000, Instruments: 1, Participants: 1, Sessions: 1})
		var out []Event
		for _, c := range []Command{{Kind: RaiseBehaviour, Code: NewestVersion}, {Kind: ListInstrument, ClientID: name("ABC"), Price: 1, Qty: 1},
			{Kind: AddParticipant, ClientID: name("F")}, {Kind: AddSession, ClientID: name("O"), OrigID: name("F"), Protocol: OUCH},
			{Kind: SystemEvent, Code: 'Q'}, {Kind: Logon, Session: 1, Protocol: OUCH}, {Kind: SetPhase, Instrument: 1, Code: byte(PhaseOpeningCall)}} {
			out = m.Apply(&c, out[:0])
		}
		for i := range int64(orders) {
			out = m.Apply(&Command{Kind: Enter, Protocol: OUCH, Session: 1, Epoch: m.Session(1).Epoch, InSeq: uint64(i + 1), Instrument: 1,
				ClientID: NumberID(uint32(i + 1)), Side: Side(i & 1), Price: 20_000 - i&1*10_000 + i/2%5000, Qty: 10}, out[:0])
		}
		var took []time.Duration
		for c := (Command{Kind: SetPhase, Instrument: 1}); len(took) == 0 || m.Unfinished() != 0; c = (Command{Kind: Tick}) {
			began := time.Now()
			out = m.Apply(&c, out[:0])
			took = append(took, time.Since(began))
		}
		if m.Trades() != orders/2 {
			b.Fatalf("%d trades", m.Trades())
		}
		b.ReportMetric(float64(took[0].Microseconds()), "µs/first")
		slices.Sort(took)
		b.ReportMetric(float64(took[len(took)/2].Microseconds()), "µs/median")
		b.ReportMetric(float64(took[len(took)*99/100].Microseconds()), "µs/p99")
		b.ReportMetric(float64(took[len(took)-1].Microseconds()), "µs/longest")
	}
}

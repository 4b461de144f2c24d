package book

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"testing"

	"exchange/book/internal/levels"
	"exchange/internal/testnet"
)

// openingCommands returns commands that list the instruments, add three participants and the
// sessions, open the market, and log the sessions on. Sessions 1 and 2 belong to FIRM. Session 3
// belongs to SISTER, which is in FIRM's self-trade prevention group. All further sessions belong to
// STRANGER.
func openingCommands(instruments, sessions int) (commands []Command) {
	for i := range instruments {
		commands = append(commands, Command{Kind: ListInstrument, ClientID: name(fmt.Sprintf("I%d", i+1)), Price: 100, Qty: 1})
	}
	commands = append(commands, Command{Kind: AddParticipant, ClientID: name("FIRM")},
		Command{Kind: AddParticipant, ClientID: name("SISTER"), OrigID: name("FIRM")}, Command{Kind: AddParticipant, ClientID: name("STRANGER")})
	for i := range sessions {
		of := [...]string{"FIRM", "FIRM", "SISTER", "STRANGER"}[min(i, 3)]
		commands = append(commands, Command{Kind: AddSession, ClientID: name(fmt.Sprintf("S%d>X", i+1)), OrigID: name(of), Protocol: FIX})
	}
	commands = append(commands, Command{Kind: SystemEvent, Code: 'Q'})
	for i := range sessions {
		commands = append(commands, Command{Kind: Logon, Session: uint16(i + 1), InSeq: 1, Seconds: 30})
	}
	return commands
}

// openMarket returns a market that has applied the openingCommands. It also returns a naive market,
// the simple reference implementation, in the same state.
func openMarket(tb testing.TB, l Limits, instruments, sessions int) (*Market, *naive) {
	tb.Helper()
	m := InitialMarket(l)
	m.details.limit = math.MaxInt32 // the naive market does not model this limit
	var out []Event
	for _, c := range openingCommands(instruments, sessions) {
		out = m.Apply(&c, out[:0])
	}
	group, firm := []int{0}, []int{0}
	for i := range sessions {
		group, firm = append(group, [...]int{1, 1, 1, 2}[min(i, 3)]), append(firm, [...]int{1, 1, 2, 3}[min(i, 3)])
	}
	n := &naive{
		epoch: make([]uint32, sessions+1), away: make([]bool, sessions+1), firms: []ClientID{{}, name("FIRM"), name("SISTER"), name("STRANGER")},
		day: map[uint16][]*naiveTrade{}, flow: &happened{times: map[string]int{}}, maxOrders: l.Orders, maxIDs: l.ClientIDs,
		seen: map[naiveID]bool{}, reports: map[naiveID]Event{}, leads: map[naiveID]*naiveOrder{}, halted: map[uint16]bool{}, last: map[uint16]int64{}, lastQty: map[uint16]int64{}, group: group, firm: firm, phase: 'Q', index: m.Index(), lastFeed: m.NextFeedSeq() - 1,
		maxPrice: MaxFeedPrice / 100, maxQty: MaxShares, nextIn: make([]uint64, sessions+1), nextOut: make([]uint64, sessions+1), requests: make([]int, sessions+1),
	}
	for i := 1; i <= sessions; i++ {
		n.nextIn[i], n.nextOut[i], n.epoch[i] = 2, 2, 1
	}
	return m, n
}

var oracleLimits = Limits{Orders: 10_000, ClientIDs: 200_000, PriceNodes: 20_000, Instruments: 8, Participants: 4, Sessions: 8}

// playedEnough reports whether a random test has applied so many commands that every expected case
// must have occurred.
func playedEnough(commands int) bool { return commands >= 160_000 }

// oracleSettings returns how many random commands the comparisons with the naive market apply, and
// their first seed.
func oracleSettings(t *testing.T) (commands, first int) {
	setting := func(name string, otherwise int) int {
		text := os.Getenv(name)
		if text == "" {
			return otherwise
		}
		n, err := strconv.Atoi(text)
		if err != nil {
			t.Fatalf("%s=%s: %v; give a number", name, text, err)
		}
		return n
	}
	return setting("ORACLE_COMMANDS", testnet.Share(160_000)), setting("ORACLE_SEED", 0)
}

// perSeed is how many commands TestOracle plays with each seed.
const perSeed = 10_000

// TestOracle applies random commands to the real market and to the naive market: 160,000 with the
// tag long, and otherwise 10,000. ORACLE_COMMANDS sets another count, and ORACLE_SEED sets the
// first seed. All fields of all events must be equal. The test regularly compares the books, the
// day's trades, and a book rebuilt from the feed. At random points it restores the real market from
// a snapshot. happened_test.go lists the cases that must occur in a long run. After a difference,
// the test searches for a short sequence of commands that reproduces it.
func TestOracle(t *testing.T) {
	commands, first := oracleSettings(t)
	all := &happened{times: map[string]int{}}
	kinds, reasons := map[EventKind]int{}, map[Reason]int{}
	for seed := first; seed < first+max(1, commands/perSeed) && !t.Failed(); seed++ {
		t.Run(fmt.Sprintf("seed%d", seed), func(t *testing.T) {
			o := newOracle(t, uint64(seed))
			o.naive.flow = all
			for range perSeed {
				events, err := o.step()
				if err != nil {
					t.Fatalf("%v\n%s", err, shortest(t, o.limits, o.naive.pieces.most, o.played))
				}
				for k := range events {
					kinds[events[k].Kind]++
					reasons[events[k].Reason]++
				}
			}
		})
	}
	if t.Failed() || !playedEnough(commands) {
		return
	}
	for k := Accepted; k < Told; k++ { // the golden tests cover the status report Told, which changes no state
		if kinds[k] == 0 {
			t.Errorf("the flow saw no event %v", k)
		}
	}
	for _, r := range []Reason{PriceOffTick, PriceOutOfRange, QuantityOutOfRange, DuplicateClientID, InstrumentHalted, UnknownOrder, TooLateToCancel,
		UserRequest, ImmediateOrCancelRest, NotFillable, NoLiquidity, NotAuthorized, UnsupportedOrder, WouldTrade, MinimumNotMet, SelfTradePrevented,
		Expired, ExpireTimePast, StopPriceOutOfRange, NoReferencePrice, DayEnded, MarketClosed, BookFull, ClientIDsFull, ShareOfIDsFull, SessionDisconnected, BudgetNotMet,
		BudgetOutOfRange, ShareOfOrdersFull} {
		if reasons[r] == 0 {
			t.Errorf("the flow saw nothing %q", r)
		}
	}
	all.check(t, 1)
	if testing.Verbose() {
		for _, what := range slices.Sorted(maps.Keys(all.times)) {
			t.Logf("%8d %s", all.times[what], what)
		}
	}
}

// oracle applies the same commands to a real market and a naive market, and compares the results.
type oracle struct {
	archive savedBatches
	limits  Limits
	market  *Market
	naive   *naive
	flow    *flow
	feed    *feedBook
	played  []playedCommand
	out     []Event
	// If often is true, the oracle runs its checks after every command that allows them, instead of
	// after every 50th. It also restores the market from a snapshot after every command.
	often bool
}

// newOracle returns an oracle for a seed. The seed also selects the variant: one seed in eight has
// only plain orders, two in eight have a market that fills up quickly, and nine in 16 have the
// newest rules. For the other seeds, seed%4 selects the rules and the batch size (see endInPieces).
func newOracle(tb testing.TB, seed uint64) *oracle {
	l := oracleLimits
	if seed%8 == 4 || seed%8 == 5 {
		l.Orders, l.ClientIDs = 25, 1500
	}
	o := &oracle{limits: l, feed: newFeedBook()}
	o.market, o.naive = openMarket(tb, l, 3, 4)
	switch seed % 16 {
	case 2, 4, 5, 7, 11, 12, 15:
		o.endInPieces(int(seed % 4))
	default:
		o.endInPieces(onePiece)
	}
	o.flow = newFlow(seed, o.naive)
	if seed/8%2 == 1 && !o.naive.shared {
		if _, err := o.play(Command{Kind: RaiseBehaviour, Code: shareVersion}, true); err != nil {
			tb.Fatal(err)
		}
	}
	return o
}

// onePiece makes endInPieces select the newest rules, with batches so large that no request waits.
const onePiece = 1 << 20

// endInPieces sets how many orders a bulk cancellation, such as a mass cancel, ends in one command.
// The value also selects the cluster version:
//
//   - 0 keeps the oldest rules, in which one command ends all the orders.
//   - 3 and 5 select VenueVersion.
//   - 1, 2 and 4 select IsolationVersion, with such a small work budget that many orders continue
//     in later commands.
//   - Higher values select the newest rules, and are also the work budget. The naive market has
//     no waiting requests, so match_turn_flow_test.go compares them with a market of onePiece.
func (o *oracle) endInPieces(most int) {
	if most == 0 {
		return
	}
	if most == 3 || most == 5 {
		o.market.Apply(&Command{Kind: RaiseBehaviour, Code: VenueVersion}, nil)
	} else {
		rules := byte(IsolationVersion)
		if most > 5 {
			rules = NewestVersion
			o.naive.fromVersion15, o.naive.fromVersion16, o.naive.fromVersion19 = true, true, true
			o.naive.fromVersion20 = true
		}
		o.market.Apply(&Command{Kind: RaiseBehaviour, Code: rules}, nil)
		w := naiveWork{on: true, left: most, earned: 1, saved: most, atOnce: 3 + most}
		o.market.work = work{left: w.left, workSizes: workSizes{command: w.earned, saved: w.saved, fill: 1, atOnce: w.atOnce, retry: endless}}
		o.naive.work, o.market.shares.parts = w, endless
	}
	o.market.sweeps.sizes = sizes{piece: most, end: 1}
	o.naive.pieces.most, o.naive.shared, o.naive.newest = most, true, true
	o.naive.index++
}

// step generates the next random command, and applies it to both markets.
func (o *oracle) step() ([]Event, error) {
	c := o.flow.command()
	return o.play(c, o.flow.r.IntN(2500) == 0)
}

// play applies a command to both markets and compares the results. If restore is true, it then
// replaces the real market with one restored from its snapshot.
func (o *oracle) play(c Command, restore bool) ([]Event, error) {
	o.played = append(o.played, playedCommand{c, c.InSeq != 0 && c.InSeq == o.naive.nextIn[c.Session], c.Session != 0 && c.Epoch == o.naive.epoch[c.Session]})
	o.out = o.market.Apply(&c, o.out[:0])
	o.market.details.limit = math.MaxInt32 // lift the limit again, because RaiseBehaviour resets it
	o.market.details.batchLen = 16         // details leave memory all the time
	want := o.naive.apply(&c)
	if err := o.compareDetails(want); err != nil {
		return nil, fmt.Errorf("command %d %s: %w", len(o.played), brief(c), err)
	}
	if !slices.Equal(o.out, want) {
		return nil, fmt.Errorf("command %d %s:\n%s", len(o.played), brief(c), difference(o.out, want))
	}
	for k := range o.out {
		if err := o.feed.take(&o.out[k]); err != nil {
			return nil, err
		}
	}
	// While an auction's fills are in progress, the feed does not yet show the refills of icebergs,
	// and so differs from the book. Skip the checks until the fills are done.
	filling := slices.ContainsFunc(o.naive.listings[:], func(l naiveListing) bool { return l.work == "filling" })
	if !filling && (o.often || len(o.played)%50 == 0) {
		if err := errors.Join(o.naive.fault, o.market.check(), o.feed.compare(o.market), compareBooks(o.market, o.naive),
			compareAccounts(o.market, o.naive)); err != nil {
			return nil, fmt.Errorf("after command %d %v: %w", len(o.played), c.Kind, err)
		}
	}
	if restore || o.often {
		again, err := comeBack(o.limits, o.market)
		if err != nil {
			return nil, fmt.Errorf("after command %d %v: %w", len(o.played), c.Kind, err)
		}
		o.market = again
	}
	return o.out, nil
}

// compareDetails compares the optional order fields that the events of both markets refer to. It
// then clears the references, because the naive market numbers these fields differently.
func (o *oracle) compareDetails(want []Event) error {
	o.archive.save(o.market)
	for i := range min(len(o.out), len(want)) {
		if want[i].Kind == TradingStateChanged { // this event has no details, and uses their bytes for another value
			continue
		}
		got := o.archive.details(o.market, o.out[i].Details())
		var should Details
		if n := want[i].Details(); n != 0 {
			should = o.naive.says[n-1]
		}
		if got != should {
			return fmt.Errorf("event %d says %+v, should say %+v", i, got, should)
		}
		for _, e := range []*Event{&o.out[i], &want[i]} {
			if e.Kind != SessionMessageSent {
				e.SetDetails(0)
			}
		}
	}
	return nil
}

func difference(got, want []Event) string {
	for i := range max(len(got), len(want)) {
		switch {
		case i >= len(got):
			return fmt.Sprintf("event %d is missing: %s", i, brief(want[i]))
		case i >= len(want):
			return fmt.Sprintf("event %d is too many: %s", i, brief(got[i]))
		case got[i] != want[i]:
			return fmt.Sprintf("event %d is\n%s\nshould be\n%s", i, brief(got[i]), brief(want[i]))
		}
	}
	return "the same"
}

// comeBack returns a market restored from a snapshot of m. It returns an error if the restored
// market differs from m.
func comeBack(l Limits, m *Market) (*Market, error) {
	snapshot := m.AppendSnapshot(nil)
	again, err := RestoreMarket(l, snapshot)
	if err == nil {
		again.details.limit, again.sweeps.sizes, again.work.workSizes = m.details.limit, m.sweeps.sizes, m.work.workSizes
		again.shares = m.shares
		again.details.batchLen = m.details.batchLen
	}
	switch {
	case err != nil:
		return nil, err
	case again.Hash() != m.Hash() || again.StreamHash() != m.StreamHash() || again.BookHash() != m.BookHash() || again.Index() != m.Index():
		return nil, errors.New("the restored market has other hashes")
	case string(again.AppendSnapshot(nil)) != string(snapshot):
		return nil, errors.New("the restored market gives another snapshot")
	}
	if err := again.check(); err != nil {
		return nil, fmt.Errorf("restored: %w", err)
	}
	return again, nil
}

func restored(t *testing.T, l Limits, m *Market) *Market {
	t.Helper()
	again, err := comeBack(l, m)
	if err != nil {
		t.Fatal(err)
	}
	return again
}

// compareBooks compares the open orders of both markets. It does not need to check that every lot
// is filled, open or cancelled, because the comparison of the events has already shown that.
func compareBooks(m *Market, n *naive) error {
	var got, want []RestingOrder
	for i := 1; i <= m.NumInstruments(); i++ {
		got = m.RestingOrders(uint16(i), Sell, m.RestingOrders(uint16(i), Buy, got))
		var wholes, stops []RestingOrder
		for _, side := range []Side{Buy, Sell} {
			for _, o := range m.WaitingOrders(uint16(i), side, nil) {
				if m.orders.queued(m.order(m.slotOf(&o))) {
					continue
				} else if o.Conditions&AllOrNone != 0 && !m.orders.waiting(m.slotOf(&o)) {
					wholes = append(wholes, o)
				} else {
					stops = append(stops, o)
				}
			}
		}
		got = append(append(got, wholes...), stops...)
		for ladder := uint8(levels.AtMarket); ladder < levels.Ladders; ladder++ {
			got = m.ordersIn(uint16(i), ladder, got)
		}
		if day, want := m.Statistics(uint16(i)), n.statistics(uint16(i)); day != want {
			return fmt.Errorf("the trades of %d were %+v, should be %+v", i, day, want)
		}
	}
	for _, o := range n.all() {
		r := RestingOrder{OrderID: o.id, Ref: o.ref, Session: o.Session, Side: o.Side, Type: o.Type, TIF: o.TIF, Conditions: o.Conditions, SelfTrade: o.SelfTrade,
			Price: o.Price, Qty: o.Qty, Open: o.open(), Shown: o.open(), Display: o.Display, StopPrice: o.StopPrice, Trail: o.Trail, Expire: o.Expire, ClientID: o.ClientID}
		if o.Display != 0 {
			r.Shown = o.shown
		}
		if !o.visible() {
			r.Shown = 0
		}
		want = append(want, r)
	}
	if !slices.Equal(got, want) {
		for i := range max(len(got), len(want)) {
			if i >= len(got) || i >= len(want) || got[i] != want[i] {
				return fmt.Errorf("the books differ at %d of %d, %d:\n%+v\n%+v", i, len(got), len(want), at(got, i), at(want, i))
			}
		}
	}
	if m.Resting() != len(n.orders) || m.Trades() != n.trades || m.Orders() != n.lastOrder {
		return fmt.Errorf("%d rest, %d trades, %d orders; should be %d, %d, %d", m.Resting(), m.Trades(), m.Orders(), len(n.orders), n.trades, n.lastOrder)
	}
	return nil
}

func at(orders []RestingOrder, i int) string {
	if i < len(orders) {
		return fmt.Sprintf("%+v", orders[i])
	}
	return "nothing"
}

// slotOf returns the slot of an open order.
func (m *Market) slotOf(o *RestingOrder) uint32 {
	return m.orders.Find(o.Session, o.ClientID.raw())
}

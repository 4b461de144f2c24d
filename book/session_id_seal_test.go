package book

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"exchange/book/internal/state"
)

// forgetful tests a market that repeatedly moves its client order ids to a simulated disk (SealIDs
// and ForgetIDs). It also plays the leader, which brings ids back with Recall. A twin market keeps
// all its ids in memory. Both markets must produce the same events.
type forgetful struct {
	t            *testing.T
	r            *rand.Rand
	limits       Limits
	market, twin *Market
	// The field both is a function that applies a command to the twin market, and to any other
	// model that the test runs. It returns the twin's events.
	both   func(*Command) []Event
	stored map[uint64]map[IDKey]IDRecord // the tables of ids on disk, by IDTable.Mark
	saw    map[string]int
}

func newForgetful(t *testing.T, seed uint64, twin *Market, saw map[string]int) *forgetful {
	f := &forgetful{t: t, r: rand.New(rand.NewPCG(seed, 11)), limits: twin.limits, twin: twin,
		stored: map[uint64]map[IDKey]IDRecord{}, saw: saw}
	f.market = restored(t, f.limits, twin)
	f.both = func(c *Command) []Event { return twin.Apply(c, nil) }
	return f
}

// play applies a command. Before that, it applies the commands that a leader might propose first,
// such as SealIDs and Recall.
func (f *forgetful) play(c Command) {
	switch k := f.r.IntN(60); {
	case k == 0:
		f.apply(Command{Kind: SealIDs})
	case k < 8 && f.market.Sealed() != nil:
		f.apply(Command{Kind: ForgetIDs, InSeq: f.market.Sealed().Mark()})
	case k < 20 && f.market.Unfinished() != 0:
		f.apply(Command{Kind: Tick})
	}
	marks := slices.Clone(f.market.Forgotten())
	if t := f.market.Sealed(); t != nil {
		marks = append(marks, t.Mark())
	}
	for _, id := range c.IDsToRecall() {
		if id == nil {
			continue
		}
		hops := 0
		r, found := FindID(KeyOf(c.Session, id), len(marks), func(table int, key IDKey) (IDRecord, bool) {
			r, found := f.stored[marks[table]][key]
			hops += int(state.Flag(found))
			return r, found
		})
		if found {
			f.saw[fmt.Sprintf("%v recalled", c.Kind)]++
			f.saw[fmt.Sprintf("recalled from %d tables", min(hops, 2))]++
			f.apply(r.Command(c.Session, id))
		}
	}
	f.apply(c)
}

func (f *forgetful) apply(c Command) {
	other := c
	if c.Kind == SealIDs || c.Kind == ForgetIDs || c.Kind == Recall {
		other = f.limits.Bounds().Command() // the twin gets a command without effect, to keep the same Index
		other.Time = c.Time
	}
	got, want := f.market.Apply(&c, nil), f.both(&other)
	if !slices.Equal(got, want) {
		f.t.Fatalf("command %d %s:\n%s", f.market.Index(), brief(c), difference(got, want))
	}
	if t := f.market.Sealed(); t != nil && f.stored[t.Mark()] == nil {
		f.store(t)
	}
	if f.r.IntN(100) > 0 && (c.Kind != Recall || f.r.IntN(10) > 0) {
		return
	}
	if f.market.ids.Uncarried() > 0 {
		f.saw["restored while orders are carried over"]++
	}
	again, err := comeBack(f.limits, f.market)
	if err = errors.Join(err, f.market.check()); err != nil {
		f.t.Fatalf("after command %d %v: %v", f.market.Index(), c.Kind, err)
	}
	f.market = again
}

func (f *forgetful) store(t *IDTable) {
	all := map[IDKey]IDRecord{}
	for i := range t.Families() {
		t.EachOf(i, func(member uint8, r IDRecord) {
			key := IDKey{t.Family(i), member}
			if found, ok := t.Find(key); !ok || found != r {
				f.t.Fatalf("%+v is listed with %v, and found with %v, %v", key, r, found, ok)
			}
			all[key] = r
		})
	}
	f.stored[t.Mark()] = all
}

func mustHaveSeen(t *testing.T, saw map[string]int, all ...string) {
	for _, what := range all {
		if saw[what] == 0 {
			t.Errorf("it never happened: %s", what)
		}
	}
}

// TestForgottenIDsGetTheSameAnswers runs random commands against a market that moves its client
// order ids to disk, and against one that keeps them in memory. A fifth of the requests use a
// random client order id from earlier in the day.
func TestForgottenIDsGetTheSameAnswers(t *testing.T) {
	commands, first := oracleSettings(t)
	saw := map[string]int{}
	for seed := uint64(first); seed < uint64(first+max(1, commands/perSeed)); seed++ {
		l := oracleLimits
		l.Orders, l.ClientIDs, l.PriceNodes = 1000, 40_000, 4000
		o := &oracle{}
		o.market, o.naive = openMarket(t, l, 3, 4)
		o.endInPieces(1 + int(seed%4*seed%40))
		flow, f := newFlow(seed, o.naive), newForgetful(t, seed, o.market, saw)
		flow.forgets = true
		f.both = func(c *Command) []Event {
			o.naive.apply(c)
			return o.market.Apply(c, nil)
		}
		used := map[uint16][]ClientID{}
		for range perSeed / 4 {
			c := flow.command()
			if ids := used[c.Session]; len(ids) > 0 && c.InSeq != 0 && c.Kind != Logon && f.r.IntN(5) == 0 {
				old := ids[f.r.IntN(len(ids))]
				if c.IDsToRecall()[1] != nil && f.r.IntN(4) > 0 {
					c.OrigID = old
				} else {
					c.ClientID, c.Flags = old, c.Flags|uint8(f.r.IntN(2))*PossResend
				}
			}
			if c.ClientID != (ClientID{}) {
				used[c.Session] = append(used[c.Session], c.ClientID)
			}
			f.play(c)
		}
	}
	if !playedEnough(commands) {
		return
	}
	mustHaveSeen(t, saw, "enter recalled", "cancel recalled", "replace recalled", "reduce recalled", "status recalled",
		"mass-cancel recalled", "recalled from 2 tables", "restored while orders are carried over")
}

func TestForgottenNumbersLeadToTheirOrders(t *testing.T) {
	saw := map[string]int{}
	for seed := range uint64(8) {
		twin, last := openNumbered(), map[channelOf]uint64{}
		twin.Apply(&Command{Kind: RaiseBehaviour, Code: NewestVersion}, nil)
		twin.sweeps.sizes = sizes{piece: 1 + int(seed), look: 1, end: 1}
		f := newForgetful(t, seed, twin, saw)
		for range 3000 {
			f.play(randomRequest(f.r, twin, last))
		}
	}
	mustHaveSeen(t, saw, "cancel recalled", "replace recalled", "restored while orders are carried over")
}

// A market maker replaces its orders far more often than the table has room for ids. The state must
// not grow, and the order's first id must still be able to cancel it.
func TestADayHasMoreIDsThanTheLimit(t *testing.T) {
	l := Limits{Orders: 10, ClientIDs: 100, PriceNodes: 1000, Instruments: 1, Participants: 4, Sessions: 1}
	m, _ := openMarket(t, l, 1, 1)
	m.Apply(&Command{Kind: RaiseBehaviour, Code: NewestVersion}, nil)
	f := newForgetful(t, 1, m, nil)
	ask := func(c Command) Event {
		c.Session, c.Epoch, c.InSeq, c.Instrument, c.Qty = 1, m.Session(1).Epoch, m.Session(1).NextIn, 1, 5
		return m.Apply(&c, nil)[0]
	}
	id := func(n int) ClientID { return name(fmt.Sprint("quote-", n)) }
	order := ask(Command{Kind: Enter, ClientID: id(0), Price: 100}).OrderID
	const ids = 4000
	for n := 1; n <= ids; n++ {
		if e := ask(Command{Kind: Replace, ClientID: id(n), OrigID: id(n - 1), Price: 100 + int64(n%2)}); e.Kind != Replaced {
			t.Fatalf("replace %d: %+v", n, e)
		}
		if m.NewIDs() == 40 {
			m.Apply(&Command{Kind: SealIDs}, nil)
			f.store(m.Sealed())
			m.Apply(&Command{Kind: ForgetIDs, InSeq: m.Sealed().Mark()}, nil)
		}
	}
	if size := len(m.AppendSnapshot(nil)); size > 3000 {
		t.Errorf("the snapshot has %d bytes", size)
	}
	first, marks := id(0), m.Forgotten()
	r, _ := FindID(KeyOf(1, &first), len(marks), func(table int, key IDKey) (IDRecord, bool) {
		r, found := f.stored[marks[table]][key]
		return r, found
	})
	m.Apply(new(r.Command(1, &first)), nil)
	if e := ask(Command{Kind: Cancel, ClientID: name("out"), OrigID: first}); e.Kind != Cancelled || e.OrderID != order || e.OrigID != id(ids) {
		t.Errorf("%+v", e)
	}
}

// When a new table of client order ids begins, the ids of the open orders are copied into it.
// Meanwhile, new ids must not take the room that those orders need.
func TestCarriedOrdersHaveRoom(t *testing.T) {
	l := Limits{Orders: 40, ClientIDs: 64, PriceNodes: 1000, Instruments: 1, Participants: 4, Sessions: 8, EndAtOnce: 1}
	m, _ := openMarket(t, l, 1, 8)
	m.Apply(&Command{Kind: RaiseBehaviour, Code: NewestVersion}, nil)
	enter := func(n int, tif TimeInForce) {
		s := uint16(1 + n%8)
		m.Apply(&Command{Kind: Enter, Session: s, Epoch: m.Session(s).Epoch, InSeq: m.Session(s).NextIn, Instrument: 1,
			Qty: 1, Price: 100, TIF: tif, ClientID: name(fmt.Sprint(n))}, nil)
	}
	for n := range 40 {
		enter(n, Day)
	}
	m.Apply(&Command{Kind: SealIDs}, nil)
	waiting := m.ids.Uncarried()
	for n := range 200 {
		enter(100+n, ImmediateOrCancel)
	}
	for m.Unfinished() != 0 {
		m.Apply(&Command{Kind: Tick}, nil)
	}
	if waiting < 10 || m.ClientIDs() > l.ClientIDs || m.NewIDs() == 0 {
		t.Errorf("%d orders waited; there are %d ids, %d of them new", waiting, m.ClientIDs(), m.NewIDs())
	}
}

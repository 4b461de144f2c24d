package book

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// backlogStory returns a market with the instruments ABC and XYZ. FIRM has the session A, the
// drop-copy session D and a web session. OTHER has the session B.
func backlogStory(t *testing.T, behaviour int) webStory {
	s := webStory{&story{t: t, limits: Limits{Orders: 1 << 14, ClientIDs: 1 << 15, PriceNodes: 1000, Instruments: 20, Participants: 2, Sessions: 5}}}
	s.m = InitialMarket(s.limits)
	s.play(fmt.Sprint("behaviour ", behaviour))
	s.play("list ABC tick=100 lot=1; list XYZ tick=100 lot=1; participant FIRM; participant OTHER; session A of=FIRM; session B of=OTHER")
	s.apply(Command{Kind: AddSession, ClientID: name("D"), OrigID: name("FIRM"), Protocol: FIX, Flags: DropCopy})
	s.play("system Q; A logon; B logon")
	s.propose(APIKeyChange{APIKey: APIKey{"k1", "FIRM", "{}"}})
	return s
}

// many applies the lines of a test script the given number of times. It replaces # with the number
// of the repetition, from 0. For speed, it skips the usual consistency check of the whole market.
func (s webStory) many(times int, lines string) {
	for i := range times {
		for line := range strings.SplitSeq(strings.ReplaceAll(lines, "#", fmt.Sprint(i)), ";") {
			c := s.command(strings.Fields(line))
			s.now++
			c.Time = s.now
			s.m.Apply(&c, nil)
		}
	}
}

// ticks applies Ticks until the instrument has no unfinished matching, and returns the number of
// Ticks.
func (s webStory) ticks(instrument uint16) (n int) {
	for ; s.m.busy(instrument); n++ {
		s.many(1, "tick")
	}
	return n
}

// drain applies Ticks until no work is left, and restores the market from a snapshot before each
// Tick. It returns the id and the reason of each cancelled order.
func (s webStory) drain() (cancels []string) {
	for s.m.Unfinished() != 0 {
		s.m = restored(s.t, s.limits, s.m)
		for _, e := range s.apply(Command{Kind: Tick}) {
			if e.Kind == Cancelled && e.Flags&DropCopy == 0 {
				cancels = append(cancels, fmt.Sprint(e.ClientID.Text(), ": ", e.Reason))
			}
		}
	}
	return cancels
}

func (s webStory) reasonOf(line string) Reason {
	events := slices.DeleteFunc(s.apply(s.command(strings.Fields(line))), func(e Event) bool { return e.Flags&DropCopy != 0 })
	return events[len(events)-1].Reason
}

func TestALargeOrderKeepsItsPriority(t *testing.T) {
	s := backlogStory(t, IsolationVersion)
	s.many(2, "A enter s# sell 1000@100 ABC show=1")
	s.play("B enter large buy 1999@100 ABC; B enter late buy 5@101 ABC; A enter x sell 1@7 XYZ; B enter y buy 1@7 XYZ")
	if abc, xyz := s.m.Statistics(1).Volume, s.m.Statistics(2).Volume; abc != savedSteps/fillSteps || xyz != 1 {
		t.Fatalf("before the first Tick %d and %d have traded", abc, xyz)
	}
	s.drain()
	if rest := s.m.RestingOrders(1, Buy, nil); len(rest) != 1 || rest[0].ClientID.Text() != "late" || rest[0].Open != 4 {
		t.Errorf("the buys that rest are %+v", rest)
	}
}

func TestWhatEndsQueuedOrders(t *testing.T) {
	for line, want := range map[string]string{
		"halt ABC":           "large: instrument is halted; ioc: instrument is halted",
		"phase ABC intraday": "ioc: a call auction has begun; post: a call auction has begun",
		"B cancel c large":   "",
	} {
		s := backlogStory(t, IsolationVersion)
		s.play("A enter s sell 1000@100 ABC show=1 gtc; B enter large buy 1000@100 ABC")
		s.many(256, "B enter far# buy 1@1 ABC")
		s.play("B enter ioc buy 1@100 ABC ioc; B enter post buy 1@99 ABC post")
		events := s.apply(s.command(strings.Fields(line)))
		got := s.drain()
		// The command that began the call phase has itself cancelled the post-only order, so drain
		// missed that cancel.
		if strings.HasPrefix(line, "phase") {
			got = append(got, fmt.Sprint(events[1].ClientID.Text(), ": ", events[1].Reason))
		}
		if volume := s.m.Statistics(1).Volume; strings.Join(got, "; ") != want || volume > 257 {
			t.Errorf("%s: %d have traded, and the cancels are %q", line, volume, got)
		}
	}
}

func TestFillOrKillTradesInOneCommandOrNotAtAll(t *testing.T) {
	s := backlogStory(t, IsolationVersion)
	s.many(9, "A enter s# sell 1000@100 ABC show=1")
	s.play("B enter over buy 4097@100 ABC fok; B enter whole buy 4096@100 ABC fok")
	if volume := s.m.Statistics(1).Volume; volume != 0 {
		t.Fatalf("%d have traded before the orders' own pieces", volume)
	}
	for s.m.Statistics(1).Volume == 0 && s.m.Unfinished() != 0 {
		s.apply(Command{Kind: Tick})
	}
	over := s.apply(Command{Kind: Status, Session: 2, Epoch: 1, Code: 'H', OrigID: name("over")})[0]
	if volume := s.m.Statistics(1).Volume; volume != MaxFillsAtOnce || over.Cum != 0 || Reason(over.Seconds) != TooManyFills {
		t.Errorf("%d have traded, and the larger order is %s", volume, brief(over))
	}
}

func TestAllOrNoneOrdersHaveShares(t *testing.T) {
	s := backlogStory(t, IsolationVersion)
	s.many(mostAllOrNone/2, "A enter s# sell 2@100 ABC aon")
	if own, others := s.reasonOf("A enter x sell 2@100 ABC aon"), s.reasonOf("B enter x sell 2@100 ABC aon"); own != ShareOfAllOrNoneFull || others != NoReason {
		t.Errorf("the firm gets %q, and another one %q", own, others)
	}
}

func TestCostlyAllOrNoneOrdersDoNotKeepOthersFromTrading(t *testing.T) {
	s := backlogStory(t, IsolationVersion)
	s.many(150, "A enter s# sell 5000@101 ABC aon; A enter b# buy 4000@102 ABC aon")
	s.play("B enter whole buy 10@100 ABC aon; B enter first sell 5@100 ABC; B enter second sell 5@100 ABC")
	s.drain()
	if s.m.Statistics(1).Volume != 10 {
		t.Errorf("%d have traded, should be 10", s.m.Statistics(1).Volume)
	}
}

func TestPriceLevelsHaveShares(t *testing.T) {
	s := backlogStory(t, IsolationVersion)
	s.many(fewOrders, "A enter b# buy 1@5 ABC")
	s.m.orders.Of(1)[Buy].Levels = mostLevels
	s.play("B enter h buy 1@6 ABC hidden")
	got := [...]Reason{s.reasonOf("A enter x buy 1@6 ABC"), s.reasonOf("A enter y buy 1@5 ABC"), s.reasonOf("B enter z buy 1@7 ABC")}
	if got != [...]Reason{ShareOfLevelsFull, NoReason, NoReason} {
		t.Errorf("a hidden level, a shown one, and another firm's new one get %q", got)
	}
}

func TestAQueuedOrderStaysWithinItsFunds(t *testing.T) {
	s := backlogStory(t, IsolationVersion)
	s.play("B enter s sell 1000@100 ABC show=1; B enter dear sell 1000@400 ABC; B enter large buy 1000@100 ABC")
	s.apply(Command{Kind: Enter, Protocol: Web, Session: webSession, ClientID: name("w"), Instrument: 1, Type: MarketOrder,
		TIF: ImmediateOrCancel, NextIn: 1000 * 100})
	s.drain()
	if o := s.m.WebOrder(webSession, 4, nil); o.Cum != 2 || o.Value != 800*100 || o.Reason != InsufficientFunds {
		t.Errorf("the order is %+v", o)
	}
}

func TestRefusedAndUnchangedRequestsCountAgainstTheRate(t *testing.T) {
	s := backlogStory(t, IsolationVersion)
	s.propose(ParticipantRules{"FIRM", ParticipantLimits{MaxOrdersPerSecond: 3}})
	var got []Reason
	for _, line := range []string{"A enter a buy 9@100 ABC", "A enter b buy 0@100 ABC", "A replace c a 9@100", "A replace d a 9@100", "A replace e a 8@100"} {
		got = append(got, s.reasonOf(line))
	}
	if want := []Reason{NoReason, QuantityOutOfRange, NoReason, AboveMaxOrderRate, NoReason}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestABusyInstrumentWithANewTickIsRestored(t *testing.T) {
	s := backlogStory(t, IsolationVersion)
	s.propose(InstrumentChange{InstrumentSpec{Name: "ABC", Tick: 50, Lot: 1}, OpChange})
	s.play("A enter s sell 1000@100 ABC show=1; B enter large buy 1000@100 ABC")
	s.drain()
	if s.m.Statistics(s.m.Current(1)).Volume != 1000 {
		t.Errorf("%d have traded", s.m.Statistics(s.m.Current(1)).Volume)
	}
}

func TestWhatMustTradeAtOnceNeedsFundsForAll(t *testing.T) {
	for terms, want := range map[string]uint64{"fok": 0, "ioc min=11": 0, "ioc min=10": 10} {
		s := backlogStory(t, IsolationVersion)
		s.propose(Transfer{"d", "OTHER", "USD", "10", false, "USD", "", false, false})
		s.play("A enter s sell 100@100 ABC show=3")
		if why := s.reasonOf("B enter b buy 50@market ABC " + terms); why != InsufficientFunds || s.m.Statistics(1).Volume != want {
			t.Errorf("%s: %d have traded, then %q", terms, s.m.Statistics(1).Volume, why)
		}
	}
}

// busyStory returns a market in which the matching of a large buy order in ABC is unfinished. When
// that order is done, 700 lots are still offered at 100.
func busyStory(t *testing.T) webStory {
	s := backlogStory(t, IsolationVersion)
	s.play("A enter s sell 1000@100 ABC show=1; A enter large buy 300@100 ABC")
	return s
}

func TestQueuedTrailingStopsHaveShares(t *testing.T) {
	s := busyStory(t)
	s.many(mostTrailing, "A enter t# sell 1@market ABC trail=50")
	s.drain()
	if s.m.trails[1].all != mostTrailing/2 {
		t.Errorf("one firm has %d trailing stops", s.m.trails[1].all)
	}
}

func TestQueuedOrdersKeepTheLimits(t *testing.T) {
	for _, limits := range []ParticipantLimits{{MaxOpenOrders: 2}, {MaxOpenValue: 10_0000}, {MaxDayValue: 10_0000}} {
		s := busyStory(t)
		s.propose(ParticipantRules{"OTHER", limits})
		s.many(20, "B enter b# buy 5@100 ABC ioc")
		s.drain()
		if s.m.Position(2, 1).Net != 10 {
			t.Errorf("%+v: %d have traded, should be 10", limits, s.m.Position(2, 1).Net)
		}
	}
}

func TestQueuedOrdersGetTheirTrades(t *testing.T) {
	for _, lines := range []string{"B enter b buy 5@100 ABC on-close; phase ABC closing; phase ABC closed", "B enter b buy 5@100 ABC aon; halt ABC; tick; resume ABC"} {
		s := busyStory(t)
		s.play(lines)
		s.drain()
		if s.m.Position(2, 1).Net != 5 {
			t.Errorf("%s: %d have traded, should be 5", lines, s.m.Position(2, 1).Net)
		}
	}
}

func TestCostlyAllOrNoneOrdersDoNotSlowTheInstrument(t *testing.T) {
	s := backlogStory(t, IsolationVersion)
	s.many(5, "A enter is# sell 1000@9000 ABC show=1; A enter ib# buy 1000@1 ABC show=1")
	s.many(1, "A enter wb buy 1000000@9000 ABC aon; A enter ws sell 2000000@1 ABC aon")
	before := s.m.work.looked
	s.many(2000, "A reduce wb 1; B enter s# sell 1@200 ABC; tick")
	if looked := s.m.work.looked - before; s.ticks(1) > 0 || looked > 2000*20 {
		t.Errorf("2,000 plain orders took %d steps", looked)
	}
}

func TestManyBusyInstrumentsGiveAFirmNoMoreTurns(t *testing.T) {
	s := backlogStory(t, IsolationVersion)
	s.many(18, "list I# tick=100 lot=1; A enter s# sell 1000@100 I# show=1; B enter s# sell 1@100 ABC")
	s.many(18, "A enter b# buy 1000@100 I#")
	s.many(1, "B enter b buy 18@100 ABC")
	if s.ticks(1) != 2 {
		t.Error("the other firm's order did not get the second piece")
	}
}

// A market with a tiny limit on the work of one command must make the same trades as a market
// without a limit. The limit is so low that even examining an order may pause the matching.
func TestPiecesMakeTheSameTrades(t *testing.T) {
	trades := func(events []Event) (all []string) {
		for _, e := range events {
			if e.Kind == Filled || e.Kind == Cancelled || e.Kind == Triggered {
				all = append(all, fmt.Sprint(e.Kind, e.OrderID, e.LastPrice, e.LastQty, e.Leaves, e.StopPrice, e.Reason))
			}
		}
		return all
	}
	pieces := 0
	for seed := range uint64(12) {
		o := &oracle{}
		o.market, o.naive = openMarket(t, oracleLimits, 3, 4)
		o.endInPieces(onePiece)
		small, f := restored(t, oracleLimits, o.market), newFlow(8*seed+1+seed%7, o.naive)
		small.work.workSizes = workSizes{command: 1, saved: 2 + int(seed), fill: 2, look: 1, atOnce: endless, retry: endless}
		for range 1500 {
			c := f.command()
			// Apply a Tick before each command, to expire the orders that are due by the command's
			// time.
			for _, c := range []Command{{Kind: Tick, Time: c.Time}, c} {
				o.naive.apply(&c)
				got := small.Apply(&c, nil)
				for ; len(small.matching.busy) > 0; pieces++ {
					got = small.Apply(&Command{Kind: Tick}, got)
				}
				if want := o.market.Apply(&c, nil); !slices.Equal(trades(got), trades(want)) {
					t.Fatalf("seed %d, %s:\n%q\nshould be\n%q", seed, brief(c), trades(got), trades(want))
				}
			}
		}
		if small.BookHash() != o.market.BookHash() {
			t.Fatalf("seed %d: the books differ", seed)
		}
	}
	if pieces < 1000 {
		t.Errorf("only %d pieces", pieces)
	}
}

// Under the rules before IsolationVersion, ApplyInParts gives a large command the same events and
// hashes as Apply does.
func TestOldCommandsInParts(t *testing.T) {
	s := backlogStory(t, VenueVersion)
	s.many(20, "A enter s# sell 1000@100 ABC show=1; B enter t# buy 1@market ABC stop=100")
	s.apply(Command{Kind: Enter, Protocol: Web, Session: webSession, ClientID: name("w"), Instrument: 1, Side: Sell, Price: 100, Qty: 1000, Display: 1})
	large := []Command{s.command(strings.Fields("B enter large buy 20000@100 ABC"))}
	inParts := restored(t, s.limits, s.m)
	var got, gotLog []Event
	longest, parts := 0, 0
	inParts.ApplyInParts(large, nil, func(_ *Command, events []Event) {
		got, longest, parts = append(got, events...), max(longest, len(events)), parts+1
		gotLog = append(gotLog, inParts.WithTradeLog(events)[len(events):]...)
	})
	want := s.m.Apply(&large[0], nil)
	if wantLog := s.m.WithTradeLog(want)[len(want):]; !slices.Equal(got, want) || !slices.Equal(gotLog, wantLog) {
		t.Fatalf("events: %s\ntrade log: %s", difference(got, want), difference(gotLog, wantLog))
	}
	if inParts.Hash() != s.m.Hash() || inParts.StreamHash() != s.m.StreamHash() || parts < 5 || longest > partEvents+eventsPerFill {
		t.Errorf("%d parts of up to %d events; the hashes are %x and %x", parts, longest, inParts.Hash(), s.m.Hash())
	}
}

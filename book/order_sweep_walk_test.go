package book

import (
	"os"
	"strings"
	"testing"
)

// makersStory returns a market whose sweeps and auctions handle one order in each piece. OTHER has
// the FIX session B and the OUCH account O.
func makersStory(t *testing.T, behaviour int, lines string) webStory {
	s := backlogStory(t, behaviour)
	s.m.sweeps.sizes = sizes{piece: 1, end: 1}
	s.say(strings.Split("session O of=OTHER ouch; O logon; "+lines, ";")...)
	return s
}

// Each case has the lines that prepare the market, the lines under test, and the reports that the
// firm OTHER must get. Cluster version 15 must give other reports.
func TestWhatAMarketMakerMeets(t *testing.T) {
	const (
		quotes = "B enter a sell 1@100 ABC; B enter b sell 1@100 ABC; B enter c sell 1@100 ABC; B enter d sell 1@100 ABC"
		gone   = " cancelled 0/1 cancelled on request"
		pulled = "a" + gone + ", b" + gone + ", then, c" + gone + ", d" + gone + ", m mass-cancelled 0/4"
		offers = "A enter a sell 1@100 ABC; A enter b sell 1@100 ABC; A enter c sell 1@100 ABC; A enter far buy 1@1 XYZ; " +
			"B enter live sell 1@105 ABC; A mass-cancel m session"
		large   = "A enter bid buy 9@90 ABC; A enter s sell 1000@100 ABC show=1; A enter large buy 2000@120 ABC ioc"
		auction = "phase ABC intraday; B enter big buy 9@100 ABC; A enter s sell 1@100 ABC; A enter t sell 1@100 ABC; " +
			"A enter stop sell 5@market ABC stop=100; phase ABC continuous"
		cut = " reduced 10/10 cancelled on request"
	)
	ouchAuction := strings.Replace(auction, "B enter big", "O enter 1", 1)
	for _, c := range [][3]string{
		// The firm's own cancelled orders.
		{quotes, "B mass-cancel m session; B enter n buy 1@100 ABC post", pulled + ", n accepted 1/1"},
		{quotes + "; limits OTHER max_open_orders=1", "B mass-cancel m session; O enter 1 buy 1@1 XYZ", pulled + ", 1 accepted 1/1"},
		{quotes, "B mass-cancel m session; B enter n buy 1@100 ABC post; B mass-cancel again session buy",
			pulled + ", n accepted 1/1, n" + gone + ", again mass-cancelled 0/1"},
		{quotes, "B mass-cancel m session; B status-all q",
			"a" + gone + ", told 0/0 unknown order, then, b" + gone + ", c" + gone + ", d" + gone + ", m mass-cancelled 0/4"},
		// Another firm's cancelled orders.
		{offers, "B enter n buy 1@102 ABC post", "n accepted 1/1, then"},
		{offers, "B enter n buy 1@best ABC", "n accepted 1/1, live filled 0/1, n filled 0/1, then"},
		{"O enter 1 buy 1@90 ABC post; " + offers, "O replace 2 1 1@102 post", "2 replaced 1/1, then"},
		// A reduction behind a waiting Replace.
		{"O enter 1 sell 99@110 ABC; " + large, "O replace 2 1 99@130; O cancel 2 10", "1" + cut + ", then, 1 filled 0/10"},
		{"O enter 1 sell 99@110 ABC; " + large, "O replace 2 1 99@130; O modify 1 0 code=S", "1 cancelled 0/99 cancelled on request, then"},
		{"B enter q sell 99@125 ABC; " + large, "B replace r q 99@130; B replace less r 10@130",
			"q" + cut + ", then, r replaced 99/99, less reduced 10/10"},
		{"O enter 1 sell 99@125 ABC; " + large, "O replace 2 1 99@90; O replace 3 2 99@130; O cancel 3 5",
			"1 reduced 5/5 cancelled on request, then, 2 replaced 99/99, 2 reduced 5/5 cancelled on request, 2 filled 0/5"},
		{"O enter 1 sell 100@125 ABC; O cancel 1 99; " + large, "O replace 2 1 99@130; O replace 3 2 99@131; O cancel 2 10",
			"1" + cut + ", then, 2 replaced 99/99, 2" + cut + ", 3 replaced 99/99, 3" + cut},
		{"O enter 1 sell 1@125 ABC; " + large, "O replace 2 1 1@130; O control 3 code=D; O replace 4 2 1@131; O cancel 4 0",
			"3 message 0/0, 2 rejected 0/1 not authorized, 4 rejected 0/1 not authorized, 1" + gone + ", then"},
		// A reduction while the instrument does not trade.
		{"B enter q buy 9@90 ABC; halt ABC", "B replace less q 2@90; B replace moved less 1@91",
			"less reduced 2/2, moved cancel-rejected 2/2 instrument is halted, then"},
		{"B enter q buy 9@90 ABC gtc; phase ABC closed", "B replace less q 2@90", "less reduced 2/2, then"},
		{"B enter q buy 9@90 ABC aon; phase ABC intraday", "B replace less q 2@90", "less reduced 2/2, then"},
		// An OUCH Replace that only lowers the quantity. It costs the time priority.
		{"O enter 1 buy 9@90 ABC; B enter q buy 1@90 ABC; halt ABC",
			"O replace 2 1 2@90; O replace 3 2 1@91; resume ABC; A enter s sell 1@90 ABC",
			"2 replaced 2/2, 3 rejected 0/1 instrument is halted, q filled 0/1, then"},
		{"O enter 1 sell 99@110 ABC; " + large, "O replace 2 1 10@110", "2 replaced 10/10, then, 2 filled 0/10"},
		{"O enter 1 sell 99@110 ABC; " + large, "O replace 2 1 99@130; O replace 3 2 10@130", "1" + cut + ", then, 1 filled 0/10"},
		{large, "O enter 1 sell 99@90 ABC; O replace 2 1 5@90; O replace 3 2 2@90",
			"then, 1 accepted 99/99, 2 replaced 5/5, 3 replaced 2/2, 3 filled 0/2"},
		{"O enter 1 buy 99@50 ABC; " + auction, "O replace 2 1 10@50",
			"1" + cut + ", then, big filled 7/9, big filled 2/9, 2 replaced 10/10"},
		{"limits OTHER max_orders_per_second=2; O enter 1 buy 99@50 ABC; " + auction, "O replace 2 1 10@50",
			"1" + cut + ", then, big filled 7/9, big filled 2/9, 2 replaced 10/10"},
		{ouchAuction, "O replace 2 1 3@100", "then, 1 filled 7/9, 1 reduced 1/3 cancelled on request, 1 filled 0/3"},
		// A running auction. The stop enters when continuous trading begins.
		{auction, "B enter n sell 1@102 ABC post", "then, big filled 7/9, big filled 2/9, n accepted 1/1"},
		{auction, "B enter n sell 1@102 ABC; B cancel c n", "n accepted 1/1, c" + gone + ", then, big filled 7/9, big filled 2/9"},
		{auction, "B cancel c big", "then, big filled 7/9, c cancelled 0/9 cancelled on request"},
		{auction, "B replace less big 3@100", "then, big filled 7/9, less reduced 1/3, less filled 0/3"},
		{ouchAuction, "O cancel 1 8; O cancel 1 3", "then, 1 filled 7/9, 1 reduced 6/8, 1 reduced 1/3, 1 filled 0/3"},
		{auction, "B replace r big 9@99; B replace less r 3@99", "then, big filled 7/9, big reduced 1/3 cancelled on request, " +
			"big filled 0/3, r cancel-rejected 0/3 too late to cancel, less cancel-rejected 0/3 too late to cancel"},
		{"B enter x buy 1@1 XYZ; " + auction, "B mass-cancel m session; B enter y buy 1@1 XYZ",
			"x" + gone + ", y accepted 1/1, then, big filled 7/9, big cancelled 0/9 cancelled on request, m mass-cancelled 0/2"},
	} {
		if got := makersStory(t, NewestVersion, c[0]).reportsOfOther(c[1]); got != c[2] {
			t.Errorf("%s:\n%s\nshould be\n%s", c[1], got, c[2])
		}
		if makersStory(t, TurnsVersion, c[0]).reportsOfOther(c[1]) == c[2] {
			t.Errorf("%s: cluster version 15 has the new result", c[1])
		}
	}
}

func TestAMassCancelLooksOnlyAtWhatItCancels(t *testing.T) {
	s := backlogStory(t, NewestVersion)
	s.many(3000, "A enter a# buy 1@9 ABC gtc; B enter x# buy 1@9 XYZ gtc")
	s.many(10, "B enter b# buy 1@1 ABC gtc")
	s.play("system M") // the end of the day is no reason for a refusal
	before := s.m.work.looked
	s.play("B mass-cancel m session ABC")
	if looked := s.m.work.looked - before; looked != 10 || s.m.Resting() != 6000 {
		t.Errorf("the mass cancel has looked at %d orders, and %d rest", looked, s.m.Resting())
	}
}

func TestOnlyAFloodOfMassCancelsIsRefused(t *testing.T) {
	s := makersStory(t, NewestVersion, "B enter b buy 1@1 ABC")
	s.many(2*walksPerScope, "A enter a# buy 1@9 ABC")
	s.many(walksPerScope-1, "A mass-cancel m# session ABC")
	for i, line := range []string{"A mass-cancel last session ABC", "A mass-cancel more session ABC", "A mass-cancel x session XYZ",
		"A mass-cancel all session", "B mass-cancel m session ABC"} {
		if why := s.refusal(line); (why == TooManyMassCancels) != (i == 1) {
			t.Errorf("%s: %q", line, why)
		}
	}
}

// An order waits only if it reaches more cancelled orders than one command may end.
func TestCancelledOrdersDelayOnlyOrdersThatReachThem(t *testing.T) {
	s := backlogStory(t, NewestVersion)
	s.many(2000, "A enter a# sell 1@100 ABC")
	s.play("A mass-cancel m session; A enter own buy 1@100 ABC post")
	got := s.reportsOfOther("B enter below buy 1@99 ABC; B enter ask sell 1@103 ABC; B enter above buy 1@102 ABC post")
	if want := "below accepted 1/1, ask accepted 1/1, then, above accepted 1/1"; got != want || s.m.Resting() != 4 {
		t.Errorf("%d orders rest after: %s", s.m.Resting(), got)
	}
}

func TestMoreQuotesThanMayWaitFollowAMassCancel(t *testing.T) {
	s := makersStory(t, NewestVersion, "tick")
	s.m.shares.waitingPerFirm = 4
	s.many(40, "B enter a# sell 1@100 ABC")
	s.play("B mass-cancel m session")
	s.many(20, "B enter n# sell 1@101 ABC")
	s.drain()
	if s.m.Resting() != 20 {
		t.Errorf("%d of 20 new quotes rest", s.m.Resting())
	}
}

func TestAnOUCHRequestDoesNoPieceOfOtherWork(t *testing.T) {
	for behaviour, wantPiece := range map[int]bool{TurnsVersion: true, NewestVersion: false} {
		s := makersStory(t, behaviour, "O enter 1 buy 1@1 XYZ; A enter s sell 1000@100 ABC show=1; A enter b buy 1000@100 ABC")
		before := s.m.Volume()
		s.play("O replace 2 1 1@2")
		if traded := s.m.Volume() - before; (traded != 0) != wantPiece {
			t.Errorf("cluster version %d: %d have traded in another instrument", behaviour, traded)
		}
	}
}

// More orders expire at the same time than the next command ends at its start.
func TestExpiredOrdersAreNotInTheWay(t *testing.T) {
	for _, request := range []Command{
		{Kind: Enter, Price: 102, Conditions: PostOnly}, {Kind: Enter, Type: MarketToLimit},
		{Kind: Replace, OrigID: name("bid"), Price: 102},
	} {
		o := &oracle{limits: oracleLimits, feed: newFeedBook()}
		o.market, o.naive = openMarket(t, o.limits, 3, 4)
		o.endInPieces(onePiece)
		play := func(id string, c Command) {
			c.Session, c.Epoch, c.InSeq, c.Instrument, c.Qty, c.ClientID = 1, 1, o.naive.nextIn[1], 1, 1, name(id)
			if _, err := o.play(c, false); err != nil {
				t.Fatal(err)
			}
		}
		play("bid", Command{Kind: Enter, Price: 90, Conditions: PostOnly})
		play("live", Command{Kind: Enter, Side: Sell, Price: 105})
		for i := range 2 * expireByAny {
			play(strings.Repeat("x", i+1), Command{Kind: Enter, Side: Sell, Price: 100, TIF: GoodTillDate, Expire: second})
		}
		request.Time = second
		play("new", request)
		if bid, _ := o.market.Best(1, Buy); bid != 102 && o.market.Statistics(1).Last != 105 {
			t.Errorf("%s: the order neither rests nor trades", brief(request))
		}
	}
}

// The stored snapshot of cluster version 16 has an unfinished mass cancel, an order that waits for
// it, and a former UserRefNum. Set KEEP_VERSION=testdata/v16 to write the file again.
func TestReadsWhatTheSixteenthVersionWrote(t *testing.T) {
	s := makersStory(t, NewestVersion, "O enter 1 buy 1@1 XYZ; O replace 2 1 1@2; O replace 3 2 1@3")
	if dir := os.Getenv("KEEP_VERSION"); dir != "" {
		s.play("B enter a sell 1@100 ABC; B enter b sell 1@100 ABC; B enter c sell 1@100 ABC")
		s.play("B mass-cancel m session; B enter n buy 1@100 ABC post")
		if err := os.WriteFile(dir+"/snapshot.bin", s.m.AppendSnapshot(nil), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var err error
	s.m, err = RestoreMarket(s.limits, kept(t, "v16/snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	const gone = " cancelled 0/1 cancelled on request"
	const want = "3" + gone + ", then, c" + gone + ", m mass-cancelled 0/3, n accepted 1/1"
	if got := s.reportsOfOther("O cancel 2 0"); got != want || s.m.Resting() != 1 {
		t.Errorf("%d orders rest after\n%s", s.m.Resting(), got)
	}
}

func TestAMassCancelEndsWaitingOrdersThatCannotRest(t *testing.T) {
	const (
		large = "A enter bid buy 9@90 ABC; A enter s sell 1000@100 ABC show=1; A enter large buy 2000@120 ABC ioc"
		gone  = "h accepted 1/1, h cancelled 0/1 cancelled on request"
	)
	for lines, spared := range map[string]string{
		"B enter h sell 1@90 ABC ioc; B mass-cancel m session":                     "h accepted 1/1, h filled 0/1",
		"B enter h sell 1@90 ABC fok; B mass-cancel m participant":                 "h accepted 1/1, h filled 0/1",
		"B enter h sell 1@market ABC; B mass-cancel m session; phase ABC intraday": gone,
	} {
		wantEqual(t, gone+", m mass-cancelled 0/1, then", makersStory(t, SafeVersion, large).reportsOfOther(lines))
		wantEqual(t, "m mass-cancelled 0/0, then, "+spared, makersStory(t, SafeVersion-1, large).reportsOfOther(lines))
	}
}

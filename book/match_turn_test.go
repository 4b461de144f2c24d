package book

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

// lineStory returns a market in which ABC has postponed matching work: a buy order of FIRM is in
// the middle of 1,000 fills at 100. After those fills, the order will trade with an offer of OTHER
// at 120. OTHER also has the OUCH account O.
func lineStory(t *testing.T) webStory {
	s := backlogStory(t, NewestVersion)
	s.play("session O of=OTHER ouch; O logon; A enter s sell 1000@100 ABC show=1; B enter high sell 1@120 ABC")
	s.play("A enter large buy 1001@120 ABC")
	return s
}

// reportsOfOther executes the given script lines, and then applies Ticks until no work is left. It
// restores the market from a snapshot before each Tick. It returns the reports of the firm OTHER
// for the script, the word "then", and that firm's reports for the Ticks.
func (s webStory) reportsOfOther(lines string) string {
	var parts []string
	note := func(events []Event) {
		for _, e := range events {
			if e.OutSeq == 0 || s.m.Session(e.Session).Participant != 2 {
				continue
			}
			id := e.ClientID.Text()
			if e.ClientID[0] == NumberedID {
				id = fmt.Sprint(e.ClientID.Number())
			}
			parts = append(parts, strings.TrimSpace(fmt.Sprintf("%s %v %d/%d %v", id, e.Kind, e.Leaves, e.Qty, e.Reason)))
		}
	}
	for line := range strings.SplitSeq(lines, ";") {
		note(s.apply(s.command(strings.Fields(line))))
	}
	parts = append(parts, "then")
	for s.m.Unfinished() != 0 {
		s.m = restored(s.t, s.limits, s.m)
		note(s.apply(Command{Kind: Tick}))
	}
	return strings.Join(parts, ", ")
}

func TestWhatMeetsABusyInstrument(t *testing.T) {
	const high = "high filled 0/1"
	for lines, want := range map[string]string{
		// The requests for ABC wait until the large order has finished matching.
		"B enter b buy 5@110 ABC post":                              "then, " + high + ", b accepted 5/5",
		"B replace more high 2@120":                                 "then, " + high + ", more cancel-rejected 0/1 too late to cancel",
		"B enter b buy 5@90 ABC; B status q b":                      "then, " + high + ", b accepted 5/5, b told 5/5",
		"B enter b buy 5@90 ABC; B enter b buy 5@90 ABC possresend": "then, " + high + ", b accepted 5/5, b told 5/5",
		"B enter b buy 5@90 ABC; B enter x buy 1@90 XYZ":            "x accepted 1/1, then, " + high + ", b accepted 5/5",
		// These cancels take effect at once.
		"B cancel c high": "c cancelled 0/1 cancelled on request, then",
		"B replace more high 2@120; B cancel c more":              "c cancelled 0/1 cancelled on request, then, more cancel-rejected 0/1 too late to cancel",
		"B enter b sell 5@1 ABC; B cancel c b":                    "b accepted 5/5, c cancelled 0/5 cancelled on request, then, " + high,
		"O enter 1 sell 5@1 ABC; O replace 2 1 6@1; O cancel 2 0": "1 accepted 5/5, 1 cancelled 0/5 cancelled on request, then, " + high,
		"B enter b buy 5@200 ABC; B mass-cancel m session buy":    "b accepted 5/5, b cancelled 0/5 cancelled on request, m mass-cancelled 0/1, then, " + high,
		"O enter 1 buy 5@200 ABC; O disconnect; O cancel-session": "1 accepted 5/5, 1 cancelled 0/5 session disconnected, then, " + high,
		// A cancel that is rejected must not make its order skip the queue.
		"B enter b buy 5@100 ABC; B cancel c b is=sell": "then, " + high + ", b accepted 5/5, c cancel-rejected 5/5 " + OrderDiffers.String(),
		"B enter b buy 5@100 ABC; B cancel b b":         "then, " + high + ", b accepted 5/5, b cancel-rejected 5/5 duplicate ClOrdID",
		// A queued request already reserves its client order id. No later request is told that the
		// order with that id is unknown.
		"B enter b buy 5@90 ABC; B enter b buy 1@90 XYZ": "then, " + high + ", b accepted 5/5, b rejected 0/1 duplicate ClOrdID",
		"B enter b buy 5@90 ABC; B replace c b 5@91 reason=2; B cancel d c": "b accepted 5/5, d cancelled 0/5 cancelled on request, then, " +
			high + ", c cancel-rejected 0/5 " + PriceOffTick.String(),
		"B replace more high 2@120; B status q high": "then, " + high + ", more cancel-rejected 0/1 too late to cancel, high told 0/1",
		// The order is cancelled while its OUCH Replace is queued. The Replace then does not use up
		// its UserRefNum, so a new order can have that number.
		"O enter 1 buy 1@1 ABC; O replace 2 1 2@1; O cancel 1 0; O enter 2 buy 1@1 XYZ": "1 accepted 1/1, 1 cancelled 0/1 cancelled on request, " +
			"2 accepted 1/1, then, " + high,
		// A queued order's quantity decrease is executed before that order trades.
		"A enter o sell 9@130 ABC; B enter b buy 5@130 ABC; B replace less b 2@130": "then, " + high + ", b accepted 5/5, less reduced 2/2, less filled 0/2",
		"A enter o sell 9@130 ABC; O enter 1 buy 5@130 ABC; O cancel 1 2":           "then, " + high + ", 1 accepted 5/5, 1 reduced 2/2, 1 filled 0/2",
		// The requests about one order are executed in sequence.
		"B enter b buy 5@90 ABC; B replace c b 7@91; B replace d b 3@90": "then, " + high + ", b accepted 5/5, c replaced 7/7, d replaced 3/3",
		// The closing call phase begins while the on-close order is still queued. The auction waits
		// until that order has left the queue, and so can fill it.
		"B enter b buy 5@130 ABC on-close; phase ABC closed": "then, b accepted 5/5, b filled 0/5, " + high,
	} {
		if got := lineStory(t).reportsOfOther(lines); got != want {
			t.Errorf("%s:\n%s\nshould be\n%s", lines, got, want)
		}
	}
}

// FIRM's all-or-none order is too large to be filled from the only offer. While the instrument is
// busy, OTHER sends an order for that offer, and then FIRM decreases or cancels its own order.
// OTHER came first, so it must get the offer.
func TestAReducedAllOrNoneOrderDoesNotPassWaitingOrders(t *testing.T) {
	for request, stays := range map[string]bool{
		"replace less whole 5@110": true, "reduce whole 4995": true, "reduce whole 5000": false, "cancel c whole": false,
	} {
		s := backlogStory(t, NewestVersion)
		s.play("A enter offer sell 5@110 ABC; A enter whole buy 5000@110 ABC aon")
		s.play("A enter s sell 1000@100 ABC show=1; A enter large buy 1000@100 ABC")
		s.play("B enter b buy 5@110 ABC ioc; A " + request)
		if waits := s.m.Session(1).Waiting > 0; waits != stays {
			t.Errorf("%s: waits is %v, want %v", request, waits, stays)
		}
		if got := s.reportsOfOther("tick"); got != "then, b accepted 5/5, b filled 0/5" {
			t.Errorf("%s: the other firm gets %q", request, got)
		}
		if open := s.m.Resting(); (open == 1) != stays {
			t.Errorf("%s: %d orders are open", request, open)
		}
	}
}

func TestATrailingStopBeginsAtThePriceOfItsTurn(t *testing.T) {
	s := lineStory(t)
	s.reportsOfOther("B enter t sell 1@market ABC trail=5")
	if stops := s.m.WaitingOrders(1, Sell, nil); len(stops) != 1 || stops[0].StopPrice != 115 {
		t.Errorf("the stops are %+v", stops)
	}
}

// The order rate counts a request when it arrives. Orders that arrived in different seconds are not
// rejected just because they are executed in the same second.
func TestTheRateCountsARequestWhenItComes(t *testing.T) {
	s := lineStory(t)
	s.now = 5 * second
	s.propose(ParticipantRules{"OTHER", ParticipantLimits{MaxOrdersPerSecond: 1}})
	s.play("B enter a buy 1@1 ABC; B enter b buy 1@1 ABC")
	s.now += second
	got := s.reportsOfOther("B enter c buy 1@1 ABC")
	if want := "then, high filled 0/1, a accepted 1/1, b rejected 0/1 " + AboveMaxOrderRate.String() + ", c accepted 1/1"; got != want {
		t.Errorf("%s\nshould be\n%s", got, want)
	}
}

func TestAFirmThatTradesWithItselfGivesWay(t *testing.T) {
	s := backlogStory(t, NewestVersion)
	s.many(9, "A enter s# sell 1000@100 ABC show=1")
	s.play("A enter large buy 9000@100 ABC; B enter b buy 1@1 ABC")
	if got := s.m.Backlogs(nil); len(got) != 1 || got[0] != (Backlog{Instrument: 1, Participant: 1, Queued: 1}) {
		t.Errorf("the backlogs are %+v", got)
	}
	pieces := 0
	for ; s.m.Session(2).Waiting > 0; pieces++ {
		s.m = restored(t, s.limits, s.m)
		s.many(1, "tick")
	}
	s.drain()
	if pieces != chargedSteps/savedSteps+1 || s.m.Volume() != 9000 {
		t.Errorf("the other firm has waited for %d pieces, and %d have traded", pieces, s.m.Volume())
	}
}

// To save work, the market may combine several refills of an iceberg into one fill. Each resting
// order must still get the same quantity as with one fill for each refill.
func TestIcebergsOfAnotherFirmTradeInFewFills(t *testing.T) {
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 78))
		s := backlogStory(t, NewestVersion)
		feed, total := newFeedBook(), 0
		for i := range 40 {
			show := 1 + r.IntN(3)
			qty := show + r.IntN(999*show)
			total += qty
			line := fmt.Sprintf("A enter s%d sell %d@%d ABC %s", i, qty, 100+r.IntN(3),
				oneOf(r, "", "hidden", fmt.Sprint("show=", show), fmt.Sprint("show=", show), fmt.Sprint("show=", show)))
			for _, e := range s.apply(s.command(strings.Fields(line))) {
				_ = feed.take(&e)
			}
		}
		single := restored(t, s.limits, s.m)
		s.m.shares.parts, single.shares.parts = 10, endless
		large := s.command(strings.Fields(fmt.Sprintf("B enter large buy %d@102 ABC", 1+r.IntN(total))))
		var events [2][]Event
		for i, m := range []*Market{s.m, single} {
			for events[i] = m.Apply(&large, nil); m.Unfinished() != 0; {
				events[i] = m.Apply(&Command{Kind: Tick}, events[i])
			}
		}
		for i := range events[0] {
			if err := feed.take(&events[0][i]); err != nil {
				t.Fatal(err)
			}
		}
		same := func(a, b RestingOrder) bool { return a.OrderID == b.OrderID && a.Open == b.Open && a.Shown == b.Shown }
		if !slices.EqualFunc(s.m.RestingOrders(1, Sell, nil), single.RestingOrders(1, Sell, nil), same) {
			t.Errorf("seed %d: other orders are left, or stand in another order", seed)
		}
		if err := feed.compare(s.m); err != nil || s.m.Trades() > 10+5*40 {
			t.Errorf("seed %d: %d fills in place of %d; the feed: %v", seed, s.m.Trades(), single.Trades(), err)
		}
	}
}

// A firm has too many waiting requests, and asks for the status of a waiting order. The market
// first rejects that order, so that the status answer does not call the order unknown.
func TestARequestPastTheShareDeniesNoOrder(t *testing.T) {
	s := lineStory(t)
	s.m.shares.waitingPerFirm = 2
	full := ShareOfWaitingFull.String()
	got := s.reportsOfOther("B enter a buy 5@90 ABC; B enter b buy 5@90 ABC; B enter c buy 5@90 ABC; B status q a")
	if want := "c rejected 0/5 " + full + ", a rejected 0/5 " + full + ", a told 0/5, then, high filled 0/1, b accepted 5/5"; got != want {
		t.Errorf("%s\nshould be\n%s", got, want)
	}
}

func TestNoRequestWaitsAcrossAReset(t *testing.T) {
	s := lineStory(t)
	s.play("session B of=OTHER mayreset")
	got := s.reportsOfOther("B enter b buy 5@90 ABC; B disconnect; B logon seq=1 reset")
	if !strings.HasPrefix(got, "b rejected 0/5 "+ResetBeforeTurn.String()) || strings.Contains(got, "accepted") {
		t.Error(got)
	}
}

// Each firm has a limited share of matching work. Here FIRM's orders make the market try OTHER's
// all-or-none order again and again. That work must not count against OTHER's share, so OTHER's
// next order must keep its place before FIRM's.
func TestNoFirmMakesAnotherGiveWay(t *testing.T) {
	s := backlogStory(t, NewestVersion)
	s.many(900, "A enter s# sell 1@100 ABC")
	s.play("B enter whole buy 5000@100 ABC aon; A enter i buy 1000@50 ABC show=1; A enter large sell 999@50 ABC ioc")
	s.many(700, "A enter far# sell 1@900 ABC")
	s.play("B enter first sell 1@50 ABC ioc; A enter second sell 1@50 ABC ioc")
	if cancels := s.drain(); !slices.Equal(cancels, []string{"second: " + ImmediateOrCancelRest.String()}) {
		t.Errorf("the cancels are %q", cancels)
	}
}

func TestATriggeredStopWaitsOnlyForAFirmsShare(t *testing.T) {
	s := backlogStory(t, NewestVersion)
	s.many(9, "A enter s# sell 1000@100 ABC show=1")
	s.play("B enter stop buy 1@market ABC stop=100; A enter large buy 9000@100 ABC")
	s.many(chargedSteps/savedSteps+1, "tick")
	if s.m.Position(2, 1).Net != 1 {
		t.Errorf("the stop has not traded after %d fills", s.m.Trades())
	}
}

func TestCancelledOrdersDoNotCountAgainstAFillOrKillOrder(t *testing.T) {
	s := backlogStory(t, NewestVersion)
	s.many(6000, "A enter s# sell 1@100 ABC")
	s.many(1, "B enter behind sell 1@101 ABC; A mass-cancel m session; B enter b buy 1@101 ABC fok")
	s.drain()
	if s.m.Volume() != 1 {
		t.Errorf("%d have traded", s.m.Volume())
	}
}

func TestMovingTrailingStopsLeavePriceNodesForOthers(t *testing.T) {
	s := sharesStory(t)
	s.many(2000, "A enter t# sell 1@market ABC stop=1 trail=1#00")
	s.play("A enter s sell 1@2000000 ABC; A enter b buy 1@2000000 ABC")
	s.drain()
	if s.refusal("B enter b buy 1@7 XYZ") != NoReason {
		t.Errorf("another firm is refused; %d nodes are left", s.m.orders.NodesLeft())
	}
}

// An auction waits for each mass cancel that may cancel orders in its instrument, and for no other
// mass cancel. Repeated mass cancels cannot delay it for ever.
func TestAnAuctionAndMassCancels(t *testing.T) {
	s := backlogStory(t, NewestVersion)
	s.many(3000, "A enter a# buy 1@1 ABC; B enter b# buy 1@1 ABC")
	s.play("phase XYZ intraday; A mass-cancel m session; phase XYZ continuous; phase XYZ intraday")
	if s.m.PhaseStatus(2).Uncrossing {
		t.Fatal("the auction waits for a firm that has no order in it")
	}
	s.play("A enter s sell 1@100 XYZ; A enter stays buy 1@1 XYZ; B enter b buy 1@100 XYZ; A mass-cancel n session sell")
	s.play("A enter again sell 1@100 XYZ; phase XYZ continuous; B mass-cancel m session")
	s.many(2000, "A enter far# buy 1@1 ABC")
	for i := 0; s.m.PhaseStatus(2).Phase != PhaseContinuous; i++ {
		c := s.command(strings.Fields(fmt.Sprintf("A mass-cancel x%d session", i)))
		c.OrigID = name("no such account")
		s.m.Apply(&c, nil)
		s.many(1, "tick")
		if i == 1000 {
			t.Fatal("the mass cancels keep the auction waiting")
		}
	}
	if s.m.Volume() != 0 {
		t.Error("an order has traded after its mass cancel")
	}
}

// The stored snapshot of cluster version 15 has FIX, OUCH and REST requests that are queued while a
// large order matches. That order has used part of its firm's share of matching work. Set
// KEEP_VERSION=testdata/v15 to write the file again.
func TestReadsWhatTheFifteenthVersionWrote(t *testing.T) {
	s := lineStory(t)
	if dir := os.Getenv("KEEP_VERSION"); dir != "" {
		s.play("B enter b buy 5@90 ABC; B replace c b 7@91; O enter 1 sell 3@91 ABC; tick")
		s.apply(Command{Kind: Enter, Protocol: Web, Session: webSession, ClientID: name("w"), Instrument: 1, Price: 80, Qty: 1})
		if err := os.WriteFile(dir+"/snapshot.bin", s.m.AppendSnapshot(nil), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var err error
	s.m, err = RestoreMarket(s.limits, kept(t, "v15/snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	const want = "q told 0/0 unknown order, then, high filled 0/1, b accepted 5/5, c replaced 7/7, 1 accepted 3/3, c filled 4/7, 1 filled 0/3"
	if got := s.reportsOfOther("B status q q"); got != want || s.m.Resting() != 2 {
		t.Errorf("%d orders rest after\n%s", s.m.Resting(), got)
	}
}

package book

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"exchange/book/internal/trades"
)

// fieldsStory returns a market under the given cluster version. FIRM has the FIX sessions A and B
// and the OUCH account O, and OTHER has the FIX session C.
func fieldsStory(t *testing.T, version int) *story {
	s := &story{t: t, now: 1_000_000}
	s.limits = Limits{Orders: 16, ClientIDs: 256, PriceNodes: 1000, Instruments: 3, Participants: 2, Sessions: 4}
	s.m = InitialMarket(s.limits)
	s.say("list ABC tick=100 lot=1", "participant FIRM", "participant OTHER", "session A of=FIRM", "session B of=FIRM",
		"session C of=OTHER", "session O of=FIRM ouch", fmt.Sprintf("behaviour %d", version), "system Q",
		"A logon", "B logon", "C logon", "O logon")
	return s
}

// withFields applies a request with optional fields, and returns its first event. A Replace states
// its side, as a FIX request does.
func (s *story) withFields(line string, fields ...string) Event {
	c := s.command(strings.Fields(line))
	if len(fields) > 0 {
		s.apply(Command{Kind: Describe, Protocol: FIX, Session: c.Session, Epoch: c.Epoch, ClientID: name(fieldsOf(fields...))})
		c.Conditions |= Described
	}
	if c.Kind == Replace {
		c.RefTag |= SaidSide
	}
	return s.apply(c)[0]
}

// wantSeller applies a trade cancel or correction, and checks the details in each event of the
// seller. It first restores the market from a snapshot.
func (s *story) wantSeller(line string, want ...string) {
	s.t.Helper()
	restored, err := RestoreMarket(s.limits, s.m.AppendSnapshot(nil))
	if err != nil || restored.Hash() != s.m.Hash() {
		s.t.Fatalf("before %q, the restored market differs: %v", line, err)
	}
	s.m = restored
	var got []string
	for trade := range TradesIn(s.play(strings.Fields(line))) {
		d, _ := s.m.Details().Get(trade.Of(Sell).Details())
		got = append(got, details(&d))
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("%s: the seller has %q, want %q", line, got, want)
	}
}

func TestATradeCancelHasTheFieldsOfItsTrade(t *testing.T) {
	s := fieldsStory(t, NewestVersion)
	s.say("A enter a sell 100@10", "C enter c1 buy 10@10")
	s.withFields("A replace a2 a 100@10", "1=ALPHA", "54=5")
	s.say("C enter c2 buy 10@10")
	s.withFields("A replace a3 a2 100@10") // This request only removes the short-sale marking.
	s.say("C enter c3 buy 10@10")
	s.withFields("A replace a4 a3 100@10", "1=NEVER")
	s.withFields("A replace a5 a4 100@10 gtd=9000000000 says=tif", "1=BETA")
	s.say("C enter c4 buy 10@10")
	wantEqual(t, 3, s.m.venue.trades.Fields.Len())

	const expiry = "gtd=9000000000"
	s.wantSeller("cancel-trade 1", expiry)
	// The trade cancel has brought the filled quantity back to its value at the last replace,
	// although trade 4 has happened since. Trade 4 must keep its fields after the next replace.
	s.withFields("A replace a6 a5 100@10", "1=GAMMA")
	s.wantSeller("cancel-trade 2 qty=4", expiry+" 1=ALPHA 54=5", expiry+" 1=ALPHA 54=5")
	s.say("C enter c5 buy 10@10")
	s.withFields("A cancel a7 a6", "1=LAST")
	s.wantSeller("cancel-trade 5 qty=2", expiry+" 1=ALPHA 54=5", expiry+" 1=ALPHA 54=5")
	s.wantSeller("cancel-trade 7", expiry+" 1=ALPHA 54=5")
	s.wantSeller("cancel-trade 3", expiry+" 1=ALPHA")
	s.wantSeller("cancel-trade 4", expiry+" 1=BETA")
	s.wantSeller("cancel-trade 6", expiry+" 1=GAMMA")
}

// A replace changes an order's optional fields even if it leaves no quantity open. A later trade
// cancel must report the fields from the time of the trade. But under cluster version 14
// (IsolationVersion), it must still report the order's latest fields.
func TestTradeFieldsByVersion(t *testing.T) {
	for version, want := range map[int]string{IsolationVersion: "1=LATER", NewestVersion: "1=ALPHA"} {
		s := fieldsStory(t, version)
		s.withFields("A enter a sell 30@10", "1=ALPHA")
		s.say("C enter c buy 10@10")
		s.withFields("A replace a2 a 10@10", "1=LATER")
		s.wantSeller("cancel-trade 1", want)
	}
}

func TestTradeFieldsOfAnOrderFromEarlierDays(t *testing.T) {
	s := fieldsStory(t, NewestVersion)
	s.withFields("A enter a sell 30@10 gtc", "1=FIRST")
	s.say("C enter c buy 5@10")
	s.withFields("A replace a2 a 30@10", "1=ALPHA")
	s.say("new-day DAY2", "new-day DAY3", "new-day DAY4")
	wantEqual(t, 0, s.m.venue.trades.Fields.Len())
	s.say("C enter c buy 5@10")
	s.withFields("A replace a3 a2 30@10", "1=LATER")
	s.wantSeller("cancel-trade 2", "1=ALPHA")
}

func TestTradeFieldsOfATradeThatIsNoLongerKept(t *testing.T) {
	s := fieldsStory(t, NewestVersion)
	s.withFields("A enter a sell 30@10", "1=ALPHA")
	s.say("C enter c buy 10@10")
	s.withFields("A replace a2 a 30@20", "1=LATER")
	s.say("C enter big sell 1000000@10")
	session, _ := s.m.SessionByName("O")
	c := Command{Kind: Enter, Protocol: OUCH, Session: session, Epoch: s.m.Session(session).Epoch, Instrument: 1, Price: 10, Qty: 1}
	var out []Event
	for range KeptTrades {
		c.InSeq++
		c.ClientID = NumberID(uint32(c.InSeq))
		out = s.m.Apply(&c, out[:0])
	}
	s.wantSeller("cancel-trade 1 qty=4 instrument=1 trade_price=10 trade_qty=10 buy_order=2 sell_order=1 buy_session=3 "+
		"sell_session=1 through=1 open=10 high=10 low=10 last=10 last_qty=4", "1=ALPHA", "1=ALPHA")
	s.wantSeller(fmt.Sprintf("cancel-trade %d instrument=1 trade_price=10 trade_qty=4 buy_session=3 sell_session=1 through=%[1]d",
		s.m.LastMatch()), "1=ALPHA")
}

// The market forgets an ended order when its client order id moves to disk.
func TestTradeFieldsOfAForgottenOrder(t *testing.T) {
	s := fieldsStory(t, NewestVersion)
	accepted := s.withFields("A enter a sell 10@10", "1=ALPHA")
	s.say("C enter c buy 10@10")
	kept, _ := s.m.TradesFrom(nil, 1, 1)
	wantEqual(t, true, s.m.RemembersOrders(&kept[0]))
	s.apply(Command{Kind: SealIDs})
	s.apply(Command{Kind: ForgetIDs, InSeq: s.m.Sealed().Mark()})
	wantEqual(t, false, s.m.RemembersOrders(&kept[0]))
	s.wantSeller(fmt.Sprintf("cancel-trade 1 qty=3 sell_details=%d", accepted.Details()), "1=ALPHA", "1=ALPHA")
	wantEqual(t, MalformedRecord, s.m.Preview(TradeCancel{Match: 2, StoredTrade: StoredTrade{BuyDetails: 1 << 32}}).Reason)
	old := fieldsStory(t, IsolationVersion)
	wantEqual(t, UnknownRecord, old.m.Preview(TradeCancel{StoredTrade: StoredTrade{SellDetails: 1}}).Reason)
}

func TestATradeCancelHasTheSideLetterOfItsTrade(t *testing.T) {
	s := fieldsStory(t, NewestVersion)
	s.say("O enter 1 sell 30@10 side=T", "C enter c buy 10@10", "O modify 1 30 code=S")
	var got []byte
	for _, line := range []string{"cancel-trade 1 qty=4", "cancel-trade 2"} {
		for trade := range TradesIn(s.play(strings.Fields(line))) {
			got = append(got, trade.Of(Sell).ClientID[SideLetter])
		}
	}
	wantEqual(t, "TTT", string(got))
}

func TestAFirmHasAShareOfTheFormerFields(t *testing.T) {
	s := fieldsStory(t, TurnsVersion) // later versions drop the oldest fields instead
	s.withFields("A enter a sell 30@10", "1=ALPHA")
	s.withFields("C enter c buy 10@10")
	s.withFields("C enter c2 buy 30@5", "1=OTHER")
	s.say("B enter b sell 10@5")
	before := s.m.Hash()
	for i := range uint64(trades.MaxFormerFields / 2) {
		s.m.venue.trades.Fields.Add(trades.FormerFields{Order: 1000 + i, Participant: 1})
	}
	if s.m.Hash() == before {
		t.Error("the hash leaves out the former fields")
	}
	wantEqual(t, ShareOfFieldChangesFull, s.withFields("A replace a2 a 30@10", "1=LATER").Reason)
	wantEqual(t, ShareOfFieldChangesFull, s.withFields("A replace a3 a 10@10", "1=LATER").Reason)
	wantEqual(t, Replaced, s.withFields("A replace a4 a 30@11", "1=ALPHA").Kind)
	wantEqual(t, Replaced, s.withFields("C replace c3 c2 30@6", "1=LATER").Kind)
	wantEqual(t, Cancelled, s.withFields("A cancel a5 a4", "1=LATER").Kind)
	s.wantSeller("cancel-trade 1", "1=ALPHA")
}

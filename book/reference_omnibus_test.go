package book

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
)

func omnibus(participant string, on bool) Record {
	return ParticipantTerms{participant, AccountTerms{Omnibus: on}}
}

// checkCustomers checks that each customer's list has exactly her open orders, sorted by order id.
func (m *Market) checkCustomers() error {
	if !m.customers.inUse {
		return nil
	}
	for k, l := range m.customers.lists {
		older := uint32(0)
		for slot := l.oldest; slot != 0; older, slot = slot, m.customers.link(slot).newer {
			o := m.order(slot)
			if m.orders.Find(k.session, &o.Name) != slot || string(m.accountOfOrder(slot)) != k.account.Text() ||
				m.customers.link(slot).older != older || o.ID <= m.order(older).ID {
				return fmt.Errorf("order %d is misplaced in the list of %s", o.ID, k.account.Text())
			}
			l.len--
		}
		if l.len != 0 || l.newest != older || older == 0 {
			return fmt.Errorf("the list of %s has a wrong length or end", k.account.Text())
		}
	}
	for slot := range m.orders.All {
		if len(m.customerOf(m.order(slot))) != 0 && !m.customers.has(slot) {
			return fmt.Errorf("order %d is in no customer's list", m.order(slot).ID)
		}
	}
	return nil
}

// newOmnibusStory is like newWebStory. FIRM is an omnibus participant, and XYZ is listed too.
func newOmnibusStory(t *testing.T) webStory {
	s := newWebStoryUnder(t, TurnsVersion)
	if why := s.propose(omnibus("FIRM", true)); why != UnknownRecord {
		t.Fatalf("omnibus under cluster version 15: %v", why)
	}
	s.play("behaviour newest; list XYZ tick=100 lot=1")
	s.propose(omnibus("FIRM", true))
	return s
}

// forCustomer applies a FIX request with an account, and returns the events.
func (s webStory) forCustomer(account, line string) []Event {
	c := s.command(strings.Fields(line))
	if c.Kind == MassCancel || c.Kind == Status {
		c.SetAccount(name(account))
		return s.apply(c)
	}
	field := fieldOfAccount(account)
	s.apply(Command{Kind: Describe, Session: c.Session, Epoch: c.Epoch, ClientID: MakeClientID(field),
		OrigID: MakeClientID(field[min(len(field), ClientIDLen):])})
	c.Conditions |= Described
	return s.apply(c)
}

func customersOrder(account, id string, side Side, qty int64) Command {
	c := webLimit(id, side, qty, 1000)
	c.SetAccount(name(account))
	c.SelfTrade = CancelOldest
	return c
}

func (s webStory) openIDs() string {
	var ids []string
	for _, slot := range s.m.ordersOf(nil, 1, webSession) {
		ids = append(ids, new(ClientID(s.m.order(slot).Name)).Text())
	}
	return strings.Join(ids, " ")
}

func (s webStory) finishWork() {
	for s.m.Unfinished() != 0 {
		s.m = restored(s.t, s.limits, s.m)
		s.play("tick")
	}
}

// Each growth of a snapshot's buffer copies the buffer, while the market waits.
func TestTheSnapshotOfManyCustomersFitsItsBuffer(t *testing.T) {
	s := newOmnibusStory(t)
	s.limits.Orders = 1 << 16
	s.m = restored(t, s.limits, s.m)
	const customers = 20_000
	for i := range customers {
		// The story would check the whole market after each command.
		c := s.command(strings.Fields(fmt.Sprintf("A enter o%d buy 5@900", i)))
		c.Conditions |= Described
		field := MakeClientID(fieldOfAccount(fmt.Sprintf("customer-%07d", i)))
		s.m.Apply(&Command{Kind: Describe, Session: c.Session, Epoch: c.Epoch, ClientID: field}, nil)
		s.m.Apply(&c, nil)
	}
	if s.m.Resting() != customers {
		t.Fatalf("%d orders are open", s.m.Resting())
	}
	if size, reserved := len(s.m.AppendSnapshot(nil)), s.m.snapshotBytes(); size > reserved || reserved > size*3/2 {
		t.Errorf("%d bytes are reserved for a snapshot of %d", reserved, size)
	}
}

func TestOmnibusRefusals(t *testing.T) {
	s := newOmnibusStory(t)
	longest := strings.Repeat("x", ClientIDLen)
	for _, c := range []struct {
		account, line string
		want          Reason
	}{
		{longest, "A enter a buy 5@900", NoReason},
		{longest + "x", "A enter b buy 5@900", AccountInvalid},
		{"caf\xc3\xa9", "A enter c buy 5@900", AccountInvalid},
		{longest + "\n", "B enter d buy 5@900", NoReason},
		{"bob", "A replace e a 4@900", AccountFixed},
		{longest, "A replace f a 4@900", NoReason},
		{"bob", "B replace g d 4@900", NoReason},
	} {
		if got := s.forCustomer(c.account, c.line)[0].Reason; got != c.want {
			t.Errorf("%s for %q: got %q, want %q", c.line, c.account, got, c.want)
		}
	}
	if s.propose(omnibus("FIRM", false)) != OmnibusWithOrders || s.propose(omnibus("OTHER", true)) != OmnibusWithOrders {
		t.Error("the setting has changed while orders were open")
	}
	if d, _ := s.m.details.Get(s.forCustomer("bob", "A cancel h f")[0].Details()); d.Account() != longest {
		t.Errorf("a cancel has moved the order to %s", d.Account())
	}
	if why := s.propose(omnibus("FIRM", false)); why != NoReason {
		t.Error(why)
	}
}

func TestOmnibusOrderForAnAmountSkipsOnlyHerOrders(t *testing.T) {
	s := newOmnibusStory(t)
	s.forCustomer("ann", "A enter own sell 10@100")
	s.forCustomer("bob", "A enter other sell 10@200 hidden")
	s.play("B enter far sell 10@400")
	c := customersOrder("ann", "buy", Buy, 0)
	c.Type, c.TIF, c.Price = MarketOrder, ImmediateOrCancel, 0
	c.SetFunds(100 * (10*200 + 2*400))
	s.apply(c)
	s.play("new-day DAY2; new-day DAY3")
	s.m = restored(t, s.limits, s.m)
	if o := s.order("buy"); o.Qty != 12 || o.Cum != 12 || o.Account != name("ann") {
		t.Errorf("got %+v", o)
	}
}

func TestOmnibusRequestsCostOnlyHerOrders(t *testing.T) {
	s := newOmnibusStory(t)
	s.m.details.batchLen = 2 // the accounts leave the table of details
	for i := range 100 {
		s.apply(customersOrder(fmt.Sprint("c", i%50), fmt.Sprint("w", i), Buy, 1))
	}
	s.forCustomer("c7", "A enter f buy 1@900 gtc")
	s.play("new-day DAY2")
	s.finishWork()
	s.m = restored(t, s.limits, s.m)
	for _, c := range []struct {
		above bool
		from  uint64
		want  []uint64
	}{{true, 0, []uint64{8, 58}}, {true, 8, []uint64{58}}, {true, 9, []uint64{58}}, {false, math.MaxUint64, []uint64{58, 8}}, {false, 8, nil}} {
		var got []uint64
		for id := range s.m.WebOrdersOf(webSession, new(name("c7")), false, c.above, c.from) {
			got = append(got, id)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
	s.play("D logon")
	if told := s.forCustomer("c7", "D status-all s"); len(told) != 3 || cap(s.m.statusSlots) > 8 {
		t.Errorf("%d reports, with room for %d orders", len(told), cap(s.m.statusSlots))
	}
	before := s.m.work.looked
	s.forCustomer("c7", "A mass-cancel m participant")
	if looked := s.m.work.looked - before; looked != 3 || s.m.Resting() != 98 {
		t.Errorf("the mass cancel has looked at %d orders, and left %d", looked, s.m.Resting())
	}
}

func TestOmnibusMassCancelInPieces(t *testing.T) {
	for meanwhile, want := range map[string]string{
		"tick": "o1 o2 bob o5", "A cancel c o1": "o2 bob o5", "A cancel c o3": "o1 o2 bob o5", "remove participant FIRM": "",
	} {
		s := newOmnibusStory(t)
		s.m.sweeps.sizes = sizes{piece: 1, look: 1, end: 1}
		for _, order := range []string{"o0 buy 1@9", "o1 buy 1@9 XYZ", "o2 sell 1@2000", "o3 buy 1@9", "o4 buy 1@9"} {
			s.forCustomer("ann", "A enter "+order)
		}
		s.forCustomer("bob", "A enter bob buy 1@9")
		s.forCustomer("ann", "A mass-cancel m session ABC buy")
		s.say(meanwhile)
		s.forCustomer("ann", "A enter o5 buy 1@9")
		s.finishWork()
		if got := s.openIDs(); got != want {
			t.Errorf("%s: %q are open, want %q", meanwhile, got, want)
		}
	}
}

// A large order of one customer keeps the instrument busy. It does not give way, and the waiting
// orders of other customers can be cancelled one customer at a time.
func TestOmnibusCustomersInABusyInstrument(t *testing.T) {
	s := newOmnibusStory(t)
	for i := range 30 {
		s.forCustomer(fmt.Sprint("c", i), fmt.Sprintf("A enter s%d sell 1@1000", i))
	}
	s.m.work = work{left: 2, workSizes: workSizes{saved: 2, fill: 2, look: 1, atOnce: 6, retry: endless}}
	s.m.shares.charged, s.m.shares.waitingPerFirm = 1, 1
	s.say("remove session B")
	s.apply(customersOrder("ann", "large", Buy, 30))
	s.expect(customersOrder("bob", "stays", Buy, 1), "")
	s.expect(customersOrder("eve", "goes", Buy, 1), "")
	s.forCustomer("eve", "A mass-cancel m participant")
	s.finishWork()
	if got := s.openIDs(); got != "stays" || s.order("goes").Account != name("eve") {
		t.Errorf("%q are open", got)
	}
}

func TestAloneOrWithWholeCapacityThereAreNoShares(t *testing.T) {
	for _, c := range []struct {
		terms         string
		orders, ids   int
		shared, alone int
	}{
		{"", 100, 1000, 50, 100},
		{"ioc", 100, 100, 50, 100},
		{"stop=2000", 100, 1000, 10, 100},
		{"aon", 10_000, 10_000, mostAllOrNone / 2, mostAllOrNone},
		{"stop=2000 trail=5", 10_000, 10_000, 10, mostTrailing},
	} {
		for line, want := range map[string]int{"tick": c.shared, "remove session B": c.alone, "whole": c.alone} {
			s := webStory{&story{t: t, m: InitialMarket(Limits{Orders: c.orders, ClientIDs: c.ids, PriceNodes: 1000, Participants: 2, Sessions: 2})}}
			s.play("behaviour newest; list ABC tick=1 lot=1; participant FIRM; participant OTHER; session A of=FIRM; session B of=OTHER; system Q; A logon")
			s.propose(omnibus("FIRM", true))
			if line == "whole" {
				s.propose(ParticipantTerms{"FIRM", AccountTerms{WholeCapacity: true}})
				s.m = restored(t, s.m.limits, s.m)
			} else {
				s.say(line)
			}
			s.m.shares.stops = 10
			var last []Event
			for i := range want + 1 {
				last = s.m.Apply(new(s.command(strings.Fields(fmt.Sprintf("A enter o%d buy 1@900 %s", i, c.terms)))), nil)
			}
			if why := last[0].Reason; (why == BookFull || why == ClientIDsFull) != (want == c.alone) {
				t.Errorf("%q after %q: the reason is %q", c.terms, line, why)
			}
			if got := int(s.m.Orders()); got != want {
				t.Errorf("%q after %q: %d orders are accepted, want %d", c.terms, line, got, want)
			}
		}
	}
}

func TestAnOperatorCancelsTheOrdersOfOneAccount(t *testing.T) {
	for _, c := range []struct {
		cancel AccountCancel
		why    Reason
		open   string
	}{
		{AccountCancel{"op", OperateParticipant, "FIRM", "ann", 0}, NoReason, "bob"},
		{AccountCancel{"op", OperateParticipant, "FIRM", "ann", 1}, NoReason, "xyz bob"},
		{AccountCancel{"op", OperateSession, "A", "ann", 0}, NoReason, "bob web"},
		{AccountCancel{"op", OperateParticipant, "FIRM", "", 0}, AccountInvalid, "abc xyz bob web"},
		{AccountCancel{"op", OperateParticipant, "NONE", "ann", 0}, NoSuchEntry, "abc xyz bob web"},
		{AccountCancel{"op", OperateBlock, "FIRM", "ann", 0}, MalformedRecord, "abc xyz bob web"},
	} {
		for _, isOmnibus := range []bool{true, false} {
			s := newOmnibusStory(t)
			s.propose(omnibus("FIRM", isOmnibus))
			s.m.sweeps.sizes = sizes{piece: 1, look: 1, end: 1}
			s.forCustomer("ann", "A enter abc buy 1@9")
			s.forCustomer("ann", "A enter xyz buy 1@9 XYZ")
			s.forCustomer("bob", "A enter bob buy 1@9")
			s.apply(customersOrder("ann", "web", Buy, 1))
			why := s.propose(c.cancel)
			s.finishWork()
			if got := s.openIDs(); why != c.why || got != c.open {
				t.Fatalf("%+v: %q, and %q are open", c, why, got)
			}
			if a := s.m.Actions(nil); why == NoReason && (a[0].Subject != "ann" || int(a[0].Orders) != 4-s.m.Resting()) {
				t.Errorf("%+v: the audit log has %+v", c, a)
			}
		}
	}
}

func TestATradeKeepsItsAccounts(t *testing.T) {
	s := newOmnibusStory(t)
	s.forCustomer("ended", "B enter a sell 1@1000")
	s.play("B enter bare sell 1@1000")
	s.forCustomer("before", "B enter b sell 5@1000")
	s.apply(customersOrder("ann", "w1", Buy, 3))
	s.forCustomer("after", "B replace c b 5@1000")
	s.apply(customersOrder("bob", "w2", Buy, 1))
	s.play("B replace d c 4@1000")
	var got []string
	trades, _ := s.m.TradesFrom(nil, 0, 10)
	for _, trade := range trades {
		for _, side := range []Side{Buy, Sell} {
			if account, known := s.m.TradeAccount(&trade, side); known {
				got = append(got, account)
			}
		}
	}
	if !slices.Equal(got, []string{"ann", "ended", "ann", "", "ann", "before", "bob", "after"}) {
		t.Errorf("got %q", got)
	}
}

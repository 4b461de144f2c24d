package simulate

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"exchange/book"
)

// In half of the seeds with newcomers (reference_changes.go), a cashier makes deposits and
// withdrawals for their firms. It repeats a transfer at each new leader until it is answered, and
// now and then afterwards. Between the transfers, it gives the second firm an exemption from cover,
// and sometimes takes it away. While that firm has a debt, the cashier often pays it, or tries to
// withdraw what the firm has got for it. The rules here (docs/venue/funds.md) follow the balances
// from the records and the reports alone. Amounts are in 1/10,000.

const (
	maxTransfers = 40
	// transferRequest marks the cashier's records.
	transferRequest = 0x66756e
	whole           = 10_000
	// otherClientsQuote is in no balance, so the other clients must trade on without deposits.
	otherClientsQuote = "CHF"
)

// funds is the cashier of such a seed, and the rules. Its methods do nothing on nil.
type funds struct {
	w         *world
	rng       *rand.Rand
	transfers []book.Transfer
	// The last transfer is open until it is answered. askedUnder is the leader's proposal number.
	open       bool
	askedUnder uint64
	nextAt     int64
	// termsAfter is the count of transfers at which the exemption was last proposed.
	termsAfter int

	records book.RecordReader
	booked  map[string]bool
	// A firm that is exempt and not pre-funded trades on credit, and may have balances too.
	funded, exempt, hasBalances map[string]bool
	numbers                     map[string]uint16 // by the name of a firm
	balances                    map[holding]int64
	orders                      map[uint64]heldCover // all open orders of the newcomers
	// deposited and unfunded are by currency, as in book.Supply.
	deposited, unfunded map[string]int64
	// rows has the sum of the ledger's rows of each balance.
	rows map[holding]book.Amount
	// moves: the cashier also moves money between the firms.
	moves bool
}

type holding struct{ firm, currency string }

type heldCover struct {
	holding
	amount int64
}

// newFunds draws nothing, so that the other seeds stay as they are.
func (w *world) newFunds(seed uint64) *funds {
	if seed%60 < 30 {
		return nil
	}
	return &funds{w: w, rng: rand.New(rand.NewPCG(seed, 0x6675)), booked: map[string]bool{}, funded: map[string]bool{},
		balances: map[holding]int64{}, orders: map[uint64]heldCover{}, deposited: map[string]int64{},
		unfunded: map[string]int64{}, exempt: map[string]bool{}, hasBalances: map[string]bool{},
		numbers: map[string]uint16{},
		rows:    map[holding]book.Amount{}, moves: seed%60 >= 50}
}

// currenciesOf gives what the two sides of a newcomers' instrument pay with.
func currenciesOf(instrument string) (paid [2]string) {
	halves := strings.FieldsFunc(instrument, func(r rune) bool { return r == '-' || r == '/' })
	return [2]string{book.Buy: halves[1], book.Sell: halves[0]}
}

// step asks a leader that takes orders for the next transfer, if one is due.
func (f *funds) step(l *replica) {
	if f == nil {
		return
	}
	w, now := f.w, f.w.net.Now()
	if !f.open && f.termsAfter < len(f.transfers) {
		terms := book.ParticipantTerms{Name: addedFirms[1]}
		terms.WithoutCover = len(f.transfers)%5 != 0
		if parts, err := l.v.Market().AppendRecord(nil, terms, transferRequest); err == nil && l.v.ProposeRecord(parts) {
			w.say(l.id, "is asked for %+v", terms)
			f.termsAfter = len(f.transfers)
		}
		return
	}
	isDue := now >= f.nextAt && len(f.transfers) < maxTransfers
	collects := len(f.transfers) < 2*maxTransfers && f.owes(addedFirms[1])
	if !f.open && (isDue || collects) {
		f.transfers, f.open, f.askedUnder = append(f.transfers, f.draw()), true, 0
	}
	if !f.open || f.askedUnder == w.newestNumber {
		return
	}
	t := f.transfers[len(f.transfers)-1]
	if parts, err := l.v.Market().AppendRecord(nil, t, transferRequest); err == nil && l.v.ProposeRecord(parts) {
		w.say(l.id, "is asked for %+v", t)
		f.askedUnder, f.nextAt = w.newestNumber, now+f.rng.Int64N(1+int64(len(f.transfers))*4*w.pace)
	}
}

// draw mostly deposits for the first firm, so that the second one often trades without funds.
func (f *funds) draw() book.Transfer {
	rng := f.rng
	if len(f.transfers) > 0 && rng.IntN(5) == 0 {
		return pick(rng, f.transfers)
	}
	if f.owes(addedFirms[1]) && rng.IntN(4) > 0 {
		return f.drawForDebtor(addedFirms[1])
	}
	side := book.Side(rng.IntN(2))
	amount := 1 + rng.Int64N(100)
	if side == book.Buy {
		amount *= lowestPrice / whole
	}
	t := book.Transfer{ID: fmt.Sprint("T", len(f.transfers)), Participant: addedFirms[rng.IntN(20)/19],
		Currency: currenciesOf(addedInstruments[rng.IntN(6)/5])[side], Amount: fmt.Sprint(amount), Withdraw: rng.IntN(4) == 0,
		MarketCurrency: otherClientsQuote}
	if len(f.transfers)%4 == 3 {
		t.ID = strings.Repeat("0", 128-len(t.ID)) + t.ID
	}
	if f.moves && t.Withdraw && t.Participant == addedFirms[0] && amount%2 == 0 {
		t.To = addedFirms[1]
	}
	t.Insist = f.moves && amount%3 == 0
	return t
}

// drawForDebtor pays one of a firm's debts or a part of it, or tries to withdraw one of its other
// balances. Sometimes the amount comes from UNFUNDED, or goes there.
func (f *funds) drawForDebtor(firm string) book.Transfer {
	var currencies []string
	for h, amount := range f.balances {
		if h.firm == firm && amount != 0 {
			currencies = append(currencies, h.currency)
		}
	}
	slices.Sort(currencies)
	currency := pick(f.rng, currencies)
	balance := f.balances[holding{firm, currency}]
	amount := max(balance/whole, (whole-1-balance)/whole, 1)
	if f.rng.IntN(8) > 0 {
		amount = 1 + amount/16
	}
	_, isKept := f.deposited[currency]
	return book.Transfer{ID: fmt.Sprint("T", len(f.transfers)), Participant: firm, Currency: currency,
		Amount: fmt.Sprint(amount), Withdraw: balance > 0,
		Unfunded: isKept && f.rng.IntN(5) == 0, MarketCurrency: otherClientsQuote}
}

func (f *funds) owes(firm string) bool {
	for h, amount := range f.balances {
		if h.firm == firm && amount < 0 {
			return true
		}
	}
	return false
}

func (f *funds) hasOrders(firm string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(f.orders)), func(o heldCover) bool { return o.firm == firm })
}

// followCredit notes the firms whose credit has begun or ended. A firm whose credit has ended
// becomes pre-funded at the end of a sweep, so the rules only check that it has no order left.
func (f *funds) followCredit(m *book.Market) {
	accounts := book.AccountsOf(m)
	for _, firm := range addedFirms {
		number := accounts.Holder(firm)
		if number != f.numbers[firm] && f.numbers[firm] != 0 {
			f.funded[firm], f.hasBalances[firm] = false, false // The name has gone to a new person.
		}
		f.numbers[firm] = number
		exempt := accounts.Terms(number).WithoutCover
		if exempt && !f.exempt[firm] {
			f.funded[firm] = false
		}
		f.exempt[firm] = exempt
		if !exempt && f.hasBalances[firm] && !f.hasOrders(firm) && m.HasFunds(number) {
			f.funded[firm] = true
		}
		if m.HasFunds(number) != f.funded[firm] {
			f.w.violated("command %d: %s is pre-funded: %t, and should not be so", m.Index(), firm, m.HasFunds(number))
		}
	}
}

// follow takes a command's events, and then compares all balances. It gives the events that are not
// the cashier's.
func (f *funds) follow(m *book.Market, cmd *book.Command, events []book.Event) []book.Event {
	if f == nil {
		return events
	}
	// The transfer comes before the reports, because a first deposit may cancel orders.
	if cmd.Kind == book.RecordPart && cmd.InSeq == transferRequest {
		if record, last := f.records.Read(cmd); last {
			at := slices.IndexFunc(events, func(e book.Event) bool { return e.Kind == book.RecordDone || e.Kind == book.RecordRefused })
			if t, is := record.(book.Transfer); is {
				f.transfer(m, t, events[at].Reason)
			}
			events = slices.Delete(slices.Clone(events), at, at+1)
		}
	}
	for i := range events {
		if e := &events[i]; int(e.Instrument) > len(f.w.plan.symbols) && e.OutSeq != 0 && e.Kind != book.CarriedOver {
			f.report(m, e)
		}
	}
	f.followCredit(m)
	f.compare(m)
	return events
}

func (f *funds) available(h holding) int64 {
	amount := f.balances[h]
	for _, o := range f.orders {
		if o.holding == h && f.funded[h.firm] {
			amount -= o.amount
		}
	}
	return amount
}

func (f *funds) transfer(m *book.Market, t book.Transfer, answer book.Reason) {
	f.open = f.open && t != f.transfers[len(f.transfers)-1]
	amount, _ := strconv.ParseInt(t.Amount, 10, 64)
	h, want := holding{t.Participant, t.Currency}, book.NoReason
	_, known := f.w.changes.firms[h.firm]
	gets := h.firm // the firm whose balance rises; empty: none
	if t.Withdraw {
		gets = t.To
	}
	hasOrders := f.hasOrders(gets)
	usesCredit := f.exempt[gets] && !f.funded[gets] && (f.hasBalances[gets] || hasOrders)
	receive := func() {
		if f.balances[holding{gets, t.Currency}] < 0 {
			f.w.came[debtsPaid]++
		}
		f.booked[t.ID], f.hasBalances[gets], f.funded[gets] = true, true, f.funded[gets] || (!usesCredit && !hasOrders)
		f.balances[holding{gets, t.Currency}] += amount
	}
	amount *= whole
	switch {
	case f.booked[t.ID]:
		f.w.came[repeatedTransfers]++
	case t.Unfunded && t.Withdraw && f.available(h) != f.balances[h] && amount > f.available(h):
		want = book.InsufficientFunds
	case t.Unfunded:
		if t.Withdraw {
			amount = -amount
		}
		f.booked[t.ID], f.hasBalances[h.firm] = true, true
		f.balances[h] += amount
		f.unfunded[h.currency] -= amount
	case !known || (gets != "" && !f.w.changes.firms[gets] && !f.hasBalances[gets]):
		want = book.UnknownParticipant
	case t.Withdraw && amount > f.available(h):
		want = book.InsufficientFunds
	case t.Withdraw && f.owes(h.firm):
		f.w.came[debtorsRefused]++
		want = book.InsufficientFunds
	case hasOrders && !f.hasBalances[gets] && !usesCredit:
		want = book.OrdersWithoutFunds
	case gets == "" && !t.Insist && amount > f.deposited[h.currency]:
		want = book.NotDeposited
	case t.To != "":
		f.balances[h] -= amount
		receive()
	case t.Withdraw:
		f.booked[t.ID] = true
		f.balances[h] -= amount
		f.deposited[h.currency] -= amount
	default:
		receive()
		f.deposited[h.currency] += amount
	}
	if answer != want {
		f.w.violated("command %d: %+v is answered with %q, and not with %q", m.Index(), t, answer, want)
	}
}

// report follows a report on a newcomer's order. All of them have limits.
func (f *funds) report(m *book.Market, e *book.Event) {
	in, firm := m.InstrumentEntry(e.Instrument), m.SessionEntry(e.Session).Participant
	if m.ParticipantEntry(m.Session(e.Session).Participant).Replaced {
		firm = "the removed " + firm
	}
	paid := currenciesOf(in.Name)
	cost := func(side book.Side, ticks, lots int64) int64 {
		return [2]int64{book.Buy: ticks * in.Tick, book.Sell: whole}[side] * lots * in.Lot
	}
	pays := holding{firm, paid[e.Side]}
	needsDeposit := !f.funded[firm] && !book.AccountsOf(m).Terms(m.Session(e.Session).Participant).WithoutCover
	switch {
	case e.Reason == book.NoDeposit:
		f.w.came[uncoveredOrders]++
		if !needsDeposit || !f.wasDeposited(paid) {
			f.w.violated("command %d: an order of %s in %s needs no deposit, and is refused", e.Index, firm, in.Name)
		}
	case e.Kind == book.Filled && needsDeposit && f.isInBalances(paid):
		f.w.violated("command %d: %s trades %s without buying power", e.Index, firm, in.Name)
	case e.Reason == book.InsufficientFunds:
		f.w.came[uncoveredOrders]++
		if !f.funded[firm] || cost(e.Side, e.Price, e.Qty) <= f.available(pays) {
			f.w.violated("command %d: %s has %d %s available, and its order is refused", e.Index, firm, f.available(pays), pays.currency)
		}
	case e.Kind == book.Filled && f.wasDeposited(paid):
		// A trade in other currencies moves nothing, because neither firm can be pre-funded.
		if f.funded[firm] {
			f.w.came[fundedFills]++
		} else {
			f.w.came[creditFills]++
		}
		f.hasBalances[firm] = true
		f.balances[pays] -= cost(e.Side, e.LastPrice, e.LastQty)
		f.balances[holding{firm, paid[1-e.Side]}] += cost(1-e.Side, e.LastPrice, e.LastQty)
	}
	f.orders[e.OrderID] = (heldCover{pays, cost(e.Side, e.Price, e.Leaves)})
	if e.Leaves == 0 {
		delete(f.orders, e.OrderID)
	}
}

// wasDeposited reports whether either currency of an instrument has ever had a deposit.
func (f *funds) wasDeposited(currencies [2]string) bool {
	_, quote := f.deposited[currencies[book.Buy]]
	_, base := f.deposited[currencies[book.Sell]]
	return base || quote
}

// isInBalances reports whether any firm has either currency of an instrument.
func (f *funds) isInBalances(currencies [2]string) bool {
	for h, amount := range f.balances {
		if amount != 0 && slices.Contains(currencies[:], h.currency) {
			return true
		}
	}
	return false
}

// compare checks that the market's funds are those of the rules and of the ledger's rows, that only
// the second firm has debts, and that each currency's sum is its deposits less its withdrawals.
func (f *funds) compare(m *book.Market) {
	fail := func(format string, args ...any) {
		f.w.violated("command %d: %s", m.Index(), fmt.Sprintf(format, args...))
	}
	for row := range book.AccountsOf(m).Rows() {
		h := holding{m.Participant(row.Participant), row.Currency}
		f.rows[h] = f.rows[h].Add(row.Amount)
		if f.rows[h] != row.Balance {
			fail("the ledger has %+v, and the rows so far give %v", row, f.rows[h])
		}
	}
	left, owed := maps.Clone(f.deposited), map[string]int64{}
	for number := uint16(1); int(number) <= m.NumParticipants(); number++ {
		for _, b := range m.Balances(number) {
			h := holding{m.Participant(number), b.Currency}
			left[b.Currency] -= unitsOf(b.Total)
			owed[b.Currency] -= min(unitsOf(b.Total), 0)
			isDebt := h.firm == addedFirms[1] && b.Hold == book.Amount{}
			if (b.Available().IsNegative() && !isDebt) || b.Hold.IsNegative() {
				fail("the funds of %s are negative: %v", h.firm, b)
			} else if unitsOf(b.Total) != f.balances[h] || b.Total != f.rows[h] ||
				unitsOf(b.Available()) != f.available(h) {
				fail("%s has %v; its transfers and reports give %d, and %d available", h.firm, b, f.balances[h], f.available(h))
			}
		}
	}
	for _, s := range m.Supplies() {
		left[s.Currency] -= unitsOf(s.Unfunded)
		if unitsOf(s.Unfunded) != f.unfunded[s.Currency] || unitsOf(s.Owed) != owed[s.Currency] {
			fail("the market has %v; the transfers give %d unfunded, and the balances %d owed", s,
				f.unfunded[s.Currency], owed[s.Currency])
		}
	}
	for _, currency := range slices.Sorted(maps.Keys(left)) {
		if left[currency] != 0 {
			fail("%s is not conserved: %d are missing", currency, left[currency])
		}
	}
}

// unitsOf returns an amount in 1/10,000.
func unitsOf(a book.Amount) int64 {
	integer, fraction, _ := strings.Cut(a.String(), ".")
	n, _ := strconv.ParseInt(integer+fraction+strings.Repeat("0", max(4-len(fraction), 0)), 10, 64)
	return n
}

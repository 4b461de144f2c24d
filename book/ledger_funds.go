package book

import (
	"cmp"
	"slices"
	"strings"

	"exchange/book/internal/state"
	"exchange/book/internal/trades"
	"exchange/internal/planted"
)

// A participant has funds from its first deposit on (ledger_transfers.go). Then:
//
//  1. An order or a replacement needs cover in the available balance (fundsReason).
//  2. An open order holds its cover, also a stop between its trigger and its entry (hold).
//  3. A buy without a limit holds nothing while it matches, so each fill is checked (payable).
//  4. A trade, its cancel and its correction move the balances (settle). Where the other side
//     has no funds, the currency's Unfunded takes its place. Each change is a row (book).
//
// Invariants, between commands: 0 <= Hold <= Total in each balance, and in each currency the sum of
// all Totals and Unfunded is Deposited.

// Balance is a participant's amount of one currency. Open orders Hold a part of the Total.
type Balance struct {
	Currency    string
	Total, Hold Amount
}

// Available returns the amount that new orders and withdrawals may use.
func (b Balance) Available() Amount { return b.Total.Sub(b.Hold) }

// Supply says where the whole of a currency is. Deposited is all deposits less all withdrawals.
// Unfunded is the net amount that participants without funds have received by trading with those
// that have funds. It is nobody's balance, and may be negative.
type Supply struct {
	Currency            string
	Deposited, Unfunded Amount
}

func (b Balance) currency() string { return b.Currency }
func (s Supply) currency() string  { return s.Currency }
func (b Balance) isEmpty() bool    { return b == Balance{Currency: b.Currency} }
func (s Supply) isEmpty() bool     { return s == Supply{Currency: s.Currency} }

// findCurrency searches a list that is ordered by currency.
func findCurrency[T interface{ currency() string }](list []T, name string) (at int, found bool) {
	return slices.BinarySearchFunc(list, name, func(e T, name string) int { return strings.Compare(e.currency(), name) })
}

// entryOf returns the entry of a currency in such a list, and first adds the empty one if need be.
func entryOf[T interface{ currency() string }](list *[]T, empty T) *T {
	at, found := findCurrency(*list, empty.currency())
	if !found {
		*list = slices.Insert(*list, at, empty)
	}
	return &(*list)[at]
}

// wallet is a participant's part of the funds.
type wallet struct {
	funded bool
	// since is the last match number before the first deposit. Older trades have moved nothing.
	since    uint64
	balances []Balance // by currency; the Holds are derived
}

// fewCurrencies is up to how many balances a search from the start is the fastest.
const fewCurrencies = 8

// find returns the balance of a currency; nil: there is none.
func (w *wallet) find(currency string) *Balance {
	if len(w.balances) <= fewCurrencies {
		for i := range w.balances {
			if b := &w.balances[i]; b.Currency == currency {
				return b
			}
		}
	} else if at, found := findCurrency(w.balances, currency); found {
		return &w.balances[at]
	}
	return nil
}

func (w *wallet) balance(currency string) *Balance {
	if b := w.find(currency); b != nil {
		return b
	}
	return entryOf(&w.balances, Balance{Currency: currency})
}
func (l *ledger) supply(currency string) *Supply {
	return entryOf(&l.supplies, Supply{Currency: currency})
}

func (w *wallet) available(currency string) Amount {
	if b := w.find(currency); b != nil {
		return b.Available()
	}
	return Amount{}
}

// covers reports whether an amount is available.
func (w *wallet) covers(currency string, amount Amount) bool {
	return !w.available(currency).Sub(amount).IsNegative()
}

// lacksFunds reports whether a participant may not trade until its first deposit.
func (l *ledger) lacksFunds(a *account) bool {
	return l.coverRequired && !a.funded && !a.terms.WithoutCover
}

func (l *ledger) inUse() bool { return len(l.booked.all) > 0 || l.lasting.count > 0 || l.charges }

func (l *ledger) currenciesOf(s *InstrumentSpec) (base, quote string) {
	return s.Moves(l.marketCurrency)
}

// changesCurrencies reports whether a listing would give an instrument other currencies while funds
// are held and booked in the present ones.
func (l *ledger) changesCurrencies(present, to InstrumentSpec) bool {
	if l.funded == 0 {
		return false
	}
	base, quote := l.currenciesOf(&present)
	present.Base, present.Quote = to.Base, to.Quote
	newBase, newQuote := l.currenciesOf(&present)
	return newBase != base || newQuote != quote
}

func (w *wallet) listBalances() []Balance {
	return slices.DeleteFunc(slices.Clone(w.balances), Balance.isEmpty)
}

func (l *ledger) listSupplies() []Supply {
	return slices.DeleteFunc(slices.Clone(l.supplies), Supply.isEmpty)
}

// product is an instrument as the ledger sees it. paidWith has the currency that each side gives
// away: the quote for a buy, and the base for a sell.
type product struct {
	units
	paidWith [2]string
}

// hold adds an order's cover to the hold (sign 1), or takes it off (sign -1). An order without a
// limit is a stop, which holds at its stop price, or a sell: no other one may wait.
func (w *wallet) hold(p product, o *order, stop, sign int64) {
	b := w.balance(p.paidWith[o.Side])
	b.Hold = b.Hold.Add(p.cover(o.Kind, cmp.Or(o.Price, stop), int64(o.Open), o.FeeBound).times(sign))
}

// settlement is a trade as the ledger sees it. Its arrays are by side.
type settlement struct {
	match       uint64
	parties     [2]uint16
	instrument  uint16
	orderIDs    [2]uint64
	price, lots int64
	fees        trades.Fees
}

// leg is a change of one balance by a trade, or by one of its fees.
type leg struct {
	participant uint16
	fee         bool
	order       uint64
	currency    string
	amount      Amount
}

// maxLegs are those of a trade with two fees.
const maxLegs = 8

// appendLegs appends the legs by which a trade's seller delivers, its buyer pays, and both pay
// their fees. In this order no balance falls below 0: the payee pays a rebate last.
func appendLegs(legs []leg, p *product, s *settlement) []leg {
	qty, value := p.quantity(s.lots), p.value(uint64(s.price)*uint64(s.lots))
	base, quote, buyer, seller := p.paidWith[Sell], p.paidWith[Buy], s.parties[Buy], s.parties[Sell]
	legs = append(legs, leg{seller, false, s.orderIDs[Sell], base, qty.negated()},
		leg{buyer, false, s.orderIDs[Buy], base, qty},
		leg{buyer, false, s.orderIDs[Buy], quote, value.negated()}, leg{seller, false, s.orderIDs[Sell], quote, value})
	first := Buy
	if s.fees.Amounts[Buy] < 0 {
		first = Sell
	}
	for _, side := range [...]Side{first, 1 - first} {
		if s.fees.Amounts[side] != 0 {
			fee := p.feeAmount(s.fees.Amounts[side])
			legs = append(legs, leg{s.parties[side], true, s.orderIDs[side], quote, fee.negated()},
				leg{uint16(s.fees.Payee), true, 0, quote, fee})
		}
	}
	return legs
}

// movedBy reports whether a trade moves the wallet's balances, and not the currencies' Unfunded.
func (w *wallet) movedBy(match uint64) bool { return w.funded && match > w.since }

// involvesFunds reports whether a party has funds, or the market has had fees. Only then may settle
// and reversalReason be called.
func (l *ledger) involvesFunds(parties [2]uint16) bool {
	return l.funded != 0 && (l.accounts[parties[Buy]].funded || l.accounts[parties[Sell]].funded || l.charges)
}

// book changes a balance, and returns its row for the caller to complete.
func (l *ledger) book(participant uint16, currency string, amount Amount, kind LedgerKind) *LedgerRow {
	b, row := l.accounts[participant].balance(currency), l.rows.add()
	b.Total = b.Total.Add(amount)
	row.Kind, row.Participant, row.Currency, row.Amount, row.Balance = kind, participant, currency, amount, b.Total
	return row
}

// settle moves the balances by a trade (sign 1), or back in the reverse order (sign -1).
func (l *ledger) settle(p product, s settlement, sign int64) {
	legs, ofTrade := appendLegs(make([]leg, 0, maxLegs), &p, &s), LedgerTrade
	if sign < 0 {
		slices.Reverse(legs)
		ofTrade = LedgerTradeCancel
	}
	for i := range legs {
		one, kind := &legs[i], ofTrade
		if one.fee {
			kind = LedgerFee
		}
		switch {
		case l.accounts[one.participant].movedBy(s.match):
			row := l.book(one.participant, one.currency, one.amount.times(sign), kind)
			row.Cancel, row.Instrument, row.Match, row.OrderID = sign < 0, s.instrument, s.match, one.order
		case !planted.Bug("participants without funds pay nothing"):
			supply := l.supply(one.currency)
			supply.Unfunded = supply.Unfunded.Add(one.amount.times(sign))
		}
	}
}

// reversalLegs returns the legs that take a trade back, and those of the trade in its place.
func reversalLegs(p product, s settlement, price, lots int64) []leg {
	legs := appendLegs(nil, &p, &s)
	for i := range legs {
		legs[i].amount = legs[i].amount.negated()
	}
	s.price, s.lots, s.fees = price, lots, p.feesAt(s.fees, price, lots)
	return appendLegs(legs, &p, &s)
}

// reversalReason returns the reject reason if a trade cannot give way to one of so many lots at a
// price; 0 lots: to none.
func (l *ledger) reversalReason(p product, s settlement, price, lots int64) Reason {
	for _, participant := range s.parties {
		if w := &l.accounts[participant].wallet; lots != 0 && w.funded && s.match <= w.since {
			return TradeBeforeFunds
		}
	}
	legs := reversalLegs(p, s, price, lots)
	for _, one := range legs {
		var need Amount
		for _, same := range legs { // both sides may be one participant's
			if same.participant == one.participant && same.currency == one.currency {
				need = need.Sub(same.amount)
			}
		}
		if w := &l.accounts[one.participant].wallet; w.movedBy(s.match) && !w.covers(one.currency, need) {
			return FundsGone
		}
	}
	return NoReason
}

// coverReason returns the reject reason if the legs of a cancel or a correction move a currency's
// Unfunded for participants that need cover. It may come closer to 0 for one that has funds now, as
// it does when a trade from before the first deposit is cancelled.
func (l *ledger) coverReason(legs []leg, match uint64) Reason {
	for _, one := range legs {
		var change, before Amount
		lacksFunds := false
		for _, same := range legs {
			a := &l.accounts[same.participant]
			if same.currency == one.currency && !a.movedBy(match) && !a.terms.WithoutCover {
				change = change.Add(same.amount)
				lacksFunds = lacksFunds || !a.funded
			}
		}
		if at, found := findCurrency(l.supplies, one.currency); found {
			before = l.supplies[at].Unfunded
		}
		after := before.Add(change)
		if change != (Amount{}) && (lacksFunds || after != (Amount{}) && after.IsNegative() == change.IsNegative()) {
			return NotCovered
		}
	}
	return NoReason
}

// fundsSection returns the section of the funds, which is also hashed.
func (l *ledger) fundsSection(participants int) state.Section {
	return state.Section{Name: "funds", Empty: !l.inUse(), Code: func(c *state.Codec) { l.codeFunds(c, participants) }}
}

// codeFunds leaves out the supplies and balances that are 0.
func (l *ledger) codeFunds(c *state.Codec, participants int) {
	const most = 1 << 20 // currencies
	c.Values(&l.marketCurrency)
	supplies := l.listSupplies()
	for i := range state.Each[uint32](c, len(supplies), most, "currencies") {
		s := state.Element(c, &supplies, i-1)
		c.Values(&s.Currency, &s.Deposited, &s.Unfunded)
		if c.Reading {
			*l.supply(s.Currency) = *s
		}
	}
	for number := 1; number <= participants; number++ {
		w := &l.accounts[number].wallet
		c.Values(&w.funded)
		if !w.funded {
			continue
		}
		c.Values(&w.since)
		l.funded += int(state.Flag(c.Reading))
		balances := w.listBalances()
		for i := range state.Each[uint32](c, len(balances), most, "balances") {
			b := state.Element(c, &balances, i-1)
			c.Values(&b.Currency, &b.Total)
			if c.Reading {
				*w.balance(b.Currency) = *b
			}
		}
	}
	l.booked.code(c)
}

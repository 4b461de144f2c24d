package book

import (
	"cmp"
	"slices"
	"strings"

	"exchange/book/internal/state"
)

// A participant has funds from its first deposit on (ledger_transfers.go). Then:
//
//  1. An order or a replacement needs cover in the available balance (fundsReason).
//  2. An open order holds its cover, also a stop between its trigger and its entry (hold).
//  3. A buy without a limit holds nothing while it matches, so each fill is checked (payable).
//  4. A trade, its cancel and its correction move the balances (settle). Where the other side
//     has no funds, the currency's Unfunded takes its place.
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

func (w *wallet) balance(currency string) *Balance {
	return entryOf(&w.balances, Balance{Currency: currency})
}
func (l *ledger) supply(currency string) *Supply {
	return entryOf(&l.supplies, Supply{Currency: currency})
}

// covers reports whether an amount is available.
func (w *wallet) covers(currency string, amount Amount) bool {
	var b Balance
	if at, found := findCurrency(w.balances, currency); found {
		b = w.balances[at]
	}
	return !b.Available().Sub(amount).IsNegative()
}

// currenciesOf returns the listed currencies, or else the halves of the name, or else the name and
// the market's currency. A base has no dash or slash where the product id on REST has none.
func (l *ledger) currenciesOf(s *InstrumentSpec) (base, quote string) {
	base, quote, certain := SplitPair(s.Name)
	likeShare := s.Decimals == 0 && s.Symbol == s.Name && s.Base == "" && s.Quote == ""
	switch {
	case likeShare && !certain:
		base, quote = s.Name, ""
	case base == "":
		base = strings.ReplaceAll(strings.ReplaceAll(s.Name, "-", "_"), "/", "_")
	}
	return cmp.Or(s.Base, base), cmp.Or(s.Quote, quote, l.marketCurrency)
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
	b.Hold = b.Hold.Add(p.cover(o.Kind, cmp.Or(o.Price, stop), int64(o.Open)).times(sign))
}

// settlement is a trade as the ledger sees it. parties has the participants by side.
type settlement struct {
	match       uint64
	parties     [2]uint16
	price, lots int64
}

// leg is a change of one balance. Its wallet is nil if it goes to Unfunded.
type leg struct {
	wallet   *wallet
	currency string
	amount   Amount
}

// legsOf returns the legs by which a trade's seller delivers a quantity, and its buyer pays a
// value.
func (l *ledger) legsOf(p *product, s *settlement, qty, value Amount) [4]leg {
	var of [2]*wallet
	for side, participant := range s.parties {
		if w := &l.accounts[participant].wallet; w.funded && s.match > w.since {
			of[side] = w
		}
	}
	base, quote := p.paidWith[Sell], p.paidWith[Buy]
	return [...]leg{
		{of[Sell], base, qty.negated()}, {of[Buy], base, qty},
		{of[Buy], quote, value.negated()}, {of[Sell], quote, value},
	}
}

// involvesFunds reports whether a party has funds. Only then may settle and reversalReason be
// called.
func (l *ledger) involvesFunds(parties [2]uint16) bool {
	return l.funded != 0 && (l.accounts[parties[Buy]].funded || l.accounts[parties[Sell]].funded)
}

// settle moves the balances by a trade (sign 1), or back (sign -1).
func (l *ledger) settle(p product, s settlement, sign int64) {
	qty, value := p.quantity(s.lots), p.value(uint64(s.price)*uint64(s.lots))
	for _, one := range l.legsOf(&p, &s, qty.times(sign), value.times(sign)) {
		if one.wallet != nil {
			b := one.wallet.balance(one.currency)
			b.Total = b.Total.Add(one.amount)
		} else if !planted("participants without funds pay nothing") {
			supply := l.supply(one.currency)
			supply.Unfunded = supply.Unfunded.Add(one.amount)
		}
	}
}

// reversalReason returns the reject reason if a trade cannot give way to one of so many lots at a
// price; 0 lots: to none.
func (l *ledger) reversalReason(p product, s settlement, price, lots int64) Reason {
	for _, participant := range s.parties {
		if w := &l.accounts[participant].wallet; lots != 0 && w.funded && s.match <= w.since {
			return TradeBeforeFunds
		}
	}
	legs := l.legsOf(&p, &s, p.quantity(lots).Sub(p.quantity(s.lots)),
		p.value(uint64(price*lots)).Sub(p.value(uint64(s.price)*uint64(s.lots))))
	for _, one := range legs {
		var need Amount
		for _, same := range legs { // both sides may be one participant's
			if same.wallet == one.wallet && same.currency == one.currency {
				need = need.Sub(same.amount)
			}
		}
		if one.wallet != nil && !one.wallet.covers(one.currency, need) {
			return FundsGone
		}
	}
	return NoReason
}

// fundsSection returns the section of the funds, which is also hashed.
func (l *ledger) fundsSection(participants int) state.Section {
	return state.Section{Name: "funds", Empty: len(l.booked.all) == 0, Code: func(c *state.Codec) { l.codeFunds(c, participants) }}
}

// codeFunds leaves out the supplies and balances that are 0.
func (l *ledger) codeFunds(c *state.Codec, participants int) {
	const most = 1 << 20 // currencies
	c.Values(&l.marketCurrency)
	supplies := l.listSupplies()
	for i := range state.Each[uint32](c, len(supplies), most, "currencies") {
		s := state.Element(c, &supplies, i-1)
		if c.Values(&s.Currency, &s.Deposited, &s.Unfunded); c.Reading {
			*l.supply(s.Currency) = *s
		}
	}
	for number := 1; number <= participants; number++ {
		w := &l.accounts[number].wallet
		if c.Values(&w.funded); !w.funded {
			continue
		}
		c.Values(&w.since)
		l.funded += int(state.Flag(c.Reading))
		balances := w.listBalances()
		for i := range state.Each[uint32](c, len(balances), most, "balances") {
			b := state.Element(c, &balances, i-1)
			if c.Values(&b.Currency, &b.Total); c.Reading {
				*w.balance(b.Currency) = *b
			}
		}
	}
	l.booked.code(c)
}

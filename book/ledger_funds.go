package book

import (
	"cmp"
	"slices"
	"strings"

	"exchange/book/internal/levels"
	"exchange/book/internal/state"
	"exchange/book/internal/trades"
)

// A participant has funds from its first deposit on (transfer.go). Then:
//
//  1. An order or a replacement needs cover in the available balance (fundsFault).
//  2. An open order holds its cover, also a stop between its trigger and its entry (hold).
//  3. A buy without a limit holds nothing while it matches, so each fill is checked (payable).
//  4. A trade, its cancel and its correction move the balances (moveFunds). Where the other side
//     has no funds, the currency's Unfunded takes its place.
//
// Invariants, between commands: 0 <= Hold <= Total in each balance, and in each currency the sum of
// all Totals and Unfunded is Deposited.

// Balance is what a participant has of one currency. Open orders Hold a part of the Total.
type Balance struct {
	Currency    string
	Total, Hold Amount
}

// Available is what new orders and withdrawals may use.
func (b Balance) Available() Amount { return b.Total.Sub(b.Hold) }

// Supply says where the whole of a currency is. Deposited is all deposits less all withdrawals.
// Unfunded is what participants without funds have received by trading with those that have funds,
// less what they have paid. It is nobody's balance, and may be negative.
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

// entryOf gives the entry of a currency in such a list, and first adds the empty one if need be.
func entryOf[T interface{ currency() string }](list *[]T, empty T) *T {
	at, found := findCurrency(*list, empty.currency())
	if !found {
		*list = slices.Insert(*list, at, empty)
	}
	return &(*list)[at]
}

// funds is the market's part of the funds, and wallet a participant's.
type funds struct {
	// marketCurrency is that of instruments without a quote; empty: no participant has funds.
	marketCurrency string
	participants   int // that have funds; derived
	supplies       []Supply
	booked         bookedTransfers
}

type wallet struct {
	funded bool
	// since is the last match number before the first deposit. Older trades have moved nothing.
	since    uint64
	balances []Balance // by currency; the Holds are derived
}

func (w *wallet) balance(currency string) *Balance {
	return entryOf(&w.balances, Balance{Currency: currency})
}
func (f *funds) supply(currency string) *Supply {
	return entryOf(&f.supplies, Supply{Currency: currency})
}

// covers tells whether an amount is available.
func (w *wallet) covers(currency string, amount Amount) bool {
	var b Balance
	if at, found := findCurrency(w.balances, currency); found {
		b = w.balances[at]
	}
	return !b.Available().Sub(amount).IsNegative()
}

// valueOf is the amount of a sum of ticks times lots, and quantityOf that of lots. The largest sum,
// of a trailing stop beyond the highest price, is below 2^64 units.
func (m *Market) valueOf(instrument uint16, sum uint64) Amount {
	l := &m.ref.Instruments[instrument]
	return amountOf(sum*uint64(l.Tick)*uint64(l.Lot), Decimals(m.ref.Entries[instrument].Decimals).Value())
}

func (m *Market) quantityOf(instrument uint16, lots int64) Amount {
	return amountOf(uint64(lots*m.ref.Instruments[instrument].Lot), Decimals(m.ref.Entries[instrument].Decimals).Quantity())
}

// cover is what so many lots of an order need at a price, in the currency that it pays with.
func (m *Market) cover(k levels.Kind, price, lots int64) Amount {
	switch {
	case Side(k.Side) == Sell:
		return m.quantityOf(k.Instrument, lots)
	case OrderType(k.Type) == Budget:
		return m.valueOf(k.Instrument, uint64(price))
	}
	return m.valueOf(k.Instrument, uint64(price)*uint64(lots))
}

// hold adds an order's cover to the hold (sign 1), or takes it off (sign -1). An order without a
// limit is a stop or a sell: fundsFault lets no other one wait.
func (m *Market) hold(o *order, stop, sign int64) {
	b := m.walletOf(o.Session).balance(m.paidWith(o.Instrument, o.side()))
	b.Hold = b.Hold.Add(m.cover(o.Kind, cmp.Or(o.Price, stop), int64(o.Open)).times(sign))
}

// leg is a change of one balance. Its wallet is nil if it goes to Unfunded.
type leg struct {
	wallet   *wallet
	currency string
	amount   Amount
}

// legsOf are those by which a trade's seller delivers a quantity, and its buyer pays a value.
func (m *Market) legsOf(t *trades.Trade, qty, value Amount) [4]leg {
	var of [2]*wallet
	for side, session := range t.Sessions {
		if w := m.walletOf(session); w.funded && t.Match > w.since {
			of[side] = w
		}
	}
	base, quote := m.paidWith(t.Instrument, Sell), m.paidWith(t.Instrument, Buy)
	return [...]leg{
		{of[Sell], base, qty.negated()}, {of[Buy], base, qty},
		{of[Buy], quote, value.negated()}, {of[Sell], quote, value},
	}
}

func (m *Market) involvesFunds(t *trades.Trade) bool {
	return m.funds.participants != 0 && (m.walletOf(t.Sessions[Buy]).funded || m.walletOf(t.Sessions[Sell]).funded)
}

// moveFunds moves the balances by a trade (sign 1), or back (sign -1).
func (m *Market) moveFunds(t *trades.Trade, sign int64) {
	qty, value := m.quantityOf(t.Instrument, int64(t.Qty)), m.valueOf(t.Instrument, uint64(t.Price)*uint64(t.Qty))
	for _, l := range m.legsOf(t, qty.times(sign), value.times(sign)) {
		if l.wallet != nil {
			b := l.wallet.balance(l.currency)
			b.Total = b.Total.Add(l.amount)
		} else if !planted("participants without funds pay nothing") {
			s := m.funds.supply(l.currency)
			s.Unfunded = s.Unfunded.Add(l.amount)
		}
	}
}

// reversalFault is why a trade cannot give way to one of so many lots at a price; 0 lots: to none.
func (m *Market) reversalFault(t *trades.Trade, price, lots int64) Reason {
	if !m.involvesFunds(t) {
		return NoReason
	}
	for _, session := range t.Sessions {
		if w := m.walletOf(session); lots != 0 && w.funded && t.Match <= w.since {
			return TradeBeforeFunds
		}
	}
	legs := m.legsOf(t, m.quantityOf(t.Instrument, lots).Sub(m.quantityOf(t.Instrument, int64(t.Qty))),
		m.valueOf(t.Instrument, uint64(price*lots)).Sub(m.valueOf(t.Instrument, uint64(t.Price)*uint64(t.Qty))))
	for _, l := range legs {
		var need Amount
		for _, same := range legs { // both sides may be one participant's
			if same.wallet == l.wallet && same.currency == l.currency {
				need = need.Sub(same.amount)
			}
		}
		if l.wallet != nil && !l.wallet.covers(l.currency, need) {
			return FundsGone
		}
	}
	return NoReason
}

// codeFunds is the section of the funds. It leaves out what is 0.
func (m *Market) codeFunds(c *state.Codec) {
	const most = 1 << 20 // currencies
	f := &m.funds
	c.Values(&f.marketCurrency)
	supplies := m.Supplies()
	for i := range state.Each[uint32](c, len(supplies), most, "currencies") {
		s := state.Element(c, &supplies, i-1)
		if c.Values(&s.Currency, &s.Deposited, &s.Unfunded); c.Reading {
			*f.supply(s.Currency) = *s
		}
	}
	for number := 1; number <= m.NumParticipants(); number++ {
		w := &m.venue.accounts[number].wallet
		if c.Values(&w.funded); !w.funded {
			continue
		}
		c.Values(&w.since)
		f.participants += int(state.Flag(c.Reading))
		balances := m.Balances(uint16(number))
		for i := range state.Each[uint32](c, len(balances), most, "balances") {
			b := state.Element(c, &balances, i-1)
			if c.Values(&b.Currency, &b.Total); c.Reading {
				*w.balance(b.Currency) = *b
			}
		}
	}
	f.booked.code(c)
}

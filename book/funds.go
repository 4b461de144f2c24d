package book

import (
	"cmp"
	"slices"
	"sort"
)

func (m *Market) walletOf(session uint16) *wallet {
	return &m.venue.accounts[m.sessions.All[session].Participant].wallet
}

// HasFunds tells whether a participant's orders need cover.
func (m *Market) HasFunds(participant uint16) bool { return m.venue.accounts[participant].funded }

// Balances lists a participant's balances that are not 0, by currency.
func (m *Market) Balances(participant uint16) []Balance {
	return slices.DeleteFunc(slices.Clone(m.venue.accounts[participant].balances), Balance.isEmpty)
}

// Supplies lists the currencies whose Deposited or Unfunded is not 0, by name.
func (m *Market) Supplies() []Supply {
	return slices.DeleteFunc(slices.Clone(m.funds.supplies), Supply.isEmpty)
}

// MarketCurrency is the currency of instruments that name none, as the first deposit gave it;
// empty: no participant has funds.
func (m *Market) MarketCurrency() string { return m.funds.marketCurrency }

// paidWith is the currency that a side gives away: the quote for a buy, the base for a sell. Only
// funds use it, so the names that it keeps cannot change (changesCurrencies, endFunds).
func (m *Market) paidWith(instrument uint16, side Side) string {
	names := &m.venue.of[instrument].paidWith
	if names[Buy] == "" {
		names[Sell], names[Buy] = m.Currencies(instrument)
	}
	return names[side]
}

// holdElected keeps the hold of a stop that has left its ladder, until it comes in. Otherwise a
// market order before it could spend its cover. Before IsolationBehaviour.
func (m *Market) holdElected(slot uint32, sign int64) {
	if o := m.order(slot); m.walletOf(o.Session).funded {
		m.hold(o, m.orders.Terms(slot).Stop, sign)
	}
}

// fundsFault is why an order, or an order with new terms, has no cover.
func (m *Market) fundsFault(p *proposal) Reason {
	w, side := m.walletOf(p.Session), Side(p.Side)
	if !w.funded || side == Sell && planted("a sell needs no cover") {
		return NoReason
	}
	price := cmp.Or(p.price, p.stop)
	need := m.cover(p.Kind, price, p.open)
	switch o := m.order(p.replaces); {
	case p.replaces != 0:
		need = need.Sub(m.cover(o.Kind, cmp.Or(o.Price, m.present(p.replaces).stop), int64(o.Open)))
	case side == Sell || price != 0:
	case m.collects(p.Instrument, TimeInForce(p.TIF)):
		return FundsNeedLimit // the auction's price has no bound
	default:
		var entering order
		entering.Kind, entering.Open = p.Kind, uint32(p.open)
		need = m.costNow(&entering)
	}
	if !w.covers(m.paidWith(p.Instrument, side), need) {
		return InsufficientFunds
	}
	return NoReason
}

// costNow is what a buy would cost if it came in now. From IsolationBehaviour on only displayed
// orders count, so that a refusal tells nothing of the others.
func (m *Market) costNow(o *order) Amount {
	if m.bounded() {
		return m.valueOf(o.Instrument, uint64(m.shownCost(o)))
	}
	return m.valueOf(o.Instrument, uint64(m.dryRun(o, o.Open).notional))
}

// payable is how many of qty lots an order without a limit can trade at a price: within its own
// funds (0: it has none), and within its owner's balance.
func (m *Market) payable(o *order, funds, price int64, qty uint32) uint32 {
	if funds != 0 && m.bounded() {
		lots := max(funds-o.Notional, 0) / price
		if o.side() == Sell && o.cum() == 0 {
			lots = max(lots, 1) // or a seller could find a hidden bid above its funds without a trade
		}
		qty = uint32(min(int64(qty), lots))
	}
	switch {
	case !m.buysWithoutCover(o) || m.canPay(o, m.cover(o.Kind, price, int64(qty))):
		return qty
	case !m.bounded():
		return 0
	}
	return uint32(sort.Search(int(qty), func(lots int) bool { return !m.canPay(o, m.cover(o.Kind, price, int64(lots)+1)) }))
}

// stopUnpaid stops an order that cannot pay for one lot of a resting order. It gives the reason if
// the order ends. An order without a fill ends as it would without the hidden orders.
func (m *Market) stopUnpaid(slot, met uint32, r *reach) Reason {
	if o := m.order(slot); m.conceals(met) && o.cum() == 0 {
		if shown := m.bestKnown(o.Instrument, 1-o.side()); shown == 0 || !r.has(shown) {
			return m.stopAt(slot, met, shown, r)
		}
	}
	return InsufficientFunds
}

// buysWithoutCover tells whether an incoming order is a buy with funds that no limit bounds.
func (m *Market) buysWithoutCover(o *order) bool {
	return o.Price == 0 && o.side() == Buy && m.walletOf(o.Session).funded
}

// canPay tells whether such an order's owner has an amount available.
func (m *Market) canPay(o *order, amount Amount) bool {
	return m.walletOf(o.Session).covers(m.paidWith(o.Instrument, Buy), amount)
}

// Booked tells whether a transfer of an id was booked, among the last KeptTransfers.
func (m *Market) Booked(id string) bool {
	_, booked := m.funds.booked.terms[(&Transfer{ID: id}).digest(Amount{}).id]
	return booked
}

func (r Transfer) check(m *Market) Preview {
	amount, err := ParseAmount(r.Amount)
	digest, number := r.digest(amount), m.ref.LastParticipant(r.Participant)
	terms, booked := m.funds.booked.terms[digest.id]
	w, why := &m.venue.accounts[number].wallet, NoReason
	switch {
	case !isName(r.ID):
		why = NameInvalid
	case err != nil || amount == Amount{}:
		why = AmountInvalid
	case booked && terms != digest.terms:
		why = TransferIDUsed
	case booked:
	case number == 0 || !r.Withdraw && m.ref.Participants[number].Retired && !w.funded:
		why = UnknownParticipant
	case !isCurrency(r.Currency) || m.funds.participants == 0 && !r.Withdraw && !isCurrency(r.MarketCurrency):
		why = CurrencyInvalid
	case r.Withdraw && !w.covers(r.Currency, amount):
		why = InsufficientFunds
	case !w.funded && m.openOrdersOf(number) > 0:
		why = OrdersWithoutFunds
	}
	return Preview{Reason: why}
}

func (r Transfer) apply(m *Market) Reason {
	if m.Booked(r.ID) && !planted("a repeated transfer is booked again") {
		return NoReason
	}
	amount, _ := ParseAmount(r.Amount)
	f, w := &m.funds, &m.venue.accounts[m.ref.LastParticipant(r.Participant)].wallet
	if f.booked.add(r.digest(amount)); r.Withdraw {
		amount = amount.negated()
	}
	if !w.funded {
		if f.participants++; f.participants == 1 {
			f.marketCurrency = r.MarketCurrency
		}
		w.funded, w.since = true, m.counters.match
	}
	b, s := w.balance(r.Currency), f.supply(r.Currency)
	b.Total, s.Deposited = b.Total.Add(amount), s.Deposited.Add(amount)
	return NoReason
}

// FundsEnd is the Record after which a participant trades without funds again. All its balances
// must be 0. For a participant without funds it changes nothing.
type FundsEnd struct {
	Participant string `record:"participant"`
}

func (r FundsEnd) check(m *Market) Preview {
	switch number := m.ref.LastParticipant(r.Participant); {
	case number == 0:
		return Preview{Reason: UnknownParticipant}
	case len(m.Balances(number)) > 0:
		return Preview{Reason: FundsLeft}
	}
	return Preview{}
}

func (r FundsEnd) apply(m *Market) Reason {
	m.endFunds(m.ref.LastParticipant(r.Participant))
	return NoReason
}

// endFunds ends the funds of a participant whose balances are 0. It has no open order then.
func (m *Market) endFunds(participant uint16) {
	f, w := &m.funds, &m.venue.accounts[participant].wallet
	if !w.funded {
		return
	}
	*w = wallet{}
	if f.participants--; f.participants == 0 {
		f.marketCurrency = ""
		for _, v := range m.venue.of {
			v.paidWith = [2]string{}
		}
	}
}

func (m *Market) openOrdersOf(participant uint16) (orders int) {
	for _, session := range m.sessions.Of(participant) {
		orders += m.sessions.All[session].OpenOrders
	}
	return orders
}

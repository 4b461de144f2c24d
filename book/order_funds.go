package book

import (
	"cmp"
	"sort"

	"exchange/internal/planted"
)

// This file connects orders and change records with the ledger's funds (ledger_funds.go).

func (m *Market) accountOf(session uint16) *account {
	return &m.ledger.accounts[m.sessions.All[session].Participant]
}

// HasFunds reports whether a participant's orders need cover.
func (m *Market) HasFunds(participant uint16) bool { return m.ledger.accounts[participant].funded }

// Balances lists a participant's balances that are not 0, by currency.
func (m *Market) Balances(participant uint16) []Balance {
	return m.ledger.accounts[participant].listBalances()
}

// Supplies lists the currencies whose Deposited or Unfunded is not 0, by name.
func (m *Market) Supplies() []Supply { return m.ledger.listSupplies() }

// MarketCurrency returns the currency of instruments that name none, as the first deposit gave it;
// empty: no participant has funds.
func (m *Market) MarketCurrency() string { return m.ledger.marketCurrency }

// product returns an instrument's units and currencies. Call it only while a participant has funds:
// then the currencies that it keeps cannot change (changesCurrencies, endFunds).
func (m *Market) product(instrument uint16) product {
	names := &m.venue.of[instrument].paidWith
	if names[Buy] == "" {
		names[Sell], names[Buy] = m.Currencies(instrument)
	}
	return product{m.ref.units(instrument), *names}
}

// fundsReason returns the reject reason if an order, or an order with new terms, is worth too
// little or has no cover.
func (m *Market) fundsReason(p *proposal) Reason {
	w, side := m.accountOf(p.Session), Side(p.Side)
	if m.ledger.checksAll {
		if why := m.minValueReason(p); why != NoReason {
			return why
		} else if m.ledger.lacksFunds(w) {
			return InsufficientFunds
		}
	}
	if !w.funded || side == Sell && planted.Bug("a sell needs no cover") {
		return NoReason
	}
	price, product := cmp.Or(p.price, p.stop), m.product(p.Instrument)
	var need Amount
	switch o := m.order(p.replaces); {
	case p.replaces != 0:
		held := m.ref.units(o.Instrument).cover(o.Kind, cmp.Or(o.Price, m.orders.present(p.replaces).stop),
			int64(o.Open), o.FeeBound)
		need = product.cover(p.Kind, price, p.open, m.feeBoundAfter(o, p.price, p.total)).Sub(held)
	case side == Sell || price != 0:
		need = product.cover(p.Kind, price, p.open, m.feeBoundOf(p.Session, p.Instrument))
	case m.venue.collects(p.Instrument, TimeInForce(p.TIF)):
		return FundsNeedLimit // the auction's price has no bound
	default:
		var entering order
		entering.Kind, entering.Open = p.Kind, uint32(p.open)
		need = product.cost(uint64(m.costNow(&entering)), m.feeBoundOf(p.Session, p.Instrument))
	}
	if !w.covers(product.paidWith[side], need) {
		return InsufficientFunds
	}
	return NoReason
}

// costNow returns the ticks times lots of a buy if it came in now. From IsolationBehaviour on only
// displayed orders count, so that a refusal tells nothing of the others.
func (m *Market) costNow(o *order) int64 {
	if m.rules.hidesOrders() {
		return m.shownCost(o)
	}
	return m.dryRun(o, o.Open).notional
}

// payable returns how many of qty lots an order without a limit can trade at a price: within its
// own funds (0: it has none), and within its owner's balance.
func (m *Market) payable(o *order, funds, price int64, qty uint32) uint32 {
	if funds != 0 && m.rules.capsFillsByFunds() {
		lots := max(funds-o.Notional, 0) / price
		if o.side() == Sell && o.cum() == 0 {
			lots = max(lots, 1) // or a seller could find a hidden bid above its funds without a trade
		}
		qty = uint32(min(int64(qty), lots))
	}
	switch {
	case !m.buysWithoutCover(o) || m.canPay(o, price*int64(qty), 1):
		return qty
	case !m.rules.fillsWhatBalancePays():
		return 0
	}
	return uint32(sort.Search(int(qty), func(lots int) bool { return !m.canPay(o, price*int64(lots+1), 1) }))
}

// stopUnpaid stops an order that cannot pay for one lot of a resting order. It returns the reason
// if the order ends. An order without a fill ends as it would without the hidden orders.
func (m *Market) stopUnpaid(slot, met uint32, r *reach) Reason {
	if o := m.order(slot); m.orders.conceals(m.rules, met) && o.cum() == 0 {
		if shown := m.bestKnown(o.Instrument, 1-o.side()); shown == 0 || !r.has(shown) {
			return m.stopAt(slot, met, shown, r)
		}
	}
	return InsufficientFunds
}

// buysWithoutCover reports whether an incoming order is a buy with funds that no limit bounds.
func (m *Market) buysWithoutCover(o *order) bool {
	return o.Price == 0 && o.side() == Buy && m.accountOf(o.Session).funded
}

// canPay reports whether such an order's owner can pay for a sum of ticks times lots, with the fees
// of so many fills. Each fill rounds its fee up.
func (m *Market) canPay(o *order, sum int64, fills int) bool {
	p := m.product(o.Instrument)
	need := p.cost(uint64(sum), o.FeeBound)
	if o.FeeBound != 0 && fills > 1 {
		need = need.Add(p.feeAmount(int64(fills - 1)))
	}
	return m.accountOf(o.Session).covers(p.paidWith[Buy], need)
}

// canPayAtOnce is canPay for the goal of a dry run. It remembers the purchase for the rebates.
func (m *Market) canPayAtOnce(t *trial) bool {
	m.ledger.atOnce = purchase{m.counters.index, t.o.ID, t.o.Notional + t.goalNotional}
	return m.canPay(t.o, t.goalNotional, t.met)
}

// Booked reports whether a transfer of an id was booked. Of the transfers before TurnsBehaviour
// it knows only the last KeptTransfers.
func (m *Market) Booked(id string) bool { return m.ledger.isBooked(id) }

func (r Transfer) check(m *Market) Preview {
	named := func(name string) holder {
		number := m.ref.LastParticipant(name)
		return holder{number: number, retired: m.ref.Participants[number].Retired,
			hasOrders: m.sessions.OpenOrdersOf(number) > 0}
	}
	return Preview{Reason: m.ledger.transferReason(&r, named(r.Participant), named(r.To), m.rules)}
}

func (r Transfer) apply(m *Market) Reason {
	m.ledger.rows.begin(m.counters.index, m.counters.time)
	participant, to := m.ref.LastParticipant(r.Participant), m.ref.LastParticipant(r.To)
	m.ledger.transfer(&r, participant, to, m.counters.match, m.rules)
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
	case m.venue.paysFeesTo(number):
		return Preview{Reason: GetsFees}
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
	if m.ledger.endFunds(participant) {
		for _, v := range m.venue.of {
			v.paidWith = [2]string{}
		}
	}
}

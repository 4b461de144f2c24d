package book

import (
	"math/bits"
	"sort"

	"exchange/book/internal/risk"
	"exchange/book/internal/state"
	"exchange/book/internal/trades"
)

// From IsolationBehaviour on, an instrument may have fees. They are paid in its quote currency:
//
//  1. An order gets a bound when it is entered: the higher of its two rates (feeBound). A buy holds
//     its fee at that rate, and no fill of the order pays a higher one.
//  2. Each fill is rounded once, in the venue's favour (units.fee).
//  3. Rounding never takes more than a buyer has, and a rebate never more than the payee can spare.
//  4. The trade keeps what was charged, so that its cancel returns just that.

const (
	// FeeRateDecimals is the precision of a fee rate: 2,500 are 0.25 % of a trade's value.
	FeeRateDecimals = 6
	// MaxFeeRate is the highest rate, and its negative the highest rebate.
	MaxFeeRate = 100_000
	// maxFee keeps the fee of the largest trades within an int64, in the units of Decimals.Fee.
	maxFee = 1 << 60
)

// FeeRates are those of a resting and of an incoming order. In an auction both sides are takers. A
// negative rate is a rebate.
type FeeRates struct {
	Maker int32 `record:"maker"`
	Taker int32 `record:"taker"`
}

func (r FeeRates) valid() bool {
	return max(r.Maker, r.Taker) <= MaxFeeRate && min(r.Maker, r.Taker) >= -MaxFeeRate
}

// feeSchedule has an instrument's rates, and the participant that gets the fees; 0: there are none.
type feeSchedule struct {
	FeeRates
	payee uint16
}

// AccountTerms are the exceptions that an operator has made for a participant.
type AccountTerms struct {
	// FeeRates replace those of each instrument that has fees, where OwnMaker and OwnTaker say so.
	FeeRates
	OwnMaker bool `record:"own_maker"`
	OwnTaker bool `record:"own_taker"`
	// WithoutCover: it may trade without funds although the market requires cover.
	WithoutCover bool `record:"without_cover"`
}

// rates returns the rates of a participant in an instrument with a schedule.
func (a *account) rates(s *feeSchedule) FeeRates {
	r := s.FeeRates
	if a.terms.OwnMaker && s.payee != 0 {
		r.Maker = a.terms.Maker
	}
	if a.terms.OwnTaker && s.payee != 0 {
		r.Taker = a.terms.Taker
	}
	return r
}

// feeBound returns the bound of an order that the participant enters now.
func (a *account) feeBound(s *feeSchedule) int32 {
	r := a.rates(s)
	return max(r.Maker, r.Taker, 0)
}

// fee returns the fee for a sum of ticks times lots, in the units of Decimals.Fee. It rounds a fee
// up, and a rebate towards 0.
func (u units) fee(sum uint64, rate int32) int64 {
	if rate == 0 {
		return 0
	}
	factor, divisor := uint64(max(rate, -rate)), uint64(1)
	if digits := u.decimals.Fee() - u.decimals.Value() - FeeRateDecimals; digits < 0 {
		divisor = uint64(risk.Power(-digits))
	} else {
		factor *= uint64(risk.Power(digits))
	}
	fee, rest := uint64(maxFee), uint64(0)
	if hi, lo := bits.Mul64(sum*uint64(u.tick)*uint64(u.lot), factor); hi < divisor {
		fee, rest = bits.Div64(hi, lo, divisor)
	}
	if rate < 0 {
		return -int64(min(fee, maxFee))
	}
	return int64(min(fee, maxFee) + min(rest, 1))
}

// feeAmount converts a result of fee.
func (u units) feeAmount(fee int64) Amount {
	return amountOf(uint64(max(fee, -fee)), u.decimals.Fee()).times(fee)
}

// isBelow reports whether a value is below a MinValue.
func (u units) isBelow(value Amount, least int64) bool {
	return value.Sub(u.feeAmount(least)).IsNegative()
}

// cost returns what a buyer pays for a sum of ticks times lots, with the fee at a rate.
func (u units) cost(sum uint64, rate int32) Amount {
	if rate == 0 {
		return u.value(sum)
	}
	return u.value(sum).Add(u.feeAmount(u.fee(sum, rate)))
}

// within returns the largest part of a fee that an amount pays for.
func (u units) within(fee int64, most Amount) int64 {
	if !most.Sub(u.feeAmount(fee)).IsNegative() {
		return fee
	}
	return int64(sort.Search(int(fee), func(n int) bool { return most.Sub(u.feeAmount(int64(n) + 1)).IsNegative() }))
}

// withoutFee returns the part of a buyer's funds that is left for the value, at a rate.
func withoutFee(funds int64, rate int32) int64 {
	const whole = 1_000_000
	hi, lo := bits.Mul64(uint64(funds), whole)
	left, _ := bits.Div64(hi, lo, whole+uint64(rate))
	return int64(left)
}

// feesAt returns the fees of a trade at the rates that another one had.
func (u units) feesAt(f trades.Fees, price, lots int64) trades.Fees {
	for side, rate := range f.Rates {
		f.Amounts[side] = u.fee(uint64(price)*uint64(lots), rate)
	}
	return f
}

// fill is a trade that is about to be settled, with its two orders by side.
type fill struct {
	settlement
	orders [2]*order
	// resting is the side of the order that was in the book. In an auction both were.
	resting Side
	auction bool
	// index is that of the command.
	index uint64
}

// feesOf returns the fees of a fill in an instrument that has a payee.
func (l *ledger) feesOf(p *product, s *feeSchedule, f *fill, rules rulesVersion) trades.Fees {
	fees := trades.Fees{Payee: uint64(s.payee)}
	var inForce int32 // the sum of both rates
	for side, o := range f.orders {
		r := l.accounts[f.parties[side]].rates(s)
		if Side(side) == f.resting && !f.auction {
			r.Taker = r.Maker
		}
		fees.Rates[side] = min(r.Taker, o.FeeBound)
		inForce += r.Taker
	}
	if rules.paysRebatesAsParty() {
		fees.Rates = withoutNewLoss(fees.Rates, inForce)
	}
	fees = p.feesAt(fees, f.price, f.lots)
	if w := &l.accounts[f.parties[Buy]].wallet; w.funded && fees.Amounts[Buy] > 0 {
		fees.Amounts[Buy] = p.within(fees.Amounts[Buy], w.roomForFee(p, f))
	}
	switch {
	case min(fees.Amounts[Buy], fees.Amounts[Sell]) >= 0:
	case rules.paysRebatesAsParty() && (s.payee == f.parties[Buy] || s.payee == f.parties[Sell]):
		l.limitRebateOfParty(p, f, &fees)
	default:
		l.limitRebates(p, f.parties, &fees)
	}
	return fees
}

// withoutNewLoss lowers a rebate if the other order's bound keeps its fee below the rate in force,
// so that the two cost the payee no more than the rates in force would. Otherwise a firm could earn
// by trading with its own orders from before a change of the rates.
func withoutNewLoss(rates [2]int32, inForce int32) [2]int32 {
	for side, rate := range rates {
		if rate < 0 {
			rates[side] = min(max(rate, min(inForce, 0)-rates[1-side]), 0)
		}
	}
	return rates
}

// roomForFee returns what a buyer has left after a fill, and after the cover of the order's rest.
// The fills of one order are rounded one by one, so their fees may exceed the fee that it holds.
func (w *wallet) roomForFee(p *product, f *fill) Amount {
	o, sum := f.orders[Buy], f.price*f.lots
	room := w.available(p.paidWith[Buy]).Sub(p.value(uint64(sum)))
	if f.auction || f.resting == Buy {
		room = room.Add(p.cover(o.Kind, o.Price, int64(o.Open), o.FeeBound))
	}
	rest := o.Price * (int64(o.Open) - f.lots)
	if o.typ() == Budget {
		rest = max(o.Price-o.Notional-sum, 0)
	}
	return room.Sub(p.cost(uint64(rest), o.FeeBound))
}

// limitRebates lowers rebates to what the trade's own fee and the payee's available balance pay
// for. The payee is a party only before paysRebatesAsParty, and its balance does not count then.
func (l *ledger) limitRebates(p *product, parties [2]uint16, fees *trades.Fees) {
	pot := p.feeAmount(max(fees.Amounts[Buy], fees.Amounts[Sell], 0))
	if payee := uint16(fees.Payee); payee != parties[Buy] && payee != parties[Sell] {
		pot = pot.Add(l.accounts[payee].available(p.paidWith[Buy]))
	}
	for side, fee := range fees.Amounts {
		if fee < 0 {
			fees.Amounts[side] = -p.within(-fee, pot)
			pot = pot.Add(p.feeAmount(fees.Amounts[side]))
		}
	}
}

// limitRebateOfParty lowers the other side's rebate in a trade of the payee, to what the payee has
// left after the fill and does not need for the rest of its order. The payee's own fee or rebate
// goes to itself, and so changes nothing.
func (l *ledger) limitRebateOfParty(p *product, f *fill, fees *trades.Fees) {
	payee := uint16(fees.Payee)
	if payee == f.parties[Sell] || fees.Amounts[Sell] >= 0 {
		return // The proceeds of a sale exceed any rebate.
	}
	spare := l.accounts[payee].roomForFee(p, f).Sub(l.atOnce.costAfter(p, f))
	fees.Amounts[Sell] = -p.within(-fees.Amounts[Sell], spare)
}

// purchase is a buy without a limit that has to trade a quantity at once, for so many ticks times
// lots. Such an order holds nothing, so a rebate must leave that sum to it. index is its command.
type purchase struct {
	index, order uint64
	notional     int64
}

// costAfter returns what the purchase still needs after a fill; 0: the fill is of another order.
func (b purchase) costAfter(p *product, f *fill) Amount {
	o := f.orders[Buy]
	if o.ID != b.order || f.index != b.index {
		return Amount{}
	}
	return p.cost(uint64(max(b.notional-o.Notional-f.price*f.lots, 0)), o.FeeBound)
}

// hasTerms reports whether codeTerms has anything to write.
func (l *ledger) hasTerms(participants int) bool {
	for number := 1; number <= participants; number++ {
		if l.accounts[number].terms != (AccountTerms{}) {
			return true
		}
	}
	return l.charges || l.checksAll
}

// codeTerms writes or reads the ledger's part of the section "terms", which is also hashed.
func (l *ledger) codeTerms(c *state.Codec, participants int) {
	c.Values(&l.charges, &l.checksAll, &l.coverRequired)
	for number := 1; number <= participants; number++ {
		t := &l.accounts[number].terms
		has := *t != AccountTerms{}
		c.Values(&has)
		if has {
			c.Values(&t.FeeRates, &t.OwnMaker, &t.OwnTaker, &t.WithoutCover)
		}
		if !t.valid() {
			c.Fail("the fees of participant %d", number)
		}
	}
}

// spendable converts an order's funds to ticks times lots. A buy keeps back its fee at a rate.
func (u units) spendable(funds int64, side Side, rate int32) int64 {
	if side == Buy && rate != 0 {
		funds = withoutFee(funds, rate)
	}
	return funds / u.tick / u.lot
}

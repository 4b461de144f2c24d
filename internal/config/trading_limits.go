package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// The limits of instruments and participants, as people write them. Each is a number or a text, as
// the file has it; nil: it is not set.

// InstrumentRules are an instrument's calendar, limits and corridors.
type InstrumentRules struct {
	Calendar         string `toml:"calendar,omitempty" json:"calendar,omitempty" comment:"The instrument's calendar. Empty: the instrument stays in its phase until an operator changes it."`
	MaxQty           any    `toml:"max_qty,omitempty" json:"max_qty,omitempty" comment:"The maximum quantity of an order. It may have the instrument's decimals."`
	MaxValue         any    `toml:"max_value,omitempty" json:"max_value,omitempty" comment:"The maximum value of an order, in the currency of prices, with up to 4 decimals."`
	Collar           any    `toml:"collar,omitempty" json:"collar,omitempty" comment:"How far a buy may be priced above the last price, and a sell below it, like 10%."`
	CollarTicks      any    `toml:"collar_ticks,omitempty" json:"collar_ticks,omitempty" comment:"The width of the collar in ticks. If collar is set too, the wider one applies."`
	DynamicCorridor  any    `toml:"dynamic_corridor,omitempty" json:"dynamic_corridor,omitempty" comment:"Circuit breaker: a dynamic price band around the last price, like 2%. A price outside it starts a volatility auction."`
	StaticCorridor   any    `toml:"static_corridor,omitempty" json:"static_corridor,omitempty" comment:"Circuit breaker: a static price band around the last auction price or close, like 5%. A price outside it starts a volatility auction."`
	WideCorridor     any    `toml:"wide_corridor,omitempty" json:"wide_corridor,omitempty" comment:"Wide price band around the last price, like 20%. If the auction price is outside it, only an operator can end the call phase."`
	CallSeconds      any    `toml:"call_seconds,omitempty" json:"call_seconds,omitempty" comment:"The length of the call phase of a volatility auction, and after a halt. Not set: 120."`
	ExtensionSeconds any    `toml:"extension_seconds,omitempty" json:"extension_seconds,omitempty" comment:"The length of an extension of the call phase. Not set: as call_seconds."`
	RandomEndSeconds any    `toml:"random_end_seconds,omitempty" json:"random_end_seconds,omitempty" comment:"A call phase ends after a random delay of up to this many seconds."`
	MakerFee         string `toml:"maker_fee,omitempty" json:"maker_fee,omitempty" comment:"The fee of a resting order, like 0.1% of the value. A negative one is a rebate."`
	TakerFee         string `toml:"taker_fee,omitempty" json:"taker_fee,omitempty" comment:"The fee of an incoming order, and of both sides in an auction, like 0.25%."`
	FeesTo           string `toml:"fees_to,omitempty" json:"fees_to,omitempty" comment:"The participant that gets the fees and pays the rebates. Empty: there are no fees."`
}

// ParticipantLimits are the limits of all of a participant's sessions together.
type ParticipantLimits struct {
	MaxOpenOrders      any `toml:"max_open_orders,omitempty" comment:"How many orders may be open."`
	MaxOpenValue       any `toml:"max_open_value,omitempty" comment:"The maximum value of all open orders. Currencies are not converted."`
	MaxDayValue        any `toml:"max_day_value,omitempty" comment:"The maximum value of the day's buys and sells, including open orders."`
	MaxPosition        any `toml:"max_position,omitempty" comment:"The maximum position of the day in one instrument, with the open orders of its side, in whole shares or coins."`
	MaxOrdersPerSecond any `toml:"max_orders_per_second,omitempty" comment:"Throttle: the maximum number of orders and replacements per second."`
	// The exceptions from the fees and from the rule for cover: see fees.go.
	MakerFee      string `toml:"maker_fee,omitempty" comment:"The participant's own maker fee in all instruments that have fees, like 0.05%. A negative one is a rebate."`
	TakerFee      string `toml:"taker_fee,omitempty" comment:"The participant's own taker fee in all instruments that have fees."`
	WithoutCover  bool   `toml:"without_cover,omitempty" comment:"The participant trades on credit: its orders need no buying power, and its balances may be negative. A deposit before it has used that credit makes it pre-funded."`
	Omnibus       bool   `toml:"omnibus,omitempty" comment:"The accounts of the participant's orders are different customers, who may trade with each other. It can change only while the participant has no open orders."`
	WholeCapacity bool   `toml:"whole_capacity,omitempty" comment:"The participant is not limited to a firm's share of open orders, stops and ids. It can then leave no room for other participants."`
	RESTProtection
}

// limit joins a written limit with the integer that the book keeps.
type limit struct {
	key     string
	written *any
	units   *int64
	unit
}

// unit says how a limit is written, and its range in the book's integers.
type unit struct {
	places      int
	least, most int64
	suffix      string
	example     string
}

const largestLimit = 1e18 - 1

var (
	inNumbers = unit{0, 1, largestLimit, "", "1000"}
	inMoney   = unit{book.MoneyDecimals, 1, largestLimit, "", "1000000"}
	inPerCent = unit{2, 1, 100_00, "%", "'2.5%'"}
	inSeconds = unit{0, 1, secondsOfDay, "", "30"}
)

func (r *InstrumentRules) limits(l *book.InstrumentLimits, d book.Decimals) []limit {
	return []limit{
		{"max_qty", &r.MaxQty, &l.MaxQty, unit{d.Quantity(), 1, largestLimit, "", "1000"}},
		{"max_value", &r.MaxValue, &l.MaxValue, inMoney},
		{"collar", &r.Collar, &l.Collar, inPerCent},
		{"collar_ticks", &r.CollarTicks, &l.CollarTicks, unit{0, 1, book.MaxFeedPrice, "", "5"}},
		{"dynamic_corridor", &r.DynamicCorridor, &l.DynamicCorridor, inPerCent},
		{"static_corridor", &r.StaticCorridor, &l.StaticCorridor, inPerCent},
		{"wide_corridor", &r.WideCorridor, &l.WideCorridor, inPerCent},
		{"call_seconds", &r.CallSeconds, &l.CallSeconds, inSeconds},
		{"extension_seconds", &r.ExtensionSeconds, &l.ExtensionSeconds, inSeconds},
		{"random_end_seconds", &r.RandomEndSeconds, &l.RandomEndSeconds, unit{0, 0, secondsOfDay, "", "30"}},
	}
}

func (p *ParticipantLimits) limits(l *book.ParticipantLimits) []limit {
	return []limit{
		{"max_open_orders", &p.MaxOpenOrders, &l.MaxOpenOrders, inNumbers},
		{"max_open_value", &p.MaxOpenValue, &l.MaxOpenValue, inMoney},
		{"max_day_value", &p.MaxDayValue, &l.MaxDayValue, inMoney},
		{"max_position", &p.MaxPosition, &l.MaxPosition, inNumbers},
		{"max_orders_per_second", &p.MaxOrdersPerSecond, &l.MaxOrdersPerSecond, inNumbers},
	}
}

// Book returns the limits of an instrument with these decimals as the book keeps them.
func (r InstrumentRules) Book(d book.Decimals) (l book.InstrumentLimits, err error) {
	_, wrongFees := r.Fees()
	err = cmp.Or(readLimits(r.limits(&l, d)), wrongFees)
	return l, err
}

// InstrumentRulesOf is the inverse of InstrumentRules.Book.
func InstrumentRulesOf(calendar string, l book.InstrumentLimits, d book.Decimals) InstrumentRules {
	r := InstrumentRules{Calendar: calendar}
	writeLimits(r.limits(&l, d))
	return r
}

// Book returns the limits as the book keeps them.
func (p ParticipantLimits) Book() (l book.ParticipantLimits, err error) {
	_, wrongTerms := p.Terms()
	_, wrongProtection := p.Protection()
	err = cmp.Or(readLimits(p.limits(&l)), wrongTerms, wrongProtection)
	return l, err
}

// ParticipantLimitsOf is the inverse of ParticipantLimits.Book.
func ParticipantLimitsOf(l book.ParticipantLimits) (p ParticipantLimits) {
	writeLimits(p.limits(&l))
	return p
}

func readLimits(all []limit) error {
	for _, l := range all {
		if *l.written == nil || *l.written == "" {
			continue
		}
		text := fmt.Sprint(*l.written)
		if f, is := (*l.written).(float64); is {
			text = strconv.FormatFloat(f, 'f', -1, 64)
		}
		digits, hasSuffix := strings.CutSuffix(text, l.suffix)
		units, status := fixedpoint.Parse([]byte(strings.ReplaceAll(strings.TrimSpace(digits), "_", "")), l.places)
		switch {
		case !hasSuffix || status == fixedpoint.Malformed:
			return faultIn(l.key, text, "write it like %s", l.example)
		case status == fixedpoint.Inexact && l.places == 0:
			return faultIn(l.key, text, "write a whole number")
		case status == fixedpoint.Inexact:
			return faultIn(l.key, text, "write at most %d decimals", l.places)
		case status == fixedpoint.TooLarge || units < l.least || units > l.most:
			return faultIn(l.key, text, "use %s to %s, or leave it empty", l.format(l.least), l.format(l.most))
		}
		*l.units = units
	}
	return nil
}

func (u unit) format(units int64) string { return fixedpoint.Format(units, u.places, 0) + u.suffix }

func writeLimits(all []limit) {
	for _, l := range all {
		if *l.units == 0 {
			continue
		}
		*l.written = l.format(*l.units)
		if whole, err := strconv.ParseInt(l.format(*l.units), 10, 64); err == nil {
			*l.written = whole
		}
	}
}

func (k *checker) participantLimits() {
	for _, name := range slices.Sorted(maps.Keys(k.ParticipantLimits)) {
		if table := "participant_limits." + name; !slices.Contains(k.Participants, name) {
			k.wrong(table, "participant_limits: %q is not among the participants%s", name, k.instead())
		} else if _, err := k.ParticipantLimits[name].Book(); err != nil {
			k.wrongKey(table, table, err)
		}
	}
}

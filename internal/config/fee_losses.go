package config

import (
	"cmp"
	"fmt"
	"slices"

	"exchange/book"
)

// If the two rates of a trade add up to less than 0, the payee loses money by the trade. One firm,
// or two friends, can then trade back and forth without risk until the payee has nothing left. The
// two rates are a maker's and a taker's, or in an auction those of two takers. Each is the
// instrument's rate or a participant's own. Rounding is in the payee's favour, so it opens no gap.

// ownRate is a rate with the participant that has it; empty: it is the instrument's.
type ownRate struct {
	rate        int32
	participant string
}

func (r ownRate) text(role string) string {
	text := "the " + role + " fee " + writeRate(r.rate, true)
	if r.participant != "" {
		text += " of " + r.participant
	}
	return text
}

// OwnRates has the participants' own maker and taker rates, the lowest first.
type OwnRates struct{ makers, takers []ownRate }

// OwnRatesOf collects the rates of participants.
func OwnRatesOf(all []book.ParticipantTerms) (o OwnRates) {
	for _, p := range all {
		if p.OwnMaker {
			o.makers = append(o.makers, ownRate{p.Maker, p.Name})
		}
		if p.OwnTaker {
			o.takers = append(o.takers, ownRate{p.Taker, p.Name})
		}
	}
	lowestFirst := func(a, b ownRate) int {
		return cmp.Or(cmp.Compare(a.rate, b.rate), cmp.Compare(a.participant, b.participant))
	}
	slices.SortFunc(o.makers, lowestFirst)
	slices.SortFunc(o.takers, lowestFirst)
	return o
}

// lowest returns the lowest rate in an instrument. The payee's own rates do not count, because the
// payee pays them to itself.
func lowest(own []ownRate, ofInstrument int32, payee string) ownRate {
	at := slices.IndexFunc(own, func(r ownRate) bool { return r.participant != payee })
	if at < 0 || own[at].rate >= ofInstrument {
		return ownRate{rate: ofInstrument}
	}
	return own[at]
}

// Loss says how firms can earn by trading with each other in an instrument; empty: they cannot.
func (o OwnRates) Loss(in book.InstrumentFees) string {
	return loss(in, lowest(o.makers, in.Maker, in.FeesTo), lowest(o.takers, in.Taker, in.FeesTo))
}

// LossBy is Loss for those of a participant's rates that differ from its old ones.
func (o OwnRates) LossBy(in book.InstrumentFees, old book.AccountTerms, p book.ParticipantTerms) string {
	maker, taker := ownRate{rate: in.Maker}, ownRate{rate: in.Taker}
	if p.OwnMaker {
		maker = ownRate{p.Maker, p.Name}
	}
	if p.OwnTaker {
		taker = ownRate{p.Taker, p.Name}
	}
	newMaker := p.OwnMaker != old.OwnMaker || p.Maker != old.Maker
	newTaker := p.OwnTaker != old.OwnTaker || p.Taker != old.Taker
	anyMaker, anyTaker := lowest(o.makers, in.Maker, in.FeesTo), lowest(o.takers, in.Taker, in.FeesTo)
	switch {
	case p.Name == in.FeesTo:
		return ""
	case newMaker && maker.rate+anyTaker.rate < 0:
		return loss(in, maker, anyTaker)
	case newTaker && taker.rate+min(anyMaker.rate, anyTaker.rate) < 0:
		return cmp.Or(loss(in, anyMaker, taker), loss(in, anyMaker, anyTaker))
	}
	return ""
}

// loss describes the loss by a maker with a taker, or else by two such takers in an auction.
func loss(in book.InstrumentFees, maker, taker ownRate) string {
	var rates string
	switch {
	case in.FeesTo == "":
		return ""
	case maker.rate+taker.rate < 0:
		rates = maker.text("maker") + " and " + taker.text("taker")
	case taker.rate < 0:
		rates = taker.text("taker") + " on both sides of an auction"
	default:
		return ""
	}
	return fmt.Sprintf("in %s, %s pays more rebates than it gets fees with %s, so a firm can earn by trading "+
		"with itself or a friend", in.Name, in.FeesTo, rates)
}

// FeeLosses returns the Loss of each of the file's instruments that has one.
func (c *Config) FeeLosses() (all []string) {
	var participants []book.ParticipantTerms
	for name, limits := range c.ParticipantLimits {
		terms, _ := limits.Terms() // The check of the file reports an error.
		participants = append(participants, book.ParticipantTerms{Name: name, AccountTerms: terms})
	}
	own := OwnRatesOf(participants)
	for _, i := range c.Instruments {
		fees, _ := i.Fees()
		fees.Name = i.Symbol
		if why := own.Loss(fees); why != "" {
			all = append(all, why)
		}
	}
	return all
}

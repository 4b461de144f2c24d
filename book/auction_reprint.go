package book

import (
	"slices"

	"exchange/book/internal/refdata"
	"exchange/book/internal/state"
)

// On the feed, an auction's volume is published in one Cross Trade message, the auction's print.
// The single fills do not count as volume. So from cluster version 14 on, cancelling or correcting
// such a fill also publishes a Broken Trade for the print. A new print with a new match number then
// gives the remaining volume.

// mostPrints is the maximum number of the day's auctions whose Cross Trade the market remembers.
const mostPrints = 1 << 17

// crossPrint is an auction's Cross Trade message. Snapshots store this struct in its memory layout.
type crossPrint struct {
	// The match numbers of the auction's fills lie between these two values, excluding both.
	after, before uint64
	// The field match is the match number of the current Cross Trade. It changes whenever a
	// corrected Cross Trade is published.
	match         uint64
	price, volume int64
	instrument    uint16
	code          byte
	_             [5]byte
}

func (ve *venue) keepPrint(p crossPrint) {
	if len(ve.prints) == mostPrints {
		ve.prints = slices.Delete(ve.prints, 0, mostPrints/8)
	}
	ve.prints = append(ve.prints, p)
}

// reprint corrects an auction's volume on the feed after the trade with the given match number was
// cancelled. It publishes a Broken Trade for the auction's Cross Trade, and then a new Cross Trade
// whose volume is lower by the given lots. It does nothing if the trade does not belong to a
// remembered auction.
func (m *Market) reprint(instrument uint16, match uint64, lots int64) {
	at := slices.IndexFunc(m.venue.prints, func(p crossPrint) bool {
		return p.instrument == instrument && p.after < match && match < p.before
	})
	if at < 0 {
		return
	}
	p := &m.venue.prints[at]
	publish := func(feed byte) {
		e := m.event(Reprinted)
		e.Instrument, e.Code, e.Match = instrument, p.code, p.match
		e.setIndication(Indication{Price: p.price, Volume: p.volume})
		m.onFeed(e, feed)
	}
	publish(feedBrokenTrade)
	m.counters.match++
	p.match = m.counters.match
	p.volume -= lots
	if p.volume == 0 {
		p.price = 0 // an auction without a trade also has the price 0
	}
	publish(feedCross)
}

// codePrices writes or reads the snapshot section for the state that cluster version 14 adds about
// prices, auctions and outages.
func (m *Market) codePrices(c *state.Codec) {
	ve := &m.venue
	ve.trades.CodeChanges(c)
	m.anchors.code(c, m.Resting())
	for i := range state.Each[uint32](c, len(ve.prints), mostPrints, "auctions of the day") {
		p := state.Element(c, &ve.prints, i-1)
		state.Value(c, p)
		if !m.ref.Has(p.instrument) {
			c.Fail("an auction of instrument %d", p.instrument)
		}
	}
	for number := 1; number < len(ve.of); number++ {
		set, terms := &m.ref.Entries[number].Set, &ve.of[number].fixedTerms
		has := *set != refdata.SetPrice{} || *terms != fixedTerms{}
		c.Values(&has)
		if has {
			c.Values(&set.Given, &set.Match, &set.Trades)
			state.Value(c, terms)
		}
	}
	c.Values(&m.outage.heldUntil)
	for i := range state.Each[uint32](c, len(m.outage.leftAt), len(m.sessions.All), "ends of connections") {
		state.Value(c, state.Element(c, &m.outage.leftAt, i-1))
	}
}

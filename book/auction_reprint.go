package book

import (
	"slices"

	"exchange/book/internal/refdata"
	"exchange/book/internal/state"
)

// On the feed, only an auction's Cross Trade counts as volume, and its fills do not. So from
// IsolationBehaviour on, the cancel or correction of a fill also breaks the Cross Trade, and prints
// the volume that is left under a new match number.

// mostPrints is how many of the day's auctions are kept for that.
const mostPrints = 1 << 17

// crossPrint is an auction's Cross Trade. Snapshots have it as it lies in memory.
type crossPrint struct {
	// The auction's fills have match numbers between after and before.
	after, before uint64
	// match is that of the print that stands.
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

// reprint takes so many lots of a cancelled trade off its auction's print, if it is of an auction.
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
	p.match, p.volume = m.counters.match, p.volume-lots
	if p.volume == 0 {
		p.price = 0 // as in the print of an auction without a trade
	}
	publish(feedCross)
}

// codePrices is the section of what IsolationBehaviour adds to prices, auctions and outages.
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

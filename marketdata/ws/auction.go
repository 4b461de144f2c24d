package ws

import (
	"strings"

	"exchange/marketdata/depth"
)

// auctionNews is what a product has for the channel Auction.
type auctionNews struct {
	wanted bool
	frames []byte
	// changed tells that the command has changed the phase or the call, and cross is its Cross
	// Trade, or nil.
	changed bool
	cross   *depth.Change
}

// AuctionFrames gives the frames of the channel Auction, within a call of Market.TakeMixed. They
// follow those of the streams.
func (p *Product) AuctionFrames() []byte { return p.auction.frames }

// phaseChanged notes a new trading state of a product, or for nil a system event.
func (m *Market) phaseChanged(p *Product) {
	if p != nil {
		p.auction.changed = true
		return
	}
	for _, p := range m.all {
		if p.auction.wanted {
			p.auction.changed = true
			m.involve(p)
		}
	}
}

// phaseName is a product's phase as clients get it. Outside market hours all products are closed.
func (m *Market) phaseName(p *Product) string {
	phase, halted := p.book.Phase()
	switch {
	case m.builder.Day() != 'Q' || p.book.Removed():
		return "closed"
	case halted:
		return "halted"
	}
	return strings.ReplaceAll(phase.String(), " ", "_")
}

func (m *Market) inCall(p *Product) bool {
	phase, _ := p.book.Phase()
	return phase.IsCall() && m.builder.Day() == 'Q'
}

// AppendAuction appends the frame of the channel Auction: the product's phase, and in a call what
// would trade.
func (m *Market) AppendAuction(dst []byte, p *Product) []byte {
	o := m.openEvent(dst, "auction", p, m.time, p.sequence)
	o.time("timestamp", &m.clock, m.time) // Coinbase's key in this channel
	m.auctionFields(&o, p)
	return o.closeMessage()
}

func (m *Market) auctionFields(o *object, p *Product) {
	var in depth.Indication
	state := "none"
	if cross := p.auction.cross; cross != nil {
		state, in.Price, in.Paired = "complete", cross.Price, cross.Shares
	} else if m.inCall(p) {
		state = "collection"
		in, _ = p.book.Indication()
	}
	o.text("phase", m.phaseName(p))
	o.text("auction_state", state)
	if state == "none" {
		return
	}
	o.priceOrNull("open_price", in.Price, p.format)
	o.size("open_size", in.Paired, p.format)
	if state == "complete" {
		return
	}
	canOpen, surplus := "no", "none"
	if in.Paired > 0 {
		canOpen = "yes"
	}
	if in.Imbalance > 0 {
		surplus = sideName(in.Side)
	}
	o.text("can_open", canOpen)
	o.text("imbalance_side", surplus)
	o.size("imbalance_size", in.Imbalance, p.format)
	bid, _ := p.book.BestBid()
	ask, _ := p.book.BestAsk()
	o.priceOrNull("best_bid_price", bid.Price, p.format)
	o.size("best_bid_size", bid.Shares, p.format)
	o.priceOrNull("best_ask_price", ask.Price, p.format)
	o.size("best_ask_size", ask.Shares, p.format)
	if c, there := p.book.Corridor(); there {
		o.price("corridor_low", c.Low, p.format)
		o.price("corridor_high", c.High, p.format)
		o.number("extensions", uint64(c.Extensions))
	}
}

package ws

import (
	"strings"

	"exchange/marketdata/depth"
)

// auctionState is a product's state for the WebSocket channel "auction".
type auctionState struct {
	wanted bool
	frames []byte
	// The field changed is true if the current command may have changed the phase, the indicative
	// price or the price band, or has ended an auction. The field cross is the ITCH Cross Trade
	// with which the command has ended an auction, or nil.
	changed bool
	cross   *depth.Change
}

// AuctionFrames returns the product's new frames for the channel Auction. Call it only from the
// callback of Market.TakeMixed, and send these frames after those of the other channels.
func (p *Product) AuctionFrames() []byte { return p.auction.frames }

// phaseChanged records that a product's phase may have changed. p is nil for a System Event, which
// affects all products.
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

// phaseName returns a product's phase as clients see it. Outside market hours all products are
// closed.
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

// AppendAuction appends a frame of the channel Auction. It has the product's phase and, in a call
// phase, the indicative price and volume.
func (m *Market) AppendAuction(dst []byte, p *Product) []byte {
	o := m.openEvent(dst, "auction", p, m.time, p.sequence)
	o.time("timestamp", &m.clock, m.time) // Coinbase uses this key in this channel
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
	canOpen, imbalanceSide := "no", "none"
	if in.Paired > 0 {
		canOpen = "yes"
	}
	if in.Imbalance > 0 {
		imbalanceSide = sideName(in.Side)
	}
	o.text("can_open", canOpen)
	o.text("imbalance_side", imbalanceSide)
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

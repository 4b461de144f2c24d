package depth

import (
	"exchange/book"
	"exchange/marketdata/itch"
)

// Phase returns the instrument's trading phase, and whether it is halted. itch.Message.Phase
// explains which phase a halted instrument has.
func (b *Book) Phase() (phase book.TradingPhase, halted bool) { return b.action.Phase() }

// Indication is the indicative price with its volume and imbalance: what would trade if the call
// phase ended now. It includes hidden orders and market orders.
type Indication struct {
	// Price is the indicative price, or 0 if nothing would trade.
	Price uint32
	// Paired is the number of shares that would trade. Imbalance is the number of shares that would
	// stay unfilled at Price, on the side Side (B or S).
	Paired, Imbalance uint64
	Side              byte
}

// Indication returns the latest indicative price of the call phase in progress. It returns false if
// the feed has sent none.
func (b *Book) Indication() (Indication, bool) {
	m := &b.imbalance
	return Indication{Price: m.Near, Paired: m.Paired, Imbalance: m.Unpaired, Side: m.Side}, m.Type != 0
}

// Corridor is the price band that caused a volatility call phase, or the extension of a call phase.
// Low and High are inside the band. Extensions counts the extensions so far.
type Corridor struct{ Reference, Low, High, Extensions uint32 }

// Corridor returns the latest price band of the call phase in progress. It returns false if the
// feed has sent none since the last Trading Action or the end of the last auction.
func (b *Book) Corridor() (Corridor, bool) {
	m := &b.collar
	return Corridor{Reference: m.Reference, Low: m.Lower, High: m.Upper, Extensions: m.Extensions}, m.Type != 0
}

// setState applies a Trading Action. It forgets the price band. It forgets the indicative price
// only if the instrument closes or trades continuously. The indicative price must survive a halt,
// because the feed sends it again only when it changes.
func (b *Book) setState(m *itch.Message) {
	b.State, b.action, b.collar = m.Code, *m, itch.Message{}
	if phase, halted := m.Phase(); phase == book.PhaseClosed || !halted && !phase.IsCall() {
		b.imbalance = itch.Message{}
	}
}

// cross applies the Cross Trade that ends a call phase. If nothing traded, the message has 0
// shares, and no trade is recorded.
func (b *Book) cross(m *itch.Message, c *Change) {
	b.imbalance, b.collar = itch.Message{}, itch.Message{}
	c.Price, c.Shares, c.Unprinted = m.Price, m.Shares, m.Shares == 0
	if m.Shares > 0 {
		b.Trades.add(Trade{Match: m.Match, Price: m.Price, Shares: m.Shares, Timestamp: m.Timestamp, Auction: true})
	}
}

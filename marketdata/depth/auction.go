package depth

import (
	"exchange/book"
	"exchange/marketdata/itch"
)

// Phase gives the instrument's phase. See itch.Message.Phase for the phase under a halt.
func (b *Book) Phase() (phase book.TradingPhase, halted bool) { return b.action.Phase() }

// Indication is what would trade if a call ended now, hidden orders and market orders included.
type Indication struct {
	// Price is 0 if nothing would trade.
	Price uint32
	// Paired shares would trade, and Imbalance shares of Side (B or S) would be left at Price.
	Paired, Imbalance uint64
	Side              byte
}

// Indication gives the newest indication of the call that is under way; false: there is none.
func (b *Book) Indication() (Indication, bool) {
	m := &b.imbalance
	return Indication{Price: m.Near, Paired: m.Paired, Imbalance: m.Unpaired, Side: m.Side}, m.Type != 0
}

// Corridor has the prices, edges included, that began a volatility call or extended a call.
type Corridor struct{ Reference, Low, High, Extensions uint32 }

// Corridor gives the newest corridor of the call that is under way; false: there is none.
func (b *Book) Corridor() (Corridor, bool) {
	m := &b.collar
	return Corridor{Reference: m.Reference, Low: m.Lower, High: m.Upper, Extensions: m.Extensions}, m.Type != 0
}

// setState applies a Trading Action. An indication outlives a halt, since the feed repeats it only
// when it changes.
func (b *Book) setState(m *itch.Message) {
	b.State, b.action, b.collar = m.Code, *m, itch.Message{}
	if phase, halted := m.Phase(); phase == book.PhaseClosed || !halted && !phase.IsCall() {
		b.imbalance = itch.Message{}
	}
}

// cross applies the Cross Trade that ends a call. It has no shares if nothing traded.
func (b *Book) cross(m *itch.Message, c *Change) {
	b.imbalance, b.collar = itch.Message{}, itch.Message{}
	if c.Price, c.Shares, c.Unprinted = m.Price, m.Shares, m.Shares == 0; m.Shares > 0 {
		b.Trades.add(Trade{Match: m.Match, Price: m.Price, Shares: m.Shares, Timestamp: m.Timestamp, Auction: true})
	}
}

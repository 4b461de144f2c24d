package play

import (
	"container/list"
	"testing"

	"exchange/book"
	"exchange/internal/client"
	"exchange/internal/lab/orderflow"
)

// The player has no connection here, so no report comes, and a step that waits is never sent.
func TestWhenExecutionsWaitForReports(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*player)
		sent   int
	}{
		"alone":               {func(*player) {}, 4},
		"at a recorded pace":  {func(p *player) { p.Speed = 1 }, 2},
		"with another trader": {func(p *player) { p.result.WithOthers = 1 }, 2},
		"after a reject":      {func(p *player) { p.hadReject = true }, 2},
		"at a new bid":        {func(p *player) { p.reached[bookSide{side: book.Buy}] -= share.Tick }, 2},
		"at a new offer":      {func(p *player) { p.reached[bookSide{side: book.Sell}] += share.Tick }, 3},
	} {
		price, sent := 10*share.Tick, 0
		p := &player{Options: Options{Speed: Max}, instruments: []Instrument{share}, fail: func(error) {},
			session: client.NewOUCH(client.Options{}), offers: map[uint64]*offer{}, byNumber: map[uint32]*order{},
			missing: make([]list.List, 1), reached: map[bookSide]int64{{side: book.Buy}: price, {side: book.Sell}: price}}
		c.change(p)
		for _, s := range []step{
			{op: orderflow.Add, side: book.Buy, id: 1, kept: true},
			{op: orderflow.Add, side: book.Buy, id: 2, kept: true},
			{op: orderflow.IOC, side: book.Sell, id: 3, target: 1, queued: true},
			{op: orderflow.IOC, side: book.Sell, id: 4, target: 2},
		} {
			s.price, s.qty = price, share.Lot
			if !p.send(&s) {
				break
			}
			sent++
		}
		if sent != c.sent {
			t.Errorf("%s: %d steps were sent, and %d should be", name, sent, c.sent)
		}
	}
}

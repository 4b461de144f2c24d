package gateway

import (
	"exchange/book"
	"exchange/fix"
)

// tapeTrades is the number of trades that a tradeTape keeps for all instruments together. They take
// 14 MiB.
const tapeTrades = 1 << 18

// tradeTape is a ring buffer of the latest trades, which FIX market data subscriptions read. Trades
// are numbered from 1, and the trades of each instrument form a linked list. A subscription's
// cursor is the number of the last trade that it has read, or 0. Only the replica's loop uses the
// tape.
type tradeTape struct {
	ring  []tapeEntry
	count uint64
	// This slice is indexed by instrument number.
	instruments []instrumentTape
}

type tapeEntry struct {
	trade fix.MarketTrade
	// The field next is the number of the same instrument's next trade, or 0 if there is none yet.
	next       uint64
	instrument uint16
}

// instrumentTape locates one instrument's trades on the tape. Each field is a trade's number, or 0
// if there is no such trade.
type instrumentTape struct {
	// The field dropped is the instrument's latest overwritten trade, and oldest is its first trade
	// that is still stored.
	dropped, oldest uint64
	newest          uint64
}

func (t *tradeTape) at(number uint64) *tapeEntry { return &t.ring[number%uint64(len(t.ring))] }

func (t *tradeTape) of(instrument uint16) *instrumentTape {
	for len(t.instruments) <= int(instrument) {
		t.instruments = append(t.instruments, instrumentTape{})
	}
	return &t.instruments[instrument]
}

// add appends a trade or a trade cancel. If the tape is full, it overwrites the oldest entry.
func (t *tradeTape) add(instrument uint16, trade fix.MarketTrade) {
	t.count++
	entry := t.at(t.count)
	if t.count > uint64(len(t.ring)) {
		other := t.of(entry.instrument)
		other.dropped, other.oldest = t.count-uint64(len(t.ring)), entry.next
	}
	*entry = tapeEntry{instrument: instrument, trade: trade}
	own := t.of(instrument)
	if own.oldest == 0 {
		own.oldest = t.count
	} else {
		t.at(own.newest).next = t.count
	}
	own.newest = t.count
}

// read returns up to n of the instrument's trades from the cursor to a later cursor, and the next
// cursor. The result kept is false if a trade after the cursor has been overwritten.
func (t *tradeTape) read(instrument uint16, cursor, to uint64, n int) (trades []fix.MarketTrade, next uint64, kept bool) {
	own := t.of(instrument)
	if cursor < own.dropped {
		return nil, cursor, false
	}
	number := own.oldest
	if cursor > own.dropped {
		number = t.at(cursor).next
	}
	for ; number != 0 && number <= to && len(trades) < n; number = t.at(number).next {
		trades, cursor = append(trades, t.at(number).trade), number
	}
	return trades, cursor, true
}

// NoteTrades records the trades among an applied command's events for FIX market data, and which
// books may have changed. It does nothing until the first client asks for market data.
func (e *Entry) NoteTrades(events []book.Event) {
	if e.tape.ring == nil {
		return
	}
	e.directory.revisions.follow(events)
	for i := range events {
		ev := &events[i]
		if !fix.IsMarketTrade(ev) {
			continue
		}
		instrument, trade := ev.Instrument, fix.MarketTradeOf(ev)
		if m := e.on.Market(); trade.Cancelled && m.Current(instrument) != instrument {
			// The cancelled trade dates from before a change of the tick or lot size. Subscriptions
			// now use the instrument's new number, so the values are converted from the old ticks
			// and lots.
			old := m.Instrument(instrument)
			instrument, trade.Price, trade.Qty, trade.InUnits = m.Current(instrument), trade.Price*old.Tick, trade.Qty*old.Lot, true
			e.directory.revisions.raise(instrument)
		}
		e.tape.add(instrument, trade)
	}
}

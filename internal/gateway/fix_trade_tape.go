package gateway

import (
	"exchange/book"
	"exchange/fix"
)

// tapeTrades is how many trades the tape keeps, of all instruments together: 14 MiB.
const tapeTrades = 1 << 18

// tradeTape has the last trades, for FIX subscriptions, which read it with cursors. Trades are
// numbered from 1, and each instrument's are linked. A cursor is the number of the instrument's
// last trade that was read, or 0. The loop's own.
type tradeTape struct {
	ring        []tapeEntry
	count       uint64
	instruments []instrumentTape // by instrument number
}

type tapeEntry struct {
	trade      fix.MarketTrade
	next       uint64 // the instrument's next trade; 0: none yet
	instrument uint16
}

// instrumentTape has the numbers of an instrument's trades; 0: there is no such trade.
type instrumentTape struct {
	dropped, oldest uint64 // the last one that the ring has dropped, and the one after it
	newest          uint64
}

func (t *tradeTape) at(number uint64) *tapeEntry { return &t.ring[number%uint64(len(t.ring))] }

func (t *tradeTape) of(instrument uint16) *instrumentTape {
	for len(t.instruments) <= int(instrument) {
		t.instruments = append(t.instruments, instrumentTape{})
	}
	return &t.instruments[instrument]
}

// add takes a trade, or its cancel.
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

// read is fix.TradeView.Trades.
func (t *tradeTape) read(instrument uint16, cursor uint64, n int) (trades []fix.MarketTrade, next uint64, kept bool) {
	own := t.of(instrument)
	if cursor < own.dropped {
		return nil, cursor, false
	}
	number := own.oldest
	if cursor > own.dropped {
		number = t.at(cursor).next
	}
	for ; number != 0 && len(trades) < n; number = t.at(number).next {
		trades, cursor = append(trades, t.at(number).trade), number
	}
	return trades, cursor, true
}

// NoteTrades takes the events of each command that the market has applied. It does nothing before
// the first FIX subscription to trades.
func (e *Entry) NoteTrades(events []book.Event) {
	if e.tape.ring == nil {
		return
	}
	for i := range events {
		ev := &events[i]
		if !fix.IsMarketTrade(ev) {
			continue
		}
		instrument, trade := ev.Instrument, fix.MarketTradeOf(ev)
		if m := e.on.Market(); trade.Cancelled && m.Current(instrument) != instrument {
			old := m.Instrument(instrument) // subscriptions have moved to the new tick and lot
			instrument, trade.Price, trade.Qty, trade.InUnits = m.Current(instrument), trade.Price*old.Tick, trade.Qty*old.Lot, true
		}
		e.tape.add(instrument, trade)
	}
}

package gateway

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"exchange/book"
	"exchange/fix"
)

// Readers of three instruments, one of them quiet, read at any pace. Each gets the instrument's
// trades in order, and is told of a loss exactly when the ring has dropped its next one.
func TestTheTapeGivesEveryTradeOrSaysSo(t *testing.T) {
	const size = 16
	random, tape := rand.New(rand.NewPCG(1, 1)), tradeTape{ring: make([]tapeEntry, size)}
	var unread [3][]uint64
	var cursors [3]uint64
	losses := 0
	for match := uint64(1); match < 20_000; match++ {
		instrument := uint16(min(random.IntN(30), 1+random.IntN(2)))
		tape.add(instrument, fix.MarketTrade{Match: match})
		unread[instrument] = append(unread[instrument], match)
		if random.IntN(3) == 0 {
			continue
		}
		i, n := uint16(random.IntN(3)), 1+random.IntN(5)
		trades, next, kept := tape.read(i, cursors[i], match, n)
		if want := len(unread[i]) == 0 || unread[i][0]+size > match; kept != want {
			t.Fatalf("after trade %d: kept is %v with %v unread", match, kept, unread[i])
		} else if !kept {
			losses, unread[i], cursors[i] = losses+1, nil, tape.of(i).newest
			continue
		}
		if len(trades) != min(n, len(unread[i])) {
			t.Fatalf("after trade %d: %v of %v", match, trades, unread[i])
		}
		for _, trade := range trades {
			if trade.Match != unread[i][0] {
				t.Fatalf("trade %d comes in place of %d", trade.Match, unread[i][0])
			}
			unread[i] = unread[i][1:]
		}
		cursors[i] = next
	}
	if losses == 0 {
		t.Error("no reader fell behind")
	}
}

// One order makes more equal trades than a message has room for. Then more trades come at once than
// the tape keeps, and the subscription is ended.
func TestFIXSubscribersGetEveryTradeOrAReject(t *testing.T) {
	const trades = 250
	v := openVenue(t, nil, func(*Config) {})
	watcher, trader := v.call("CLIENT1", nil), v.call("CLIENT2", nil)
	for _, c := range []*fixCaller{watcher, trader} {
		c.send("A", fixLogon)
		c.expect("35=A")
	}
	watcher.send("V", "262=tape|263=1|264=1|265=1|267=1|269=2|146=1|55=ABC|")
	watcher.expect("35=W", "268=0")
	var orders bytes.Buffer
	for i := range trades {
		orders.Write(trader.message("D", fmt.Sprintf("11=s%d|55=ABC|54=2|40=2|44=10.00|38=7|60=<now>|", i)))
	}
	orders.Write(trader.message("D", fmt.Sprintf("11=b|55=ABC|54=1|40=2|44=10.00|38=%d|60=<now>|", 7*trades)))
	_, _ = trader.conn.Write(orders.Bytes())
	for first := 1; first <= trades; first += 100 {
		parts := []string{"35=X", fmt.Sprint("268=", min(100, trades+1-first))}
		for match := first; match < first+100 && match <= trades; match++ {
			parts = append(parts, fmt.Sprintf("279=0|269=2|278=%d|55=ABC|270=10.00|271=7", match))
		}
		watcher.expect(parts...)
	}
	v.do(func() {
		for range tapeTrades + 1 {
			v.e.NoteTrades([]book.Event{{Kind: book.Filled, FeedSeq: 1, Instrument: 1}})
		}
	})
	watcher.expect("35=Y", "262=tape", "281=2",
		"58=the subscription has ended: trades were lost because it was read too slowly; subscribe again")
	watcher.send("V", "262=tape|263=1|264=1|265=1|267=1|269=2|146=1|55=ABC|")
	watcher.expect("35=W", "268=1", "271=7")
}

// The trade's price and quantity are off the new tick and lot, and all messages have the true ones.
func TestATradeIsCancelledAfterANewTick(t *testing.T) {
	v := openVenue(t, nil, func(*Config) {})
	change := book.InstrumentChange{Op: book.OpChange, InstrumentSpec: book.InstrumentSpec{Name: "ABC", Tick: 100, Lot: 1}}
	v.record(change)
	watcher, trader := v.call("CLIENT1", nil), v.call("CLIENT2", nil)
	for _, c := range []*fixCaller{watcher, trader} {
		c.send("A", fixLogon)
		c.expect("35=A")
	}
	trader.send("D", "11=s|55=ABC|54=2|40=2|44=10.01|38=7|60=<now>|")
	trader.send("D", "11=b|55=ABC|54=1|40=2|44=10.01|38=7|60=<now>|")
	for _, execType := range []string{"150=0", "150=0", "150=F", "150=F"} {
		trader.expect(execType)
	}
	change.Tick, change.Lot = 500, 10
	v.record(change)
	watcher.send("V", "262=tape|263=1|264=1|265=1|267=1|269=2|146=1|55=ABC|")
	watcher.expect("35=W", "268=1", "270=10.01|271=7")
	v.record(book.TradeCancel{Match: 1})
	for _, id := range []string{"11=s", "11=b"} {
		trader.expect(id, "150=H", "31=10.01", "32=7", "14=0", "38=0", "151=0")
	}
	watcher.expect("35=X", "279=2|285=0|269=2|278=1|55=ABC|270=10.01|271=7")
}

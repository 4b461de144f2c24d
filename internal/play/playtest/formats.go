package playtest

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"time"

	"exchange/marketdata/itch"
)

// Formats has the names that Write takes.
var Formats = []string{"LOBSTER", "ITCH", "CSV", "Databento", "Databento with decimals", "Tardis"}

// Symbol is the market's symbol in the files that have one.
const Symbol = "ABC"

// Files is a market in one format, with what a true replay of it gives.
type Files struct {
	// Contents has one file, or Tardis' levels and trades.
	Contents [][]byte
	// Trades has the resting side, price and quantity of each trade that the files describe.
	// Unplayable counts the further executions, for which the format has no price.
	Trades     []Order
	Unplayable int
	// Book has the orders that must be open at the end, by priority. Doubtful has the orders of
	// which the files lack a line. A replay may still have them, with at most that quantity.
	Book, Doubtful []Order
	// Put has, by side and price, the sum of all quantities that the files add to a level.
	Put map[Order]int64
}

// Write records the market. With levels above 0, the files have only what happens at so many of
// each side's best prices, as LOBSTER's files do.
func (m *Market) Write(format string, levels int) Files {
	if format == "Tardis" {
		return m.tardis(levels)
	}
	f := Files{Put: map[Order]int64{}}
	var seen []event
	known, doubtful := map[uint64]Order{}, map[uint64]bool{}
	for _, e := range m.events {
		_, isKnown := known[e.ID]
		if levels > 0 && e.depth >= levels {
			if isKnown && !doubtful[e.ID] {
				f.Doubtful = append(f.Doubtful, known[e.ID])
			}
			doubtful[e.ID] = true
			continue
		}
		if _, has := known[e.replaces]; !has || seen[len(seen)-1].ID != e.replaces {
			e.replaces = 0
		}
		seen = append(seen, e)
		switch {
		case e.kind == added:
			known[e.ID] = e.Order
			f.Put[e.level()] += e.Qty
		case e.kind == executed && format == "ITCH" && !isKnown:
			f.Unplayable++
		case e.kind == executed:
			f.Trades = append(f.Trades, Order{Buy: e.Buy, Price: e.Price, Qty: e.Qty})
		}
	}
	f.Book = slices.DeleteFunc(slices.Clone(m.Book), func(o Order) bool { return doubtful[o.ID] })
	switch format {
	case "LOBSTER":
		f.Contents = [][]byte{lobster(seen)}
	case "ITCH":
		f.Contents = [][]byte{itchFile(seen)}
	case "CSV":
		f.Contents = [][]byte{csv(seen)}
	default:
		f.Contents = [][]byte{databento(seen, known, format != "Databento")}
	}
	return f
}

func (o Order) level() Order { return Order{Buy: o.Buy, Price: o.Price} }

var midnight = time.Date(2024, 5, 8, 0, 0, 0, 0, time.UTC)

func (e *event) time() time.Duration {
	return 34200*time.Second + time.Duration(e.moment)*10*time.Millisecond
}

func pick[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

func dollars(cents int64) string { return fmt.Sprintf("%d.%02d", cents/100, cents%100) }

// isReplaced reports whether an event is the first half of a replacement.
func isReplaced(events []event, i int) bool { return i+1 < len(events) && events[i+1].replaces != 0 }

func lobster(events []event) (b []byte) {
	for _, e := range events {
		b = fmt.Appendf(b, "%.9f,%d,%d,%d,%d,%d\n", e.time().Seconds(), e.kind+1, e.ID, e.Qty, e.Price*100,
			pick(e.Buy, 1, -1))
	}
	return b
}

func csv(events []event) []byte {
	b := []byte("time,action,id,side,quantity,price,trader\n")
	for _, e := range events {
		if e.kind != hidden {
			b = fmt.Appendf(b, "%.3f,%s,%d,%s,%d,%s,someone\n", e.time().Seconds(),
				[]string{"add", "reduce", "cancel", "execute"}[e.kind], e.ID, pick(e.Buy, "B", "S"),
				pick(e.kind == deleted, 1000, e.Qty), dollars(e.Price))
		}
	}
	return b
}

func itchFile(events []event) (b []byte) {
	write := func(m itch.Message) {
		b = itch.Append(binary.BigEndian.AppendUint16(b, uint16(itch.Len(m.Type))), &m)
	}
	write(itch.Message{Type: itch.TradingAction, Locate: 7, Stock: itch.MakeSymbol(Symbol), Code: 'T'})
	types := []byte{itch.AddOrder, itch.OrderCancel, itch.OrderDelete, itch.OrderExecuted, itch.Trade}
	for i, e := range events {
		m := itch.Message{Type: types[e.kind], Locate: 7, Timestamp: uint64(e.time()), Stock: itch.MakeSymbol(Symbol),
			Ref: e.ID, Side: pick[byte](e.Buy, 'B', 'S'), Shares: uint64(e.Qty), Price: uint32(e.Price * 100)}
		if e.replaces != 0 {
			m.Type, m.Ref, m.NewRef = itch.OrderReplace, e.replaces, e.ID
		}
		if !isReplaced(events, i) {
			write(m)
		}
	}
	return b
}

// databento writes the fills of an incoming order first, and then the changes of the book. It mixes
// in the lines of another instrument.
func databento(events []event, known map[uint64]Order, decimals bool) []byte {
	b := []byte("ts_recv,ts_event,rtype,publisher_id,instrument_id,action,side,price,size,channel_id,order_id," +
		"flags,ts_in_delta,sequence,symbol\n")
	var changes []byte
	line := func(to []byte, e *event, symbol, action, side string, size int64, id uint64) []byte {
		at := midnight.Add(e.time())
		stamp := pick(decimals, at.Format("2006-01-02T15:04:05.000000000Z"), strconv.FormatInt(at.UnixNano(), 10))
		price := pick(decimals, dollars(e.Price)+"0000000", strconv.FormatInt(e.Price*1e7, 10))
		if action == "R" {
			price = pick(decimals, "", "9223372036854775807")
		}
		return fmt.Appendf(to, "%s,%s,160,2,%d,%s,%s,%s,%d,0,%d,130,0,0,%s\n", stamp, stamp, symbol[0], action,
			side, price,
			size, id, symbol)
	}
	b = line(b, &events[0], Symbol, "R", "N", 0, 0)
	ids := map[uint64]uint64{} // a modified order keeps its first id
	for i, e := range events {
		if e.kind != executed || i > 0 && e.moment != events[i-1].moment {
			b, changes = append(b, changes...), nil
		}
		ids[e.ID] = cmp.Or(ids[e.ID], ids[e.replaces], e.ID)
		_, isKnown := known[e.ID]
		id, side := ids[e.ID], pick(e.Buy, "B", "A")
		switch {
		case isReplaced(events, i):
		case e.kind == added:
			b = line(b, &e, Symbol, pick(e.replaces != 0, "M", "A"), side, e.Qty, id)
		case e.kind == hidden:
			b = line(b, &e, Symbol, "T", "N", e.Qty, 0)
			b = line(b, &e, "OTHER", "A", side, e.Qty, uint64(i))
		case e.kind == executed:
			b = line(b, &e, Symbol, "T", pick(e.Buy, "A", "B"), e.Qty, 0)
			b = line(b, &e, Symbol, "F", side, e.Qty, id)
			if e.left > 0 && isKnown && !decimals {
				changes = line(changes, &e, Symbol, "M", side, e.left, id)
			} else {
				changes = line(changes, &e, Symbol, "C", side, e.Qty, id)
			}
		default:
			b = line(b, &e, Symbol, "C", side, e.Qty, id)
		}
	}
	return append(b, changes...)
}

// tardis writes the levels after every few moments, as exchanges publish them. Now and then the
// connection is lost, and a new snapshot follows. Some trades have a later time than their change.
func (m *Market) tardis(most int) Files {
	levels := []byte("exchange,symbol,timestamp,local_timestamp,is_snapshot,side,price,amount\n")
	trades := []byte("exchange,symbol,timestamp,local_timestamp,id,side,price,amount\n")
	f := Files{Book: Levels(m.Book, most), Put: map[Order]int64{}}
	var before []Order
	for i, e := range m.events {
		at := midnight.Add(e.time()).UnixMicro()
		if e.kind == executed {
			late := at + pick[int64](e.moment%5 == 0, 3000, 0)
			trades = fmt.Appendf(trades, "venue,%s,%d,%d,t%d,%s,%s,%d\n", Symbol, late, late+700, i,
				pick(e.Buy, "sell", "buy"), dollars(e.Price), e.Qty)
			f.Trades = append(f.Trades, Order{Buy: e.Buy, Price: e.Price, Qty: e.Qty})
		}
		if i+1 < len(m.events) && (m.events[i+1].moment == e.moment || e.moment%3 == 1 || e.moment%300 > 280) {
			continue
		}
		now, snapshot := Levels(e.book, most), e.moment%300 == 0
		write := func(o Order, qty int64) {
			amount := strconv.FormatFloat(float64(qty), pick[byte](i%7 == 0, 'e', 'f'), -1, 64)
			levels = fmt.Appendf(levels, "venue,%s,%d,%d,%t,%s,%s,%s\n", Symbol, at, at+500, snapshot,
				pick(o.Buy, "bid", "ask"), dollars(o.Price), amount)
		}
		for _, o := range now {
			growth := o.Qty
			if at := slices.IndexFunc(before, func(b Order) bool { return b.rank() == o.rank() }); at >= 0 {
				growth -= before[at].Qty
			}
			f.Put[o.level()] += max(growth, 0)
			if snapshot || !slices.Contains(before, o) {
				write(o, o.Qty)
			}
		}
		for _, o := range before {
			if !snapshot && !slices.ContainsFunc(now, func(n Order) bool { return n.rank() == o.rank() }) {
				write(o, 0)
			}
		}
		before = now
	}
	f.Contents = [][]byte{levels, trades}
	return f
}

// CheckBook compares the book that a replay has left with the original's. It ignores the ids.
func (f *Files) CheckBook(played []Order) error {
	rest := f.Book
	for _, o := range played {
		if len(rest) > 0 && rest[0].rank() == o.rank() && rest[0].Qty == o.Qty {
			rest = rest[1:]
			continue
		}
		if !slices.ContainsFunc(f.Doubtful, func(d Order) bool { return d.rank() == o.rank() && d.Qty >= o.Qty }) {
			return fmt.Errorf("the book has %+v, which the original lacks", o)
		}
	}
	if len(rest) > 0 {
		return fmt.Errorf("the book lacks %+v, or has it at another place in the queue", rest[0])
	}
	return nil
}

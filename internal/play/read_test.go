package play

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/lab/orderflow"
	"exchange/marketdata/itch"
)

var share = Instrument{Symbol: "ABC", FeedSymbol: "ABC", Tick: 100, Lot: 1}

func (s step) String() string {
	side := [...]string{"buy", "sell"}[s.side]
	return map[orderflow.Op]string{
		orderflow.Add:    fmt.Sprintf("add %d %s %d@%d", s.id, side, s.qty, s.price),
		orderflow.IOC:    fmt.Sprintf("ioc %s %d@%d", side, s.qty, s.price),
		orderflow.Market: fmt.Sprintf("market %s %d", side, s.qty),
		orderflow.Reduce: fmt.Sprintf("reduce %d by %d", s.id, s.qty),
		orderflow.Cancel: fmt.Sprint("cancel ", s.id), opSweep: fmt.Sprint("sweep ", s.id),
		opUnknown: "unknown", opHidden: "hidden", opStale: fmt.Sprint("stale ", s.id),
		opLevel: fmt.Sprintf("level %d to %d", s.id, s.qty),
	}[s.op]
}

// read returns a file's steps, and then its error.
func read(f File, content string) string {
	var lines []string
	f.Path, f.Input = "-", strings.NewReader(content)
	if f.Instruments == nil {
		f.Instruments = []Instrument{share}
	}
	flow, err := Open(f)
	if err == nil {
		err = flow.read(func(s step) error {
			if s.op != opRecorded {
				lines = append(lines, s.String())
			}
			return nil
		})
	}
	if err != nil {
		lines = append(lines, err.Error())
	}
	return strings.Join(lines, "; ")
}

const lobster = `34200.1,1,11,100,1000000,1
34200.2,1,12,50,1001000,-1
34200.3,3,7,10,990000,1
34200.4,4,11,30,1000000,1
34260.0,5,0,5,1000500,1
34260.1,2,12,20,1001000,-1
34260.2,7,0,0,-1,-1
34260.3,1,13,5,990000,1
34260.4,3,11,70,1000000,1
34260.5,7,0,0,1,-1
`

func feed(messages ...itch.Message) string {
	var b []byte
	for _, m := range messages {
		b = itch.Append(binary.BigEndian.AppendUint16(b, uint16(itch.Len(m.Type))), &m)
	}
	return string(b)
}

func packed(content string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	w.Write([]byte(content))
	w.Close()
	return b.String()
}

func TestFilesBecomeSteps(t *testing.T) {
	add := func(locate uint16, symbol string, ref uint64, side byte, price uint32) itch.Message {
		return itch.Message{Type: itch.AddOrder, Locate: locate, Stock: itch.MakeSymbol(symbol), Ref: ref, Side: side,
			Shares: 10, Price: price}
	}
	state := func(code byte) itch.Message {
		return itch.Message{Type: itch.TradingAction, Locate: 2, Stock: itch.MakeSymbol("MSFT"), Code: code}
	}
	day := feed(itch.Message{Type: itch.SystemEvent, Code: 'O'}, add(1, "AAPL", 1, 'B', 500), add(2, "MSFT", 2,
		'S', 700),
		itch.Message{Type: itch.OrderDelete, Locate: 1, Ref: 1},
		itch.Message{Type: itch.OrderReplace, Locate: 2, Ref: 2, NewRef: 3, Shares: 8, Price: 600},
		itch.Message{Type: itch.OrderExecuted, Locate: 2, Ref: 3, Shares: 8}) + "\x00\x03V\x00\x00"
	auction := feed(add(2, "MSFT", 1, 'S', 700), state('Q'), add(2, "MSFT", 2, 'B', 800), add(2, "MSFT", 3, 'B', 600),
		itch.Message{Type: itch.ExecutedWithPrice, Locate: 2, Ref: 1, Shares: 10, Printable: 'N'},
		itch.Message{Type: itch.ExecutedWithPrice, Locate: 2, Ref: 2, Shares: 10, Printable: 'N'}, state('T'))
	msft := File{Recorded: []string{"MSFT"}}
	coin := File{Instruments: []Instrument{{Decimals: book.MakeDecimals(2, 5), Tick: 1, Lot: 1}}}
	const header, ofDay = "time,action,id,side,quantity,price\n",
		"add 1 sell 10@700; cancel 1; add 2 sell 8@600; ioc buy 8@600; sweep 2"
	const semicolons, symbols = "action;side;quantity;price\n", "symbol,action,side,quantity\nABC,market,buy,1\n"
	for name, c := range map[string]struct {
		File
		content, want string
	}{
		"LOBSTER": {File{}, lobster,
			"add 1 buy 100@1000000; add 2 sell 50@1001000; unknown; ioc sell 30@1000000; hidden; " +
				"reduce 2 by 20; cancel 1; add 4 buy 5@990000"},
		"LOBSTER from a time": {File{From: 34260 * time.Second}, lobster,
			"add 1 buy 70@1000000; add 2 sell 50@1001000; hidden; reduce 2 by 20; cancel 1; add 4 buy 5@990000"},
		"other decimals":  {coin, lobster[:27], "add 1 buy 10000000@10000"},
		"ITCH":            {msft, day, ofDay},
		"ITCH with gzip":  {msft, packed(day), ofDay},
		"ITCH with calls": {msft, auction, "add 1 sell 10@700; cancel 1; add 3 buy 10@600"},
		"CSV": {File{}, header + "09:30,add,a,buy,10,1.5\n,execute,a,,4\n34201,reduce,a,,1\n,ioc,,sell,1,1\n" +
			",market,,buy,2\n,cancel,a\n,cancel,a\n",
			"add 1 buy 10@15000; ioc sell 4@15000; reduce 1 by 1; ioc sell 1@10000; market buy 2; cancel 1; unknown"},
		"CSV of a spreadsheet": {File{},
			"\xEF\xBB\xBFSymbol;Action;Side;Price;Quantity;ID\r\nDEF;add;buy;1;1;1\r\nABC;Add;Sell;2,5;3;1\r\n",
			"add 1 sell 3@25000"},
		"CSV with comments": {File{}, "# first; try\n\n" + header + "#1,add,a,buy,1,1\n1,add,b,buy,2,1\n,cancel,b,,2\n",
			"add 1 buy 2@10000; cancel 1"},
		"CSV with more columns and short sides": {File{},
			"trader,action,id,side,quantity,price,note\n#7,add,a,B,5,1,x\n" +
				"ann,add,b,s,5,2,\n", "add 1 buy 5@10000; add 2 sell 5@20000"},
		"CSV from a time": {File{From: time.Hour}, header + "1,add,a,sell,5,1\n2,market,,buy,2\n3600,market,,buy,1\n",
			"add 1 sell 3@10000; market buy 1"},
		"CSV with ids like #1": {File{}, "id,action,side,quantity,price,\n#1,add,buy,5,1,\n", "add 1 buy 5@10000"},
		"CSV with three decimals": {File{}, semicolons + "ioc;buy;1;1,5\nioc;buy;1;1,125\n",
			"ioc buy 1@15000; ioc buy 1@11250"},
	} {
		if got := read(c.File, c.content); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
	for says, got := range map[string]string{
		"it is empty":           read(File{}, ""),
		"its format is unknown": read(File{}, "dear reader\n"),
		"ends at 09:31:00, before the start at 10": read(File{From: 10 * time.Hour}, lobster),
		"line 11: 2 fields":                        read(File{}, lobster+"1,2\n"),
		"header is in line 2, but":                 read(File{}, "Orders of March\n"+header+"1,add,a,buy,1,1\n"),
		"header is in line 3, but": read(File{},
			"2027-03-01,,,,,\r\n,,,,,\r\n"+header+"1,add,a,buy,1,1\n"),
		"header is in line 4, but": read(File{}, "Transactions;;;\n# action;x\n\n"+semicolons),
		"has one instrument":       read(msft, lobster),
		"no orders in ABC; name the recorded symbol, such as AAPL, MSFT": read(File{}, day),
		"cut off in message 7":        read(msft, day[:len(day)-1]),
		"cut off in message":          read(msft, packed(day)[:len(packed(day))-12]),
		"it is cut off; download":     read(msft, packed(day)[:12]),
		`column "id" twice`:           read(File{}, "action,id,ID\n"),
		"line 2: add needs the colu":  read(File{}, header+"1,add,a,buy,1\n"),
		`line 2: price "1.00001"`:     read(File{}, header+"1,add,a,buy,1,1.00001\n"),
		"line 3: time 1 is earlier":   read(File{}, header+"2,cancel,a\n1,cancel,a\n"),
		"line 2: 7 fields":            read(File{}, header+"1,add,a,buy,1,1,5\n"),
		"write 2000 or 2.0000":        read(File{}, semicolons+"ioc;buy;2.000;10,00\n"),
		"write 3000 or 3,0000":        read(File{}, strings.ReplaceAll(semicolons+"ioc;buy;3,000;10\n", ";", "\t")),
		"write 1250 or 1,2500":        read(File{}, semicolons+"ioc;buy;1;1,250\n"),
		"more is open; use reduce":    read(File{}, header+"1,add,a,buy,9,1\n1,cancel,a,,4\n"),
		`line 3: symbol "abc"`:        read(File{}, symbols+"abc,market,buy,1\n"),
		"no orders in DEF":            read(File{Instruments: []Instrument{share, {Symbol: "DEF"}}}, symbols),
		"is a quotation mark missing": read(File{}, header+`"`+strings.Repeat("x\n", 200_000)),
	} {
		if !strings.Contains(got, says) {
			t.Errorf("%.200s\nshould say: %s", got, says)
		}
	}
}

func TestPackedOrderFlowWithAWrongChecksum(t *testing.T) {
	var b bytes.Buffer
	flow := orderflow.File{Symbols: 1, Span: 1, Records: []orderflow.Record{{Op: orderflow.Market, ID: 1, Qty: 1}}}
	if err := flow.Encode(&b); err != nil {
		t.Fatal(err)
	}
	content := []byte(packed(b.String()))
	if got := read(File{}, string(content)); got != "market buy 1" {
		t.Error(got)
	}
	content[len(content)-8]++
	if got := read(File{}, string(content)); !strings.Contains(got, "it is damaged") {
		t.Error(got)
	}
}

func TestGeneratedFlowRepeatsAndMoves(t *testing.T) {
	enough := errors.New("enough")
	prices := func(seed uint64) (taken []int64) {
		open := 0
		GenerateWithBackstops(share, 100_0000, seed, 0).read(func(s step) error {
			switch s.op {
			case orderflow.Add:
				open++
			case opSweep:
				open--
			default:
				taken = append(taken, s.price)
			}
			if open > generatedResting+1 || s.price%share.Tick != 0 {
				t.Fatalf("%d orders are open at: %v", open, s)
			}
			if s.time > 24*time.Hour {
				return enough
			}
			return nil
		})
		return taken
	}
	first := prices(1)
	if low, high := slices.Min(first), slices.Max(first); high-low < 5000 || low < 89_0000 || high > 111_0000 {
		t.Errorf("a day's prices lie between %d and %d", low, high)
	}
	if !slices.Equal(first, prices(1)) || slices.Equal(first, prices(2)) {
		t.Error("the seed alone should decide the flow")
	}
}

func TestAFineLotDoesNotThinGeneratedFlow(t *testing.T) {
	if shares, coins := smallestQuote(share), smallestQuote(bitcoin); shares != 10 || coins != 100 {
		t.Errorf("the smallest quotes have %d and %d units", shares, coins)
	}
}

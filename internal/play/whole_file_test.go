package play

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/lab/orderflow"
	"exchange/internal/play/playtest"
)

// asLobster plays a file and writes what a venue would have told of it: orders that came to rest,
// what was taken off them, and their executions.
func asLobster(f *orderflow.File) (text string, want orderflow.Result) {
	var b strings.Builder
	line := 0
	tell := func(typ int, id uint64, size, price int64, side book.Side) {
		line++
		fmt.Fprintf(&b, "%d.%09d,%d,%d,%d,%d,%d\n", 34200+line/1000, line%1000*1000, typ, 1000+7*id, size, price*lobsterTick, 1-2*int(side))
	}
	p := orderflow.NewObservedPlayer(orderflow.LimitsFor(f), f.Symbols, func(_ *book.Market, events []book.Event) {
		for i := range events {
			e := &events[i]
			id := orderflow.ParseID(&e.ClientID)
			switch {
			case e.Rests():
				tell(lobsterAdd, id, e.Leaves, e.Price, e.Side)
			case e.Kind == book.Filled && e.Resting:
				tell(lobsterVisible, id, e.LastQty, e.Price, e.Side)
			case e.Kind == book.Reduced:
				tell(lobsterReduce, id, e.LastQty, e.Price, e.Side)
			case e.Kind == book.Cancelled && e.FeedSeq != 0:
				tell(lobsterDelete, orderflow.ParseID(&e.OrigID), max(1, e.Qty-e.Cum), e.Price, e.Side)
			}
		}
	})
	for i := range f.Records {
		p.Play(i, &f.Records[i])
	}
	return b.String(), p.Finish(0)
}

// TestLobster: flow told as LOBSTER tells it, and made flow again, has the same trades and leaves
// the same orders.
func TestLobster(t *testing.T) {
	f, err := orderflow.Generate(orderflow.Options{Seed: 9, Records: 20_000, Prefill: 300, Symbols: 1, Span: 2048, Depth: 60}, nil)
	if err != nil {
		t.Fatal(err)
	}
	text, want := asLobster(f)
	l, err := decodeLobster(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	got := orderflow.Play(l, nil)
	if got.Trades != want.Trades || got.Volume != want.Volume || got.Resting != want.Resting || got.Rejected != 0 || want.Trades < 1000 {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}

// TestLobsterLines has each type of line once, written out; also as a file that ReadWhole knows by
// what is in it.
func TestLobsterLines(t *testing.T) {
	text := "34200.004241176,1,16113575,18,95,-1\n"
	if _, err := decodeLobster(strings.NewReader(text)); !errors.Is(err, errLobster) || !strings.Contains(err.Error(), "price 95") {
		t.Errorf("a price that is no multiple of a cent: %v", err)
	}
	text = "34200.004241176,1,16113575,18,5853300,-1\n" + // added: sell 18 at 585.33
		"34200.1,3,99,18,5853200,1\n" + // of an order from before: left out
		"34200.2,1,16113584,100,5853000,1\n" +
		"34200.2,2,16113584,30,5853000,1\n" + // 30 off
		"34201,4,16113575,8,5853300,-1\n" + // executed: 8
		"34202,5,0,50,5853100,1\n" + // a hidden execution: left out
		"34203,6,-1,50,5853100,-1\n" + // a cross: left out
		"34204,3,16113575,10,5853300,-1\r\n" +
		"34205,7,0,0,-1,-1\n" + // a halt, in which the file ends
		"34206,1,5,18,5853300,-1\n"
	path := filepath.Join(t.TempDir(), "messages.csv")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := ReadWhole(path)
	if err != nil {
		t.Fatal(err)
	}
	want := []orderflow.Record{
		{Op: orderflow.Add, Side: 1, Qty: 18, ID: 1, Price: 58533},
		{Op: orderflow.Add, Qty: 100, ID: 2, Price: 58530},
		{Op: orderflow.Reduce, Qty: 30, ID: 2},
		{Op: orderflow.IOC, Qty: 8, ID: 3, Price: 58533},
		{Op: orderflow.Cancel, Side: 1, ID: 1},
		{Op: orderflow.Add, Side: 1, Qty: 18, ID: 4, Price: 58533},
	}
	if fmt.Sprint(f.Records) != fmt.Sprint(want) || f.Span != 58533-orderflow.BasePrice+1 {
		t.Errorf("got %+v, span %d\nwant %+v", f.Records, f.Span, want)
	}
	l, err := decodeLobster(strings.NewReader("1,1,5,10,1000,1\n2,4,5,10,1000,1\n"))
	if err != nil || l.Records[1].Price != orderflow.BasePrice || l.Records[1].Side != 1 || l.Span != 1 {
		t.Errorf("an order at ten cents: %+v, %v", l, err)
	}
	var b bytes.Buffer
	if err := l.Encode(&b); err != nil {
		t.Fatal(err)
	}
	if again, err := orderflow.Decode(&b); err != nil || len(again.Records) != 2 {
		t.Errorf("written as an order-flow file it is not read: %v", err)
	}
}

func TestDamagedLobsterIsExplained(t *testing.T) {
	good := "34200.5,1,7,18,5853300,-1\n"
	for says, text := range map[string]string{
		"5 fields":            "34200.5,1,7,18,5853300\n",
		"time":                "noon,1,7,18,5853300,-1\n",
		"the time is earlier": good + "34200.4,1,8,18,5853300,-1\n",
		"whole number":        "34200.5,1,x,18,5853300,-1\n",
		"type 8":              "34200.5,8,7,18,5853300,-1\n",
		"direction":           "34200.5,1,7,18,5853300,0\n",
		"size 0":              "34200.5,1,7,0,5853300,-1\n",
		"has no orders":       "",
		"it has no orders":    "34200.5,5,0,50,5853100,1\n",
		"line 3: 1 fiel":      good + "\n7\n",
		"in digits alone":     "34200.5;1;7;18;5,8533E+06;-1\n",
		"line 2: ":            good + strings.Repeat("1", 1<<17),
	} {
		if _, err := decodeLobster(strings.NewReader(text)); !errors.Is(err, errLobster) || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: error %v, it should say %q", text, err, says)
		}
	}
}

// TestLobsterAsPeopleSaveIt: editors and spreadsheets write the same messages in other ways.
func TestLobsterAsPeopleSaveIt(t *testing.T) {
	text := "34200.5,1,7,18,5853300,-1\n34200.75,4,7,8,5853300,-1\n34201,3,7,10,5853300,-1\n"
	wide := func(order binary.AppendByteOrder, text string) string {
		var b []byte
		for _, letter := range text {
			b = order.AppendUint16(b, uint16(letter))
		}
		return string(b)
	}
	european := strings.NewReplacer(",", ";", ".", ",").Replace(text)
	for name, saved := range map[string]string{
		"as it is":          text,
		"byte-order mark":   "\uFEFF" + text,
		"Windows line ends": strings.ReplaceAll(text, "\n", "\r\n"),
		"old Mac line ends": strings.ReplaceAll(text, "\n", "\r"),
		"UTF-16, marked":    wide(binary.LittleEndian, "\uFEFF"+text),
		"UTF-16, big":       wide(binary.BigEndian, "\uFEFF"+text),
		"no last line end":  strings.TrimSuffix(text, "\n"),
		"empty lines":       "\n" + strings.ReplaceAll(text, "\n", "\n\n,,,,,\n"),
		"title and names":   "AAPL 2012-06-21\n\nTime,Type,Order ID,Size,Price,Direction\n" + text,
		"quotes":            strings.ReplaceAll(`"`+strings.ReplaceAll(strings.TrimSuffix(text, "\n"), ",", `","`)+`"`, "\n", "\"\n\""),
		"spaces":            strings.ReplaceAll(text, ",", " , "),
		"more columns":      strings.ReplaceAll(text, "\n", ",,\n"),
		"tabs":              strings.ReplaceAll(text, ",", "\t"),
		"semicolons":        european,
		"typographic minus": strings.ReplaceAll(text, "-", "\u2212"),
	} {
		path := filepath.Join(t.TempDir(), "messages.csv")
		if err := os.WriteFile(path, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		f, err := ReadWhole(path)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		want := []orderflow.Record{{Op: orderflow.Add, Side: 1, Qty: 18, ID: 1, Price: 58533},
			{Op: orderflow.IOC, Qty: 8, ID: 2, Price: 58533},
			{Op: orderflow.Cancel, Side: 1, ID: 1}}
		if fmt.Sprint(f.Records) != fmt.Sprint(want) {
			t.Errorf("%s: got %+v, want %+v", name, f.Records, want)
		}
	}
}

// TestOtherFilesAreNamed: the error says what the file is, if its first bytes tell.
func TestOtherFilesAreNamed(t *testing.T) {
	for begin, says := range map[string]string{
		"": "it is empty", "\x1f\x8b\x08\x00": "compressed", "PK\x03\x04": "ZIP archive or a workbook", "\uFEFFBKBENCH1": "an editor has saved it",
		"# Read me\n": "does not begin with BKBENCH1), and not a LOBSTER message file: it has no orders", "BKB\x00\x01": "does not begin with BKBENCH1",
	} {
		path := filepath.Join(t.TempDir(), "flow")
		if err := os.WriteFile(path, []byte(begin), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadWhole(path); !errors.Is(err, orderflow.ErrFormat) || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: error %v, it should say %q", begin, err, says)
		}
	}
}

func FuzzLobster(f *testing.F) {
	f.Add("34200.5,1,7,18,5853300,-1\n34200.6,4,7,18,5853300,-1\n")
	f.Fuzz(func(t *testing.T, text string) {
		l, err := decodeLobster(strings.NewReader(text))
		if err != nil {
			return
		}
		var b bytes.Buffer
		if err := l.Encode(&b); err != nil {
			t.Fatal(err)
		}
		if _, err := orderflow.Decode(&b); err != nil {
			t.Fatalf("what was made of it is no order-flow file: %v", err)
		}
	})
}

func TestAWholeLobsterFileHasItsTradesWithAnyNumberOfLevels(t *testing.T) {
	original := playtest.Generate(1, 1500)
	for _, levels := range []int{0, 1, 5} {
		files := original.Write("LOBSTER", levels)
		f, err := decodeLobster(bytes.NewReader(files.Contents[0]))
		if err != nil {
			t.Fatal(err)
		}
		offset := f.Records[0].Price - files.Trades[0].Price // the file begins with a trade
		var trades []playtest.Order
		result := orderflow.PlayObserved(f, nil, func(_ *book.Market, events []book.Event) {
			for trade := range book.TradesIn(events) {
				buy := trade.Of(book.Buy)
				trades = append(trades, playtest.Order{Buy: buy.Resting, Price: buy.LastPrice - offset, Qty: buy.LastQty})
			}
		})
		if !slices.Equal(trades, files.Trades) || result.Rejected > 0 {
			t.Errorf("%d levels: %+v, and the file has %d trades", levels, result, len(files.Trades))
		}
	}
}

package play

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/lab/orderflow"
	"exchange/internal/play/playtest"
)

func TestAGeneratedMarketPlaysTrueInEachFormat(t *testing.T) {
	checkFormats(t, 1)
}

// checkFormats plays the market of a seed in each format, with all levels and with few.
func checkFormats(t *testing.T, seed uint64) {
	original := playtest.Generate(seed, 1500)
	for _, format := range playtest.Formats {
		for _, levels := range []int{0, 1, 5, 10} {
			t.Run(fmt.Sprintf("seed %d, %s, %d levels", seed, format, levels), func(t *testing.T) {
				checkReplay(t, original.Write(format, levels), levels == 0)
			})
		}
	}
}

func checkReplay(t *testing.T, files playtest.Files, whole bool) {
	m := newMarket(t)
	m.speed = Max
	result, _ := m.play("FLOW", files.Contents...)
	trades, resting := m.state()
	if len(files.Trades) < 50 || whole && (len(files.Book) < 10 || len(files.Doubtful) > 0) {
		t.Fatalf("the market has only %d trades, and %d orders at its end", len(files.Trades), len(files.Book))
	}
	if !slices.Equal(trades, files.Trades) {
		t.Errorf("the trades are\n%v\nand should be\n%v", trades, files.Trades)
	}
	if err := files.CheckBook(resting); err != nil {
		t.Error(err)
	}
	if result.Trades != len(files.Trades) || result.RecordedTrades != len(files.Trades)+files.Unplayable ||
		result.Rejected > 0 || result.Resting != len(resting) {
		t.Errorf("the summary is wrong: %+v", result)
	}
	if whole && result.Stale > 0 && len(files.Contents) == 1 {
		t.Errorf("%d orders of a whole file were taken for gone", result.Stale)
	}
	if far := files.Unplayable*20 > result.RecordedTrades; far && len(result.Warnings) == 0 ||
		whole && len(result.Warnings) > 0 {
		t.Errorf("%d of %d trades cannot be played, and the warnings are %q", files.Unplayable, result.RecordedTrades,
			result.Warnings)
	}
}

func describe(orders []playtest.Order) string {
	var all []string
	for _, o := range orders {
		side := map[bool]string{true: "bid", false: "ask"}[o.Buy]
		all = append(all, fmt.Sprintf("%s %d@%d", side, o.Qty, o.Price))
	}
	return strings.Join(all, ", ")
}

// lines makes a file from a header and lines with blanks between them.
func lines(header, text string) []byte {
	return []byte(header + strings.Join(strings.Fields(text), "\n") + "\n")
}

const (
	ownHeader    = "time,action,id,side,quantity,price\n"
	mboHeader    = "ts_recv,action,side,price,size,order_id\n"
	levelsHeader = "timestamp,is_snapshot,side,price,amount\n"
	tradesHeader = "local_timestamp,side,price,amount\n"
)

// Each trade is shown with its resting side, and prices are in cents.
func TestWhatALineProves(t *testing.T) {
	for name, c := range map[string]struct {
		header, lines, second string
		trades, book          string
	}{
		"a new order proves the crossing orders gone": {
			"", "1,1,1,10,1000,1 1,1,2,10,900,1 2,1,3,5,1000,-1", "", "", "bid 10@9, ask 5@10"},
		"an execution proves better prices gone": {
			"", "1,1,1,10,1000,1 1,1,2,10,900,1 2,4,2,4,900,1", "", "bid 4@9", "bid 6@9"},
		"an execution proves the queue before it gone": {
			"", "1,1,1,10,1000,1 1,1,2,20,1000,1 2,4,2,4,1000,1", "", "bid 4@10", "bid 16@10"},
		"an order that was taken for gone returns when it is executed": {
			"", "1,1,1,10,1000,1 1,1,2,20,1000,1 2,4,2,4,1000,1 3,4,1,3,1000,1", "", "bid 4@10, bid 3@10",
			"bid 7@10, bid 16@10"},
		"an order from before the start trades, and no other in its place": {
			"", "1,1,1,10,1000,1 1,1,2,20,1000,1 2,4,77,4,1000,1", "", "bid 4@10", "bid 10@10, bid 20@10"},
		"the cancel of an unknown order proves the crossing orders gone": {
			"", "1,1,1,10,1000,1 1,1,2,10,800,1 2,3,77,4,900,-1", "", "", "bid 10@8"},
		"a cross ends a halt": {"", "1,1,1,10,1000,-1 2,7,0,0,-1,-1 3,1,2,14,1100,1 4,4,1,10,1000,-1 4,4,2,10,1100,1 " +
			"4,6,-1,10,1000,-1 5,7,0,0,1,-1", "", "", "bid 4@11"},

		"a whole file keeps the queue before an execution": {ownHeader,
			"1,add,a,B,1,0.1 1,add,b,B,2,0.1 1,add,c,B,5,0.1 1,add,d,B,4,0.1 2,execute,c,,2,", "", "bid 2@10",
			"bid 1@10, bid 2@10, bid 3@10, bid 4@10"},
		"an execution has its own price": {ownHeader, "1,add,a,B,9,0.1 1,add,b,S,9,0.13 2,execute,a,,2,0.12", "",
			"bid 2@12", "bid 7@10, ask 9@13"},
		"an order of the CSV trades when it crosses": {ownHeader,
			"1,add,a,B,9,0.1 1,add,b,B,5,0.1 2,add,c,S,10,0.1 3,execute,b,,4,", "", "bid 9@10, bid 1@10, bid 4@10", ""},

		"a fill is taken off once": {mboHeader, "1,A,B,0.1,9,1 2,T,A,0.1,2,0 2,F,B,0.1,2,1 2,C,B,0.1,2,1 " +
			"3,T,A,0.1,3,0 3,F,B,0.1,3,1 4,M,B,0.1,4,1 5,C,B,0.1,1,1", "", "bid 2@10, bid 3@10", "bid 3@10"},
		"a larger order loses its place, and a smaller one does not": {mboHeader,
			"1,A,B,0.1,1,1 1,A,B,0.1,9,2 1,A,B,0.1,3,3 2,M,B,0.1,4,1 2,M,B,0.1,2,2", "", "",
			"bid 2@10, bid 3@10, bid 4@10"},
		"an iceberg trades more than it shows": {mboHeader,
			"1,A,B,0.1,3,1 1,A,B,0.1,5,2 2,T,A,0.1,13,0 2,F,B,0.1,13,1 2,M,B,0.1,2,1", "", "bid 13@10",
			"bid 5@10, bid 2@10"},
		"a modified order is the incoming order": {mboHeader, "1,A,A,0.12,2,1 1,A,B,0.1,1,2 " +
			"2,T,A,0.1,1,1 2,F,A,0.1,1,1 2,F,B,0.1,1,2 3,C,B,0.1,1,2 3,M,A,0.1,1,1", "", "bid 1@10", "ask 1@10"},
		"the book is crossed before an auction": {mboHeader,
			"1,A,B,0.1,5,1 1,A,B,0.09,6,2 1,A,B,0.09,7,3 2,A,A,0.08,3,4 " +
				"3,T,N,0.1,3,0 3,F,N,0.1,3,1 3,F,N,0.1,3,4 4,M,B,0.1,2,1 4,C,A,0.08,3,4", "", "",
			"bid 2@10, bid 6@9, bid 7@9"},
		"a clear empties the book": {mboHeader, "1,A,B,0.1,5,1 2,R,N,,0,0 2,N,N,,0,0 2,A,A,0.09,1,1", "", "",
			"ask 1@9"},
		"a top of the book replaces the one before": {"ts_recv,action,side,price,size,order_id,flags\n",
			"1,A,B,0.1,5,0,64 1,A,A,0.12,5,0,192 2,A,B,0.09,4,0,64 2,A,A,,0,0,192", "", "", "bid 4@9"},

		"a snapshot replaces the levels": {levelsHeader, "1,true,bid,0.1,5 1,true,bid,0.09,6 2,false,ask,0.12,1 " +
			"3,true,bid,0.09,7 3,true,ask,0.13,0 3,false,ask,0.14,2 3,false,ask,0.2,0", "", "", "bid 7@9, ask 2@14"},
		"a level is larger than an OUCH order": {levelsHeader,
			"1,true,bid,0.1,1500000 2,false,bid,0.1,2100000 3,false,bid,0.1,1200000", "", "",
			"bid 999999@10, bid 200001@10"},
		"a snapshot follows a snapshot": {levelsHeader,
			"1,true,bid,0.1,5 1,true,bid,0.09,6 2,true,bid,0.08,1 2,true,bid,0.09,2", "", "", "bid 2@9, bid 1@8"},
		"a trade is taken off once, whether it is early or late": {levelsHeader,
			"1,true,bid,0.1,9 1,true,ask,0.11,9 3,false,bid,0.1,7 3,false,ask,0.11,6", "2,sell,0.1,2 4,unknown,0.11,3",
			"bid 2@10, ask 3@11", "bid 7@10, ask 6@11"},
		"a trade does not remove the levels in its way": {levelsHeader, "1,true,bid,0.1,9 1,true,ask,0.11,8",
			"2,buy,0.12,2 3,buy,0.1,1", "ask 2@12, ask 1@10", "bid 9@10, ask 8@11"},
	} {
		t.Run(name, func(t *testing.T) {
			contents := [][]byte{lines(c.header, c.lines)}
			if c.second != "" {
				contents = append(contents, lines(tradesHeader, c.second))
			}
			m := newMarket(t)
			result, _ := m.play("FLOW", contents...)
			trades, resting := m.state()
			if describe(trades) != c.trades || describe(resting) != c.book {
				t.Errorf("trades %q and book %q\nwant %q and %q", describe(trades), describe(resting), c.trades, c.book)
			}
			stale := strings.Contains(name, "proves")
			if result.RecordedTrades != len(trades) || len(result.Warnings) > 0 || stale != (result.Stale == 1) {
				t.Errorf("%+v", result)
			}
		})
	}
}

func TestAnotherTraderInTheSameBook(t *testing.T) {
	for name, c := range map[string]struct {
		bot, header, lines string
		trades, book       string
		withOthers         int
	}{
		"what it takes from an order is not taken from the next one": {"1,add,x,B,60,0.1",
			"", "1,1,1,100,1000,-1 1,1,2,50,1000,-1 2,4,1,100,1000,-1", "ask 40@10", "ask 50@10", 1},
		"the execution of an order that it has taken is left out": {"1,add,x,B,100,0.1",
			"", "1,1,1,100,1000,-1 1,1,2,50,1000,-1 2,4,1,100,1000,-1", "", "ask 50@10", 1},
		"an order whose fill it got ends as recorded": {"1,add,x,B,30,0.1",
			"", "1,1,1,100,1000,1 2,4,1,100,1000,1 3,1,2,5,1000,-1", "bid 70@10", "ask 5@10", 1},
		"a level that it has taken from stays lower": {"1,add,x,B,7,0.1",
			levelsHeader, "1,true,ask,0.1,9 2,false,ask,0.1,8", "", "ask 1@10", 1},
		"a level that grows stays lower": {"1,add,x,B,7,0.1",
			levelsHeader, "1,true,ask,0.1,10 2,false,ask,0.1,6 3,false,ask,0.1,15", "", "ask 8@10", 1},
		"a level that was removed begins anew": {"1,add,x,B,7,0.1",
			levelsHeader, "1,true,ask,0.1,9 2,false,ask,0.1,0 3,false,ask,0.1,8", "", "ask 8@10", 1},
		"an order that grows gives only its growth": {"1,add,x,B,100,0.1",
			mboHeader, "1,A,A,0.1,9,1 1,M,A,0.1,12,1", "", "bid 88@10", 2},
		"an order that is filled up after a trade has all of the new quantity": {"1,add,x,B,9,0.1",
			mboHeader, "1,A,A,0.1,9,1 1,A,A,0.1,1,2 2,F,A,0.1,5,1 2,M,A,0.1,4,1 3,M,A,0.1,9,1", "", "ask 1@10, ask 5@10", 1},
		"an order that makes way returns without what it took": {"1,add,x,B,7,0.1",
			mboHeader, "1,A,A,0.1,9,1 1,A,A,0.1,5,2 1,F,A,0.1,1,2", "ask 1@10", "ask 2@10, ask 4@10", 1},
		"an order whose fill it got is reduced as recorded": {"1,add,x,B,30,0.1",
			"", "1,1,1,100,1000,1 2,4,1,50,1000,1", "bid 20@10", "bid 50@10", 1},
		"the next execution does not meet the order whose fill it got": {"1,add,x,B,30,0.1",
			"", "1,1,1,50,1000,1 1,1,2,50,900,1 2,4,1,50,1000,1 2,4,2,40,900,1", "bid 20@10, bid 40@9", "bid 10@9", 1},
	} {
		for _, speed := range []float64{1e6, Max} {
			t.Run(fmt.Sprint(name, " at speed ", speed), func(t *testing.T) {
				m := newMarket(t)
				m.speed = speed
				m.play("BOT", lines(ownHeader, c.bot))
				result, _ := m.play("FLOW", lines(c.header, c.lines))
				trades, resting := m.state()
				if describe(trades) != c.trades || describe(resting) != c.book || result.WithOthers != c.withOthers {
					t.Errorf("trades %q, book %q, %+v", describe(trades), describe(resting), result)
				}
				differs := result.RecordedVolume != result.Volume-result.VolumeWithOthers
				if differs && !strings.Contains(fmt.Sprint(result.Warnings), "were with other traders") {
					t.Errorf("the warnings are %q", result.Warnings)
				}
			})
		}
	}
}

func TestRejectsHaveReasonsAndALargeDifferenceIsAWarning(t *testing.T) {
	result, notices := newMarket(t).play("FLOW", lines(mboHeader, "1,A,B,0.1,5,1 1,A,B,0.105,5,2 1,A,B,0.1000001,5,3 "+
		"1,A,B,0.1,0.5,4 1,A,A,300000,1,5 1,A,B,-2,1,6 1,A,B,0.1,300000000,7 2,F,B,0.105,5,2 2,F,B,0.1,5,1"))
	want := "map[the price is above 199999.99, the highest price of ABC:1 the price is not a multiple of " +
		"0.01, the tick of ABC:3 the price is not above 0:1 the quantity is above 255999744, which is 256 " +
		"of the largest orders in ABC:1 the quantity is not a multiple of 1, the lot of ABC:1]"
	if got := fmt.Sprint(result.RejectedFor); got != want {
		t.Errorf("the reasons are\n%s\nand should be\n%s", got, want)
	}
	if !slices.Equal(notices, []string{"warning: the replay differs from the file: the file has 2 trades of 10 lots, " +
		"and its orders made 1 trades of 5 lots with each other; 7 orders were rejected",
		"warning: the book differs from the file's: 7 of 9 orders were rejected, mostly because the price is not a " +
			"multiple of 0.01, the tick of ABC"}) {
		t.Errorf("%q", notices)
	}
}

func TestALevelIsTakenOnceWhateverTradesTheFileHas(t *testing.T) {
	for name, trades := range map[string]string{
		"behind the level":      "2,sell,0.05,1 3,sell,0.05,1 4,sell,0.05,1",
		"of the whole level":    "2,sell,0.1,10 2000000,sell,0.1,10",
		"larger than the level": "2,sell,0.1,15",
		"after the level's end": "5000001,sell,0.1,10",
	} {
		m := newMarket(t)
		m.enter(book.Sell, 1000, 10, book.Day)
		result, _ := m.play("FLOW", lines(levelsHeader, "1,true,bid,0.1,10 1,true,bid,0.05,50 5000000,false,bid,0.1,0"),
			lines(tradesHeader, trades))
		if result.VolumeWithOthers != 10 || result.Rejected > 0 {
			t.Errorf("trades %s: %+v", name, result)
		}
	}
}

func TestTheFilesTradesUseUpWhatOthersTook(t *testing.T) {
	for name, c := range map[string]struct{ levels, trades, made, book string }{
		"the level falls and grows": {"3,false,ask,0.1,5 4,false,ask,0.1,10 6,false,ask,0.1,5 7,false,ask,0.1,10",
			"2,buy,0.1,5 5,buy,0.1,5", "ask 5@10", "ask 5@10"},
		"the trade may belong to an earlier line": {"3,false,ask,0.1,11", "2,buy,0.1,5", "", "ask 1@10"},
		"the whole level trades":                  {"3,false,ask,0.1,8 4,false,ask,0.1,10", "2,buy,0.1,10", "", "ask 2@10"},
		"a cancel uses nothing up":                {"2,false,ask,0.1,4 4,false,ask,0.1,3 5,false,ask,0.1,10", "3,buy,0.1,1", "", "ask 1@10"},
	} {
		m := newMarket(t)
		m.enter(book.Buy, 10, 10, book.Day)
		m.play("FLOW", lines(levelsHeader, "1,true,ask,0.1,10 "+c.levels), lines(tradesHeader, c.trades))
		if made, resting := m.state(); describe(made) != c.made || describe(resting) != c.book {
			t.Errorf("%s: trades %q, book %q", name, describe(made), describe(resting))
		}
	}
}

func TestTheSummaryCountsWhatTheLotCannotExpress(t *testing.T) {
	result, _ := newMarket(t).play("FLOW", lines(levelsHeader, "1,true,bid,0.1,900"),
		lines(tradesHeader, strings.Repeat("2,sell,0.1,1 ", 80)+"3,sell,0.1,500.5 4,sell,0.1,0.5"))
	if result.RecordedTrades != 82 || result.RecordedVolume != 581 || result.Volume != 80 ||
		!strings.Contains(fmt.Sprint(result.Warnings), "orders for 501 of") {
		t.Errorf("%+v", result)
	}
}

func TestAnOrderFlowFileMakesTheTradesOfOneBook(t *testing.T) {
	f, err := orderflow.Generate(orderflow.Options{Seed: 3, Records: 3000, Prefill: 100, Symbols: 1, Span: 2048,
		Depth: 20}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var content bytes.Buffer
	if err := f.Encode(&content); err != nil {
		t.Fatal(err)
	}
	want := orderflow.Play(f, nil)
	got, _ := newMarket(t).play("FLOW", content.Bytes())
	if got.TradeHash != want.TradeHash || got.Orders != want.Orders || got.Accepted != want.Accepted ||
		got.Resting != want.Resting || got.Gone != want.Rejected {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}

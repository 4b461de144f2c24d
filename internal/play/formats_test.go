package play

import (
	"strings"
	"testing"
	"time"

	"exchange/book"

	"github.com/klauspost/compress/zstd"
)

const (
	mbo = "ts_recv,ts_event,rtype,publisher_id,instrument_id,action,side,price,size,order_id,flags,symbol\n"
	// tardisLevels and tardisTrades are from 1 April 2020.
	tardisLevels = "exchange,symbol,timestamp,local_timestamp,is_snapshot,side,price,amount\n" +
		"venue,BTCUSDT,1585699200000000,1585699200000500,true,ask,6421.5,3e-5\n" +
		"venue,BTCUSDT,1585699260000000,1585699260000500,false,bid,6.4E+3,0.30000000000000004\n"
	tardisTrades = "exchange,symbol,timestamp,local_timestamp,id,side,price,amount\n" +
		"venue,BTCUSDT,1585699259900000,1585699259900500,a,buy,6421.5,1e-05\n"
)

var bitcoin = Instrument{Symbol: "BTC-USD", Decimals: book.MakeDecimals(2, 5), Tick: 1, Lot: 1}

func TestVendorsFilesAsPeopleHaveThem(t *testing.T) {
	const fixed = mbo + "1715175000000000000,1,160,2,11,A,B,13000000000,5,1,130,MSFT\n"
	const two = fixed + "1715175060000000000,1,160,2,12,A,A,14500000000,6,1,130,AAPL\n"
	const first, second = "add 1 buy 5@130000", "add 1 sell 6@145000"
	writer, _ := zstd.NewWriter(nil)
	for name, c := range map[string]struct {
		File
		content, want string
	}{
		"fixed-point prices": {File{}, fixed, first},
		"zstd":               {File{}, string(writer.EncodeAll([]byte(fixed), nil)), first},
		"pzstd": {File{}, "\x50\x2a\x4d\x18\x04\x00\x00\x00size" + string(writer.EncodeAll([]byte(fixed), nil)),
			first},
		"joined files": {File{},
			fixed + mbo + "1715175000000000001,1,160,2,11,C,B,13000000000,5,1,130,MSFT\n", first + "; cancel 1"},
		"a symbol":            {File{Recorded: []string{"AAPL"}}, two, second},
		"an instrument id":    {File{Recorded: []string{"12"}}, two, second},
		"the market's symbol": {File{}, strings.Replace(two, "AAPL", "ABC", 1), second},
		"from a time":         {File{From: 13*time.Hour + 31*time.Minute}, fixed, "it ends at 13:30:00"},
		"pandas with a zone": {File{From: 10 * time.Hour},
			"," + mbo + "0,2024-05-08 09:30:00.5-04:00,,160,2,11,A,B,13.0,5.0,1.0,130.0,MSFT\n", "it ends at 09:30:00"},
		"a spreadsheet": {File{}, "\xEF\xBB\xBF" + strings.ReplaceAll(mbo, ",", ";") +
			"2024-05-08T13:30:00Z;;160;2;11;A;B;13;5;1;130;MSFT\r\n" +
			"2024-05-08T13:30:00Z;;160;2;11;A;A;14,5;6;2;130;MSFT\r\n",
			first + "; add 2 sell 6@145000"},
		"Tardis' numbers": {File{Instruments: []Instrument{bitcoin}}, packed(tardisLevels),
			"add 1 sell 3@642150; add 2 buy 30000@640000"},
		"LOBSTER below a dollar": {File{Instruments: []Instrument{{Tick: 1, Lot: 1}}}, "1,1,7,5,9999,1\n",
			"add 1 buy 5@9999"},
		"LOBSTER with names": {File{}, "Time;Type;Id;Size;Price;Direction\n34200,5;1;7;5;130000;1\n", first},

		"several symbols": {File{}, two, "no orders in ABC; name the recorded symbol, such as MSFT, AAPL"},
		"two publishers": {File{}, fixed + "1715175000000000001,1,160,3,11,A,B,1,5,1,130,MSFT\n",
			`line 3: the file has the books`},
		"a cut line":   {File{}, fixed + "17151750", "line 3: 1 fields, and the header has 12"},
		"a rounded id": {File{}, strings.Replace(fixed, ",5,1,", ",5,6.41E+12,", 1), `line 2: order_id "6.41E+12"`},
		"thousands": {File{}, strings.Replace(strings.ReplaceAll(fixed, ",", "\t"), "\t5\t", "\t1,000\t", 1),
			`line 2: size "1,000" has a thousands separator`},
		"a wrong action": {File{}, strings.Replace(fixed, ",A,B,", ",X,B,", 1), `line 2: action "X"`},
		"a cut archive":  {File{}, packed(tardisLevels)[:120], "cut off"},
	} {
		got := read(c.File, c.content)
		if got != c.want && (strings.HasPrefix(c.want, "add") || !strings.Contains(got, c.want)) {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestAStartBeforeTheFileGetsANotice(t *testing.T) {
	const evening = mbo + "2024-05-07T22:00:00.5Z,,160,2,11,A,B,13,5,1,130,ESM4\n"
	for from, want := range map[time.Duration]string{
		0:              "",
		22 * time.Hour: "",
		13 * time.Hour: "the file begins at 22:00:00, after the start at 13:00:00, so all of it is played",
	} {
		var said string
		read(File{From: from, Notice: func(text string) { said += text }}, evening)
		if said != want {
			t.Errorf("from %v: got %q, want %q", from, said, want)
		}
	}
}

func TestAnotherFileGetsTheListOfFormats(t *testing.T) {
	for name, content := range map[string]string{
		"LOBSTER's order book": "2239500,100,2231800,100,2239900,100,2230700,200\n",
		"candles":              "Date,Open,High,Low,Close,Volume\n2024-05-08,1,2,1,2,100\n",
		"a broker's statement": "Date,Action,Symbol,Quantity,Price\n2024-05-08,Buy,MSFT,5,410\n",
		"Databento's trades":   "ts_recv,ts_event,rtype,action,side,depth,price,size\n1,1,0,T,B,0,1,1\n",
		"Databento's DBN":      "DBN\x02\x10\x00\x00\x00",
		"Tardis' quotes":       "exchange,symbol,timestamp,local_timestamp,ask_amount,ask_price\nx,y,1,1,1,1\n",
		"Tardis' trades alone": tardisTrades,
		"JSON":                 `{"action":"A","side":"B","price":"1"}`,
		"a workbook":           "PK\x03\x04....",
		"binary":               strings.Repeat("\x89\xff\x01\x02", 50_000),
	} {
		if got := read(File{}, content); !strings.HasSuffix(got, whatPlayReads) || strings.Contains(got,
			"not a LOBSTER") {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestTardisFilesFindEachOther(t *testing.T) {
	dir := t.TempDir()
	levels := saved(t, dir, "venue_incremental_book_L2_2020-04-01_BTCUSDT.csv.gz", packed(tardisLevels))
	trades := saved(t, dir, "venue_trades_2020-04-01_BTCUSDT.csv", tardisTrades)
	alone := saved(t, dir, "book.csv", tardisLevels)
	// passes returns the trades in two passes of a loop, and the notices or the error.
	passes := func(path, second string) (count int, said string) {
		flow, err := Open(File{Path: path, Second: second, Instruments: []Instrument{bitcoin},
			Notice: func(text string) { said += text }})
		if err != nil {
			return 0, err.Error()
		}
		defer flow.Close()
		for range 2 {
			err = flow.read(func(s step) error {
				if s.op == opRecorded {
					count++
				}
				return nil
			})
			if err != nil {
				return count, err.Error()
			}
			if err := flow.rewind(); err != nil {
				t.Fatal(err)
			}
		}
		return count, said
	}
	changed := func(name, old, new string) string {
		return saved(t, dir, name, strings.Replace(tardisTrades, old, new, 1))
	}
	for _, c := range []struct {
		path, second string
		trades       int
		says         string
	}{
		{levels, "", 2, "together with " + trades},
		{trades, "", 2, "together with " + levels},
		{alone, trades, 2, ""},
		{trades, alone, 2, ""},
		{alone, "", 0, "no file with Tardis' trades"},
		{alone, levels, 0, "two files must be Tardis'"},
		{alone, changed("day", "1585699259900500", "1585799259900500"), 0, "the trades begin on 2020-04-02"},
		{alone, changed("exchange", "venue", "other"), 0, `the trades are from "other"`},
		{alone, changed("symbol", "BTCUSDT", "ETHUSDT"), 0, "has no trade in BTCUSDT"},
		{alone, changed("side", "buy", "up"), 0, `side: line 2: side "up"`},
	} {
		if count, said := passes(c.path, c.second); count != c.trades || !strings.Contains(said, c.says) {
			t.Errorf("%s and %q: %d trades, and it says %q; want %d and %q", c.path, c.second, count, said,
				c.trades, c.says)
		}
	}
}

func TestNoColumnIsIgnoredInSilence(t *testing.T) {
	for text, want := range map[string]string{
		"tme,action,side,quantity,trader\n1,market,buy,1,ann\n":                                    `the column "tme" is ignored; did you mean time? | the column "trader" is ignored`,
		"action,id,side,price,quantity,TIF\nadd,1,buy,1,1,IOC\n":                                   `the column "tif" is ignored`,
		"action,,side,quantity,,\nmarket,x,buy,1,,\n":                                              "column 2 has no name, and is ignored",
		"time,action,side,quantity\n1,market,buy,1\n":                                              "",
		"ts_recv,rtype,action,side,price,size,order_id,tif,size\n1,160,A,B,1.00,1,1,IOC,2\n":       `the column "tif" is ignored | the second column "size" is ignored`,
		"exchange,symbol,timestamp,is_snapshot,side,price,amount,hidden\nx,ABC,1,true,bid,1,1,1\n": `the column "hidden" is ignored | no file with Tardis' trades was named or found, so the levels change without any trade`,
		"1,1,1,1,10000,1,NITE\n2,1,2,1,10000,1,NITE\n":                                             "the columns after the sixth are ignored",
		"1,1,1,1,10000,1,,\n": "",
	} {
		var said []string
		got := read(File{Notice: func(text string) { said = append(said, text) }}, text)
		if strings.Join(said, " | ") != want {
			t.Errorf("%q gives %s, and it says: %q", text, got, said)
		}
	}
}

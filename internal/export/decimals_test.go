package export

import (
	"bytes"
	"fmt"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"exchange/book"
	"exchange/internal/export/table"
)

// withDecimals has trades in shares, in a coin before and after a change of its tick, and in an
// instrument with a long name.
func withDecimals(t *testing.T) *venue {
	v, ids := newVenue(t, t.TempDir()), 0
	trade := func(in book.InstrumentSpec, lots, ticks int64) {
		parts, err := v.market.AppendRecord(nil, book.InstrumentChange{InstrumentSpec: in}, 0)
		must(t, err)
		v.decide(parts...)
		number, _ := v.market.InstrumentBySymbol(in.Name)
		ids++
		v.send(alice, order(name(fmt.Sprint("a", ids)), book.Buy, number, lots, ticks, book.Day))
		v.send(bob, order(name(fmt.Sprint("b", ids)), book.Sell, number, lots, ticks, book.Day))
	}
	trade(book.InstrumentSpec{Name: "ABC", Tick: 100, Lot: 1}, 3, 2005)
	trade(book.InstrumentSpec{Name: "BTC-USD", Decimals: book.MakeDecimals(2, 5), Tick: 1, Lot: 1}, 3, 65_000_001)
	trade(book.InstrumentSpec{Name: "BTC-USD", Decimals: book.MakeDecimals(2, 5), Tick: 50, Lot: 100}, 1500, 1_300_001)
	trade(book.InstrumentSpec{Name: "PEPE-USDT", Decimals: book.MakeDecimals(10, 0), Tick: 1, Lot: 1000}, 4_000_000, 12_345)
	v.close()
	return v
}

func TestExportsHaveTrueDecimals(t *testing.T) {
	v := withDecimals(t)
	got, trades := v.trades(Selection{}, "symbol price quantity value")
	expect(t, got, `
ABC 20.05 3 60.15
BTC-USD 650000.01 0.00003 19.5000003
BTC-USD 650000.50 1.5 975000.75
PEPE-USDT 0.0000012345 4000000000 4938.00`)
	expect(t, fmt.Sprint(trades.Totals, trades.Symbols[1]), "{ 4 4000000004.50003 980018.4000003} {BTC-USD 2 1.50003 975020.2500003}")
	got, _ = v.orders(Selection{Symbol: "BTC-USD", Participant: "FIRM1"}, "event price quantity open filled_value")
	expect(t, got, `
accepted 650000.01 0.00003 0.00003 0.00
filled 650000.01 0.00003 0 19.5000003
accepted 650000.50 1.5 1.5 0.00
filled 650000.50 1.5 0 975000.75`)
	lives, err := v.query(Selection{}).Lives(t.Context(), "a2")
	must(t, err)
	expect(t, lives.lives[0].outcome(v.now), "It is filled: 0.00003 of 0.00003 traded, for 19.5000003.")
}

func TestAllParquetFilesHaveTheSameTypes(t *testing.T) {
	v := withDecimals(t)
	written := func(s Selection) (*parquet.File, []byte) {
		var out bytes.Buffer
		_, err := v.query(s).WriteTrades(t.Context(), table.Parquet, &out)
		must(t, err)
		file, err := parquet.OpenFile(bytes.NewReader(out.Bytes()), int64(out.Len()))
		must(t, err)
		return file, out.Bytes()
	}
	file, content := written(Selection{})
	shares, _ := written(Selection{Symbol: "ABC"})
	if got := shares.Schema().String(); got != file.Schema().String() ||
		!strings.Contains(got, "quantity (DECIMAL(38,8))") {
		t.Errorf("a file of shares has %s, and one of all symbols %s", got, file.Schema())
	}
	rows, got := make([]parquet.Row, 4), ""
	n, _ := file.RowGroups()[0].Rows().ReadRows(rows)
	for _, row := range rows[:n] {
		got += fmt.Sprintln(new(big.Int).SetBytes(row[5].Bytes()), new(big.Int).SetBytes(row[6].Bytes()))
	}
	expect(t, got, "200500000000 300000000\n6500000100000000 3000\n6500005000000000 150000000\n12345 400000000000000000")
	if duckdb := os.Getenv("EXCHANGE_DUCKDB"); duckdb != "" { // `.ci/run records` sets it
		path := filepath.Join(t.TempDir(), "trades.parquet")
		must(t, os.WriteFile(path, content, 0o600))
		out, err := exec.Command(duckdb, "-noheader", "-list", "-c", "SELECT sum(quantity), sum(value) FROM '"+path+"'").Output()
		must(t, err)
		expect(t, string(out), "4000000004.50003000|980018.400000300000000000")
	}
}

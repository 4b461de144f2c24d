//go:build long

package export

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/export/table"

	"github.com/shopspring/decimal"
)

// tradesPerEntry makes each report of progress 65,536 trades.
const tradesPerEntry = 64

// writeTrades writes a day in which each trade has its own incoming order, over OUCH. One FIX order
// with an account rests for every 4,096 trades.
func writeTrades(t *testing.T, dir string, trades int) *venue {
	v := newVenueWith(t, dir, 64<<20)
	const perResting = 4096
	var entry []book.Command
	for n := range trades {
		price := int64(1000 + n/perResting%50)
		if n%perResting == 0 {
			v.send(alice, order(name(fmt.Sprint("resting-", n)), book.Sell, abc, 25*perResting, price, book.Day), "1=ACC-7|528=A|")
		}
		v.now = v.now.Add(1237 * time.Nanosecond)
		c := v.from(olga, order(ouchID(uint32(n+1), 'B', strconv.Itoa(n), "ACME"), book.Buy, abc, int64(10+n%4*10), price, book.ImmediateOrCancel))
		entry = append(entry, c)
		if len(entry) == tradesPerEntry || n == trades-1 {
			v.decide(entry...)
			entry, v.events = entry[:0], v.events[:0]
		}
	}
	return v
}

// With EXCHANGE_TRADES=N and EXCHANGE_TRADES_DIR=DIR the test writes a larger journal, and leaves
// it for measurements of the program.
func TestMemoryDoesNotGrowWithTheTrades(t *testing.T) {
	count, err := strconv.Atoi(cmp.Or(os.Getenv("EXCHANGE_TRADES"), "400000"))
	must(t, err)
	source := writeTrades(t, cmp.Or(os.Getenv("EXCHANGE_TRADES_DIR"), t.TempDir()), count).source()
	if os.Getenv("EXCHANGE_TRADES_DIR") != "" {
		return
	}
	for _, format := range []table.Format{table.CSV, table.Parquet} {
		var live []uint64 // bytes, at each report of progress
		source.Progress = func(done, total int64) {
			var m runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&m)
			live = append(live, m.HeapAlloc)
		}
		all, err := Open(source)
		must(t, err)
		q, err := all.Query(t.Context(), Selection{})
		must(t, err)
		live = nil
		trades, err := q.WriteTrades(t.Context(), format, io.Discard)
		must(t, err)
		if trades.Trades != int64(count) || len(live) < 6 {
			t.Fatalf("%s: %d trades, %d reports of progress", format, trades.Trades, len(live))
		}
		// After three reports the market's tables are full, and a group of rows is written.
		// Pools of buffers make a single report vary by some megabytes.
		if early, late := slices.Max(live[:3]), slices.Min(live[len(live)-2:]); late > early+3<<20 {
			t.Errorf("%s: bytes in use: %d", format, live)
		}
	}
}

// EXCHANGE_DUCKDB names the program duckdb: `.ci/run records` sets it.
func TestDuckDBReadsEachFormatWithTheSameTotals(t *testing.T) {
	duckdb := os.Getenv("EXCHANGE_DUCKDB")
	if duckdb == "" {
		t.Skip("EXCHANGE_DUCKDB is not set")
	}
	ask := func(query, file string) string {
		query = "SET autoinstall_known_extensions = false; " + strings.ReplaceAll(query, "FILE", "'"+file+"'")
		out, err := exec.Command(duckdb, "-noheader", "-list", "-separator", " ", "-c", query).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", query, err, out)
		}
		return string(out)
	}
	for _, v := range []*venue{randomDays(t), writeTrades(t, t.TempDir(), 300_000)} {
		for _, format := range table.Formats {
			q, dir := v.query(Selection{Day: AllDays}), t.TempDir()
			files := [2]string{filepath.Join(dir, "trades."+string(format)), filepath.Join(dir, "orders."+string(format))}
			out, err := os.Create(files[0])
			must(t, err)
			trades, err := q.WriteTrades(t.Context(), format, out)
			must(t, errors.Join(err, out.Close()))
			var want string
			for _, s := range trades.Symbols {
				value := decimal.RequireFromString(s.Value).StringFixed(4)
				want += fmt.Sprintln(s.Symbol, s.Trades, s.Quantity, value, value)
			}
			expect(t, ask(`SELECT symbol, count(DISTINCT trade_id), sum(quantity::BIGINT), sum(value::DECIMAL(28,4)),
				sum(price::DECIMAL(18,4) * quantity::BIGINT) FROM FILE GROUP BY 1 ORDER BY 1`, files[0]), want)
			if format != table.Parquet {
				continue
			}
			expect(t, ask("SELECT DISTINCT typeof(price), typeof(value), year(time) FROM FILE", files[0]), "DECIMAL(38,10) DECIMAL(38,18) 2021")
			out, err = os.Create(files[1])
			must(t, err)
			_, err = q.WriteEvents(t.Context(), format, out)
			must(t, errors.Join(err, out.Close()))
			expect(t, ask("SELECT count(*), sum(last_quantity::BIGINT) FROM FILE WHERE event = 'filled'", files[1]),
				fmt.Sprint(2*trades.Trades, " ", decimal.RequireFromString(string(trades.Quantity)).Mul(decimal.New(2, 0))))
		}
	}
}

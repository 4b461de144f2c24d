//go:build long

package endtoend

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/play"
	"exchange/internal/play/playtest"
)

// Package play compares each trade, in process. Here the same files go through the command and a
// cluster. Each play begins by cancelling the orders of the one before.
func TestPlayEachFormat(t *testing.T) {
	dir, folder := startDemo(t), t.TempDir()
	original := playtest.Generate(1, 1500)
	for _, format := range playtest.Formats {
		for _, levels := range []int{0, 5} {
			files := original.Write(format, levels)
			args := []string{"play", "--symbol", playtest.Symbol, "--speed", "max", "--json", "--dir", dir}
			for i, content := range files.Contents {
				path := filepath.Join(folder, fmt.Sprint(i))
				if err := os.WriteFile(path, content, 0o600); err != nil {
					t.Fatal(err)
				}
				args = append(args, path)
			}
			r := decoded[play.Result](t, succeeds(t, "", args...))
			volume := uint64(0)
			for _, trade := range files.Trades {
				volume += uint64(trade.Qty)
			}
			if r.Trades != len(files.Trades) || r.Volume != volume || r.RecordedTrades != r.Trades+files.Unplayable {
				t.Errorf("%s, %d levels: %+v; want %d trades of %d", format, levels, r, len(files.Trades), volume)
			}
			if err := files.CheckBook(restingOrders(t, booksOf(t, dir))); err != nil {
				t.Errorf("%s, %d levels: %v", format, levels, err)
			}
		}
	}
}

// restingOrders reads the result of booksOf.
func restingOrders(t *testing.T, books string) (all []playtest.Order) {
	for line := range strings.Lines(displayed(books)) {
		var o playtest.Order
		var symbol, side string
		if _, err := fmt.Sscan(line, &symbol, &side, &o.Price, &o.Qty); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		o.Buy, o.Price = side == "B", o.Price/100
		all = append(all, o)
	}
	return all
}

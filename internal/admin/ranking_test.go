package admin

import (
	"fmt"
	"math/big"
	"strings"
	"testing"

	"exchange/book"
)

func TestRanking(t *testing.T) {
	has := func(pairs ...string) (all []book.Balance) {
		for _, pair := range pairs {
			amount, currency, _ := strings.Cut(pair, " ")
			total, _ := book.ParseAmount(amount)
			all = append(all, book.Balance{Currency: currency, Total: total})
		}
		return all
	}
	held := map[string][]book.Balance{
		"ANN": has("100 USD", "2 ETH"), "BOB": has("300 USD"), "CAT": has("1500 JPY", "7 NEW"), "DAN": has("0.5 BTC"),
	}
	rates := []rate{{"ETH", "BTC", big.NewRat(1, 10)}, {"BTC", "USD", big.NewRat(1000, 1)},
		{"USD", "JPY", big.NewRat(150, 1)}, {"NEW", "USD", nil}}
	got, err := rank(held, rates, "USD")
	const want = "{USD [{1 DAN 500.00} {2 ANN 300.00} {2 BOB 300.00} {4 CAT 10.00}] " +
		"map[BTC:1000.00 ETH:100.00 JPY:0.0066666667] map[] [NEW]}"
	if err != nil || fmt.Sprint(*got) != want {
		t.Errorf("got %v, %v\nwant %s", got, err, want)
	}
	if _, err := rank(held, rates, "USB"); err == nil || !strings.Contains(err.Error(), "USD") {
		t.Errorf("a mistyped currency: %v", err)
	}
}

func TestAProfitCountsTheFundsAtTheOpeningPrices(t *testing.T) {
	ranking := Ranking{OpeningPrices: map[string]string{"USD": "1.00", "ABC": "100.00"}}
	funds := map[string]string{"USD": "1000", "ABC": "0.5", "UNPRICED": "7"}
	for value, want := range map[string]string{"1050.00": "0.00", "1049.99": "-0.01", "1100.125": "50.125"} {
		if got := ranking.Profit(value, funds); got != want {
			t.Errorf("a value of %s is a profit of %s, want %s", value, got, want)
		}
	}
}

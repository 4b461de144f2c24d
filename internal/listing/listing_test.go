package listing

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"exchange/book"
)

func TestDefaults(t *testing.T) {
	for _, c := range []struct {
		spec Spec
		want Terms
	}{
		{Spec{Symbol: "ABC", Tick: "0.01"}, Of(book.InstrumentSpec{Tick: 100, Lot: 1})},
		{Spec{Symbol: "EUR/USD", Tick: "1e-4", Lot: "1000"}, Of(book.InstrumentSpec{Tick: 1, Lot: 1000})},
		{Spec{Symbol: "EUR/USD", Tick: "1E-05", Lot: "1000.0"}, Of(book.InstrumentSpec{Decimals: book.MakeDecimals(5, 0), Tick: 1, Lot: 1000})},
		{Spec{Symbol: "BTC-USD", Tick: "0.01", Lot: "0.00001"}, Of(book.InstrumentSpec{Decimals: book.MakeDecimals(2, 5), Tick: 1, Lot: 1})},
		{Spec{Symbol: "BTC-KRW", Tick: "1000", Lot: "0.001"}, Of(book.InstrumentSpec{Decimals: book.MakeDecimals(0, 3), Tick: 1000, Lot: 1})},
		{Spec{Symbol: "DOGE-USDT", Tick: "0.00001"},
			Of(book.InstrumentSpec{Symbol: "DOGEUSDT", Decimals: book.MakeDecimals(5, 0), Tick: 1, Lot: 1})},
		{Spec{Symbol: "BRK.A", Tick: "0.01", ReferencePrice: "650000"},
			Of(book.InstrumentSpec{Decimals: book.MakeDecimals(2, 0), Tick: 1, Lot: 1, ReferencePrice: 65_000_000})},
		{Spec{Symbol: "XAU", Tick: "0.5", Lot: "1", PriceDecimals: new(3), QuantityDecimals: new(2), Quote: "CHF", FeedSymbol: "GOLD"},
			Of(book.InstrumentSpec{Symbol: "GOLD", Quote: "CHF", Decimals: book.MakeDecimals(3, 2), Tick: 500, Lot: 100})},
	} {
		c.want.Name, c.want.Symbol = c.spec.Symbol, cmp.Or(c.want.Symbol, c.spec.Symbol)
		got, err := NewSet("USD", nil).Resolve(c.spec)
		if got != c.want || err != nil {
			t.Errorf("%+v: %+v, %v; want %+v", c.spec, got, err, c.want)
		}
		if again, err := NewSet("USD", nil).Resolve(got.Spec()); again != got {
			t.Errorf("%+v is written as %+v, which gives %+v, %v", got, got.Spec(), again, err)
		}
	}
}

func TestErrorsNameTheKeyAndTheLimit(t *testing.T) {
	listed := []Terms{Of(book.InstrumentSpec{Name: "ABC", Tick: 100, Lot: 1}),
		Of(book.InstrumentSpec{Name: "DOGE-USDT", Symbol: "DOGEUSDT", Tick: 1, Lot: 1}),
		Of(book.InstrumentSpec{Name: "ETH-EUR", Tick: 100, Lot: 1})}
	for _, c := range []struct {
		spec      Spec
		key, says string
	}{
		{Spec{Symbol: strings.Repeat("A", 21), Tick: "1"}, "symbol", "1 to 20"},
		{Spec{Symbol: "A B", Tick: "1"}, "symbol", "without blanks"},
		{Spec{Symbol: "X"}, "tick", "not a decimal above 0"},
		{Spec{Symbol: "X", Tick: "0,01"}, "tick", "not a decimal"},
		{Spec{Symbol: "X", Tick: "1e-999999999"}, "tick", "not a decimal"},
		{Spec{Symbol: "X", Tick: "0.00000000001"}, "tick", "the limit is 10"},
		{Spec{Symbol: "X", Tick: "0.001", PriceDecimals: new(2)}, "tick", "raise price_decimals"},
		{Spec{Symbol: "X", Tick: "200001"}, "tick", "the limit is 200000;"},
		{Spec{Symbol: "X", Tick: "1", Lot: "0"}, "lot", "above 0"},
		{Spec{Symbol: "X", Tick: "1", Lot: "0.000000001"}, "lot", "the limit is 8"},
		{Spec{Symbol: "X", Tick: "1", Lot: "4294967296"}, "lot", "the limit is 4294967295"},
		{Spec{Symbol: "X", Tick: "1", PriceDecimals: new(11)}, "price_decimals", "-6 to 10"},
		{Spec{Symbol: "X", Tick: "0.00001", ReferencePrice: "650000"}, "reference_price", "the limit is 20000;"},
		{Spec{Symbol: "X", Tick: "0.05", ReferencePrice: "1.01"}, "reference_price", "tick 0.05"},
		{Spec{Symbol: "X", Tick: "1", Quote: "U-S"}, "quote", "letters"},
		{Spec{Symbol: "DOGEUSDT", Tick: "1"}, "feed_symbol", "DOGE-USDT has that name"},
		{Spec{Symbol: "DOGE/USDT", Tick: "1"}, "base", "product id DOGE-USDT"},
		{Spec{Symbol: "ETH/EUR", Tick: "1", Lot: "0.1"}, "base", "product id ETH-EUR"},
		{Spec{Symbol: "ABC", Tick: "0.00001"}, "tick", "add it again"},
		{Spec{Symbol: "ABC", Quote: "EUR"}, "quote", "listed with USD"},
	} {
		_, err := NewSet("USD", listed).Resolve(c.spec)
		if e := (*Error)(nil); !errors.As(err, &e) || e.Key != c.key || !strings.Contains(e.Error(), c.says) {
			t.Errorf("%+v: %v; want an error in %s that says %q", c.spec, err, c.key, c.says)
		}
	}
}

func TestAChangeKeepsWhatItDoesNotName(t *testing.T) {
	was := Of(book.InstrumentSpec{Name: "BTC-USD", Decimals: book.MakeDecimals(2, 5), Tick: 1, Lot: 1})
	want := was
	want.Lot = 100_000
	if got, err := NewSet("USD", []Terms{was}).Resolve(Spec{Symbol: "BTC-USD", Lot: "1", Base: "BTC"}); got != want {
		t.Errorf("%+v, %v; want %+v", got, err, want)
	}
}

func TestLongNamesGetDifferentFeedSymbols(t *testing.T) {
	set, seen := NewSet("USD", nil), map[string]bool{}
	for i := range 10_000 {
		terms, err := set.Resolve(Spec{Symbol: fmt.Sprintf("INSTRUMENT-%05d", i), Tick: "0.01"})
		if err != nil || seen[terms.OnFeed()] || len(terms.OnFeed()) > book.MaxSymbol {
			t.Fatalf("%+v, %v", terms, err)
		}
		seen[terms.OnFeed()] = true
	}
}

func TestProductsHaveOneDash(t *testing.T) {
	for spec, want := range map[Spec]string{
		{Symbol: "ABC"}:                        " ",
		{Symbol: "BRK-B"}:                      " ",
		{Symbol: "BAC-PRA"}:                    " ",
		{Symbol: "ETH-EUR"}:                    " ",
		{Symbol: "EUR/GBP"}:                    " ",
		{Symbol: "EUR/GBP", Lot: "0.1"}:        "EUR GBP",
		{Symbol: "UNI-DAI", Lot: "0.1"}:        "UNI DAI",
		{Symbol: "SAP", Quote: "EUR"}:          "SAP EUR",
		{Symbol: "BTC-USD-27MAR26"}:            "BTC_USD_27MAR26 ",
		{Symbol: "XBTUSD", Base: "BTC"}:        "BTC ",
		{Symbol: "BRK-B", ReferencePrice: "5"}: " ",
	} {
		spec.Tick = "0.01"
		terms, err := NewSet("USD", nil).Resolve(spec)
		if base, quote := terms.Product(); base+" "+quote != want || err != nil {
			t.Errorf("%+v: %q and %q, %v; want %q", spec, base, quote, err, want)
		}
	}
}

func TestEachFieldOfASpecHasOneRow(t *testing.T) {
	var rows []string
	for _, f := range Fields {
		rows = append(rows, f.Key)
	}
	if keys := slices.Sorted(maps.Keys(specIndex)); !slices.Equal(slices.Sorted(slices.Values(rows)), keys) {
		t.Errorf("Fields has the rows %v, and Spec the keys %v", rows, keys)
	}
}

func TestAnEmptyReferencePriceRemovesIt(t *testing.T) {
	was := Of(book.InstrumentSpec{Name: "ABC", Symbol: "ABC", Tick: 100, Lot: 1, ReferencePrice: 500})
	if got, err := NewSet("USD", []Terms{was}).Resolve(Spec{Symbol: "ABC"}); err != nil || !got.Plain() || was.Plain() {
		t.Errorf("%+v, %v", got, err)
	}
}

package listing

import (
	"slices"
	"strings"
	"testing"
)

func TestNamesDoNotDifferOnlyInCase(t *testing.T) {
	old := NewSet("USD", nil) // like an earlier release, which has listed eur beside EUR
	var listed []Terms
	for _, s := range []Spec{{Symbol: "ABC"}, {Symbol: "BTC/EUR"}, {Symbol: "xrp/eur"}, {Symbol: "LONG-NAME-1", FeedSymbol: "LN1"}} {
		s.Tick = "0.01"
		terms, err := old.Resolve(s)
		if err != nil {
			t.Fatal(err)
		}
		listed = append(listed, terms)
	}
	for _, test := range []struct {
		spec Spec
		says string
	}{
		{Spec{Symbol: "eth/usd"}, `quote "usd" of eth/usd: it differs only in case from the currency USD of the market`},
		{Spec{Symbol: "Abc", Base: "X"}, "the symbol ABC of the instrument ABC"},
		{Spec{Symbol: "btc/USD"}, "the currency BTC of the instrument BTC/EUR"},
		{Spec{Symbol: "btc"}, `base "btc" of btc`},
		{Spec{Symbol: "X", Base: "X", Quote: "abc"}, "the currency ABC of the instrument ABC"},
		{Spec{Symbol: "X", FeedSymbol: "ln1"}, "the feed symbol LN1"},
		{Spec{Symbol: "X", Base: "gbp", Quote: "GBP"}, "the currency GBP of the same instrument"},
		{Spec{Symbol: "doge/USD"}, "the currency DOGE of a participant's balance"},
		{Spec{Symbol: "ETH/Eur"}, `quote "Eur"`},
		{Spec{Symbol: "ETH/EUR"}, ""},
		{Spec{Symbol: "ETH/eur"}, ""},
		{Spec{Symbol: "xrp/eur"}, ""},
		{Spec{Symbol: "stETH/USD"}, ""},
	} {
		set := NewSet("USD", listed)
		set.RefuseOtherCase(slices.Values([]string{"DOGE", "USD"}))
		test.spec.Tick = "0.05"
		_, err := set.Resolve(test.spec)
		if (err == nil) != (test.says == "") || err != nil && !strings.Contains(err.Error(), test.says) {
			t.Errorf("%+v: %v, want %q", test.spec, err, test.says)
		}
	}
}

func TestTwoNewNamesDoNotDifferOnlyInCase(t *testing.T) {
	set := NewSet("USD", nil)
	set.RefuseOtherCase(slices.Values([]string(nil)))
	_, first := set.Resolve(Spec{Symbol: "eth/USD", Tick: "1"})
	_, second := set.Resolve(Spec{Symbol: "BTC/ETH", Tick: "1"})
	if first != nil || second == nil || !strings.Contains(second.Error(), "write eth") {
		t.Errorf("%v, and then %v", first, second)
	}
}

package book

import (
	"cmp"
	"regexp"
	"strings"
)

// Funds follow these patterns, so a change needs a new version of the rules.
var (
	// A short second part, as in BRK-B, is a class of shares.
	pairName    = regexp.MustCompile(`^([A-Za-z0-9._]+)[-/]([A-Za-z]{3,5})$`)
	commonQuote = regexp.MustCompile(`-(USD[TC]?|EUR|GBP|JPY|CHF|CAD|AUD|NZD|CNY|HKD|SGD|SEK|NOK|DKK|` +
		`PLN|TRY|BRL|MXN|INR|KRW|ZAR|BTC|ETH)$`)
)

// SplitPair returns the halves of a name like EUR/USD or DOGE-USDT; empty: it has none. A name with
// a dash may also be that of a share, like BAC-PRA. certain: it has a slash, or a common quote.
func SplitPair(name string) (base, quote string, certain bool) {
	if !strings.ContainsAny(name, "-/") {
		return "", "", false
	}
	halves := pairName.FindStringSubmatch(name)
	if halves == nil {
		return "", "", false
	}
	return halves[1], halves[2], strings.Contains(name, "/") || commonQuote.MatchString(name)
}

// Currencies names what an instrument's trades move: what is traded, and what is paid. quote is
// empty if that is the market's currency, and no participant has funds.
func (m *Market) Currencies(instrument uint16) (base, quote string) {
	s := m.InstrumentEntry(instrument).InstrumentSpec
	return m.ledger.currenciesOf(&s)
}

// Moves names what the trades of an instrument move in a market with a currency: the listed
// currencies, or else the halves of the name, or else the name and the market's currency. A base
// has no dash or slash where the product id on REST has none.
func (s *InstrumentSpec) Moves(marketCurrency string) (base, quote string) {
	base, quote, certain := SplitPair(s.Name)
	likeShare := s.Decimals.WithFee(0) == 0 && s.Symbol == s.Name && s.Base == "" && s.Quote == ""
	switch {
	case likeShare && !certain:
		base, quote = s.Name, ""
	case base == "":
		base = strings.ReplaceAll(strings.ReplaceAll(s.Name, "-", "_"), "/", "_")
	}
	return cmp.Or(s.Base, base), cmp.Or(s.Quote, quote, marketCurrency)
}

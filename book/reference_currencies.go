package book

import (
	"cmp"
	"regexp"
	"strings"
)

// These patterns decide which balances a trade moves. So changing them needs a new cluster version.
var (
	// The second part must have at least three letters. A shorter part, as in BRK-B, is a class of
	// shares.
	pairName    = regexp.MustCompile(`^([A-Za-z0-9._]+)[-/]([A-Za-z]{3,5})$`)
	commonQuote = regexp.MustCompile(`-(USD[TC]?|EUR|GBP|JPY|CHF|CAD|AUD|NZD|CNY|HKD|SGD|SEK|NOK|DKK|` +
		`PLN|TRY|BRL|MXN|INR|KRW|ZAR|BTC|ETH)$`)
)

// SplitPair splits the name of a currency pair, such as EUR/USD or DOGE-USDT, into its base and
// quote. Both are empty if the name does not look like a pair. A name with a dash may also be a
// share, such as BAC-PRA. So certain is true only if the name has a slash, or ends in a common
// quote currency.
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

// Currencies returns an instrument's base currency, which the seller delivers, and its quote
// currency, which the buyer pays. If the instrument uses the market's currency, quote is empty
// while no participant is pre-funded.
func (m *Market) Currencies(instrument uint16) (base, quote string) {
	s := m.InstrumentEntry(instrument).InstrumentSpec
	return m.ledger.currenciesOf(&s)
}

// Moves returns the base and quote currencies that the instrument's trades move. For each of the
// two, it uses the first of these that exists:
//
//  1. The instrument's field Base or Quote.
//  2. The first or second half of its name, if the name is a currency pair (SplitPair).
//  3. Its name as the base, and marketCurrency as the quote. Dashes and slashes in the name become
//     underscores, as in the product id on REST.
//
// An instrument counts as a share if it has the default decimals, a Symbol that equals its Name,
// and no Base or Quote. A share's name is split only if SplitPair is certain that it is a pair.
// Otherwise the unchanged name is the base.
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

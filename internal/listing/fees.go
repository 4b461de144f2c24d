package listing

import (
	"slices"
	"strings"

	"exchange/book"
	"exchange/internal/currency"
	"exchange/internal/fixedpoint"
)

// coinDecimals are the fewest decimals of a fee in a coin, or in any currency that is not known.
// The four decimals that suit national currencies would be several dollars of a bitcoin.
const coinDecimals = 8

// stableCoins are worth a dollar or a euro, and so need no more decimals than those.
var stableCoins = []string{"DAI", "EURC", "USDC", "USDT"}

// withFineFees returns the instrument's decimals with those that a fee in its quote currency needs.
func (t Terms) withFineFees(marketCurrency string) book.Decimals {
	_, quote := t.Moves(marketCurrency)
	if quote == "" || currency.IsFiat(quote) || slices.Contains(stableCoins, strings.ToUpper(quote)) {
		return t.Decimals
	}
	return t.Decimals.WithFee(coinDecimals)
}

// FeeUnit returns the amount to which the instrument's fees are rounded.
func (t Terms) FeeUnit() string { return fixedpoint.Format(1, t.Decimals.Fee(), 0) }

// FineFeeUnit returns the FeeUnit that the instrument would get if it were listed now.
func (t Terms) FineFeeUnit(marketCurrency string) string {
	t.Decimals = t.withFineFees(marketCurrency)
	return t.FeeUnit()
}

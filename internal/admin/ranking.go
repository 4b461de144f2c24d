package admin

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"math/big"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"

	"exchange/book"
	"exchange/internal/cli/spelling"
	"exchange/internal/config"
	"exchange/internal/listing"
)

// ValueInKey has the currency in which the operation balances ranks the participants.
const ValueInKey = "value_in"

var valueIn = Parameter{Key: ValueInKey, Flag: "value-in",
	Usage: "rank the participants by the value of their balances in this currency, at the last prices"}

// Ranking has the participants with balances, the richest first.
type Ranking struct {
	Currency string   `json:"currency"`
	Firms    []Ranked `json:"firms"`
	// Prices has the value of one unit of each other currency that a participant has.
	Prices map[string]string `json:"prices"`
	// OpeningPrices has the value of one unit of each currency at the instruments' reference_price
	// settings. An instrument without that setting counts with its last price.
	OpeningPrices map[string]string `json:"opening_prices"`
	// Unpriced are the currencies without a price, which count as 0.
	Unpriced []string `json:"unpriced,omitempty"`
}

// Ranked is a participant's place. Equal values share a rank.
type Ranked struct {
	Rank        int    `json:"rank"`
	Participant string `json:"participant"`
	Value       string `json:"value"`
}

func (a *Ranking) Print(out io.Writer) {
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	fmt.Fprintf(w, "RANK\tPARTICIPANT\tVALUE IN %s\n", a.Currency)
	for _, f := range a.Firms {
		fmt.Fprintf(w, "%d\t%s\t%s\n", f.Rank, f.Participant, f.Value)
	}
	if len(a.Prices) > 0 {
		fmt.Fprintln(w, "\nCURRENCY\tPRICE")
	}
	for _, currency := range slices.Sorted(maps.Keys(a.Prices)) {
		fmt.Fprintf(w, "%s\t%s\n", currency, a.Prices[currency])
	}
	w.Flush()
	if len(a.Unpriced) > 0 {
		fmt.Fprintf(out, "warning: counted as 0, without a trade or a reference price that leads to %s: %s\n",
			a.Currency, strings.Join(a.Unpriced, ", "))
	}
}

// rate is an instrument's price; nil: it has none.
type rate struct {
	base, quote string
	price       *big.Rat
}

// withRanking adds the ranking to the answer of serve, if the request asks for it.
func withRanking(serve func(Replica, url.Values) (any, error)) func(Replica, url.Values) (any, error) {
	return func(r Replica, request url.Values) (any, error) {
		answer, err := serve(r, request)
		if err != nil || !request.Has(ValueInKey) {
			return answer, err
		}
		// One read, so that the balances and the prices are of one moment.
		var priced []pricedInstrument
		held, currency := map[string][]book.Balance{}, ""
		err = r.Read(func(m *book.Market, _ bool) {
			priced, currency = pricesOf(m), cmp.Or(m.MarketCurrency(), r.Config().Web.Quote)
			for number := uint16(1); int(number) <= m.NumParticipants(); number++ {
				// The firms that make a demo's prices trade on credit, and do not compete.
				makesPrices := r.Config().TestMarket && !m.HasFunds(number) && isDemoFirm(m, number)
				if holdsFunds(m, number) && !m.ParticipantEntry(number).Retired && !makesPrices {
					held[m.Participant(number)] = m.Balances(number)
				}
			}
		})
		if err != nil {
			return nil, err
		}
		if r.Config().TestMarket { // A demo's visitor does not compete with the firms.
			delete(held, config.PageFirm)
		}
		rates, opening := ratesOf(priced, currency)
		ranking, err := rank(held, rates, request.Get(ValueInKey))
		if err != nil {
			return nil, err
		}
		ranking.OpeningPrices = map[string]string{}
		for currency, price := range pricesIn(ranking.Currency, opening) {
			ranking.OpeningPrices[currency] = rounded(price)
		}
		if request.Has("participant") {
			ranking.Firms = slices.DeleteFunc(ranking.Firms,
				func(f Ranked) bool { return f.Participant != request.Get("participant") })
		}
		answer.(*Balances).Ranking = ranking
		return answer, nil
	}
}

// pricedInstrument is a listed instrument with its last price in units, or 0.
type pricedInstrument struct {
	listing.Terms
	last int64
}

func pricesOf(m *book.Market) (all []pricedInstrument) {
	for number := uint16(1); int(number) <= m.NumInstruments(); number++ {
		if entry := m.InstrumentEntry(number); !entry.Retired {
			all = append(all, pricedInstrument{listing.Of(entry.InstrumentSpec), m.Bands(number).Reference * entry.Tick})
		}
	}
	return all
}

// ratesOf returns the instruments' last prices, and their reference_price settings. Where an
// instrument lacks one of the two, the other stands in.
func ratesOf(all []pricedInstrument, marketCurrency string) (last, opening []rate) {
	for _, in := range all {
		base, quote := in.Moves(marketCurrency)
		at := func(units int64) rate {
			r := rate{base: base, quote: quote}
			if units > 0 {
				r.price, _ = new(big.Rat).SetString(in.Price(units))
			}
			return r
		}
		last, opening = append(last, at(in.last)), append(opening, at(cmp.Or(in.ReferencePrice, in.last)))
	}
	return last, opening
}

// Profit returns how much more than some opening funds a value is. The funds are amounts by
// currency, and count at the OpeningPrices.
func (a *Ranking) Profit(value string, funds map[string]string) string {
	profit := exact(value)
	for currency, amount := range funds {
		profit.Sub(profit, new(big.Rat).Mul(exact(amount), exact(a.OpeningPrices[currency])))
	}
	return rounded(profit)
}

// exact reads a decimal. A text that is none, such as the price of an unpriced currency, is 0.
func exact(decimal string) *big.Rat {
	if number, valid := new(big.Rat).SetString(decimal); valid {
		return number
	}
	return new(big.Rat)
}

// pricesIn values each currency through the fewest instruments. Among equally short ways, the
// instrument that was listed first counts.
func pricesIn(currency string, rates []rate) map[string]*big.Rat {
	prices := map[string]*big.Rat{currency: big.NewRat(1, 1)}
	for {
		found := map[string]*big.Rat{}
		for _, r := range slices.Backward(rates) {
			switch base, quote := prices[r.base], prices[r.quote]; {
			case r.price == nil:
			case base == nil && quote != nil:
				found[r.base] = new(big.Rat).Mul(quote, r.price)
			case base != nil && quote == nil:
				found[r.quote] = new(big.Rat).Quo(base, r.price)
			}
		}
		if len(found) == 0 {
			return prices
		}
		maps.Copy(prices, found)
	}
}

func rank(held map[string][]book.Balance, rates []rate, currency string) (*Ranking, error) {
	a, prices := &Ranking{Currency: currency, Firms: []Ranked{}, Prices: map[string]string{}}, pricesIn(currency, rates)
	known, values := map[string]bool{}, map[string]*big.Rat{}
	for _, r := range rates {
		known[r.base], known[r.quote] = true, true
	}
	for name, balances := range held {
		values[name] = new(big.Rat)
		for _, b := range balances {
			known[b.Currency] = true
			if price := prices[b.Currency]; price == nil {
				a.Unpriced = append(a.Unpriced, b.Currency)
			} else if amount, _ := new(big.Rat).SetString(b.Total.String()); amount != nil {
				values[name].Add(values[name], amount.Mul(amount, price))
				a.Prices[b.Currency] = rounded(price)
			}
		}
	}
	if !known[currency] {
		return nil, fmt.Errorf("no listed instrument trades %q or is priced in it%s", currency,
			cmp.Or(spelling.Hint(currency, slices.Sorted(maps.Keys(known))), "; name a currency of the balances"))
	}
	delete(a.Prices, currency)
	slices.Sort(a.Unpriced)
	a.Unpriced = slices.Compact(a.Unpriced)
	names := slices.SortedFunc(maps.Keys(values), func(x, y string) int {
		return cmp.Or(values[y].Cmp(values[x]), cmp.Compare(x, y))
	})
	for i, name := range names {
		place := i + 1
		if i > 0 && values[name].Cmp(values[names[i-1]]) == 0 {
			place = a.Firms[i-1].Rank
		}
		a.Firms = append(a.Firms, Ranked{place, name, rounded(values[name])})
	}
	return a, nil
}

// rounded writes a value with 2 to 10 decimals.
func rounded(value *big.Rat) string {
	const least, most = 2, 10
	text := value.FloatString(most)
	return text[:max(len(strings.TrimRight(text, "0")), len(text)-most+least)]
}

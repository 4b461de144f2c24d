package desk

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// order is what a command asks for, or what a report says of an order. Its numbers are decimals as
// text, since each instrument has its own units.
type order struct {
	id, side, symbol string
	qty, price       string
	market           bool   // it has no limit price
	stop, budget     string // empty: it has none
	tif              book.TimeInForce
	channel          uint8 // UserRefIdx of OUCH
	done, open       string
}

// terms writes quantity and prices, like "100@9.40, stop 9.50".
func (o order) terms() string {
	text := at(o.qty, o.price)
	if o.market {
		text = at(o.qty, "market")
	}
	if o.stop != "" {
		text += ", stop " + o.stop
	}
	if o.budget != "" {
		text += ", budget " + o.budget
	}
	for word, tif := range timesInForce {
		if tif == o.tif && tif >= book.OnOpen {
			text += ", " + word
		}
	}
	return text
}

func (o order) String() string   { return o.side + " " + o.symbol + " " + o.terms() }
func (o order) progress() string { return fmt.Sprintf("%s done, %s open", o.done, o.open) }

func at(qty, price string) string { return qty + "@" + price }

// spacedAt is the @ behind a quantity, with any blanks around it.
var spacedAt = regexp.MustCompile(`(\s[\d.]+)\s*@\s*`)

// takeAName are the commands whose second word is a symbol or an id, which may begin with #.
var takeAName = []string{"buy", "sell", "replace", "cancel", "status"}

// split returns a line's words without its comment, the command in lower case. "100 @ 10" is one
// word.
func split(line string) ([]string, error) {
	words := strings.Fields(spacedAt.ReplaceAllString(line, "$1@"))
	for i, word := range words {
		if word[0] == '#' && (i != 1 || !slices.Contains(takeAName, strings.ToLower(words[0]))) {
			words = words[:i]
			break
		}
	}
	if len(words) == 0 {
		return nil, nil
	}
	if text := strings.Join(words, " "); strings.ContainsFunc(text, unicode.IsControl) {
		return nil, fmt.Errorf("%q has a control character", text)
	}
	words[0] = strings.ToLower(words[0])
	return words, nil
}

// parseOrder reads "buy SYMBOL QTY@PRICE [CONDITION…]", and the same with sell.
func parseOrder(words []string) (o order, err error) {
	switch len(words) {
	case 1:
		return o, fmt.Errorf("symbol, quantity and price are missing: write it like %s ABC 100@10.00", words[0])
	case 2:
		return o, fmt.Errorf("quantity and price are missing: write it like %s %s 100@10.00", words[0], words[1])
	}
	o.side, o.symbol = words[0], words[1]
	if err := o.parseTerms(words[2]); err != nil {
		return o, err
	}
	given := map[string]string{}
	for _, word := range words[3:] {
		kind, err := o.parseCondition(strings.ToLower(word))
		if err != nil {
			return o, err
		}
		if other, twice := given[kind]; twice {
			return o, fmt.Errorf("%s and %s exclude each other: choose one", other, word)
		}
		given[kind] = word
	}
	if o.budget != "" && (!o.market || o.stop != "") {
		return o, errors.New("a budget has no other price: write it like 100@market budget=1000.00")
	}
	return o, nil
}

// parseTerms reads QTY@PRICE or QTY@market.
func (o *order) parseTerms(word string) (err error) {
	qty, price, found := strings.Cut(word, "@")
	o.qty = normal(qty, 0)
	if !found || o.qty == "" {
		return fmt.Errorf("%q: write quantity and price like 100@10.00 or 100@market", word)
	}
	o.market = strings.EqualFold(price, "market")
	if !o.market {
		o.price, err = parseDecimal("price", price)
	}
	return err
}

var timesInForce = map[string]book.TimeInForce{
	"day": book.Day, "gtc": book.GoodTillCancel, "ioc": book.ImmediateOrCancel, "fok": book.FillOrKill,
	"on-open": book.OnOpen, "on-close": book.OnClose, "on-reopen": book.OnReopen,
}

// parseCondition reads a word behind the price. An order may have one word of each kind.
func (o *order) parseCondition(word string) (kind string, err error) {
	const lifetime = "time in force"
	if tif, known := timesInForce[word]; known {
		o.tif = tif
		return lifetime, nil
	}
	switch key, value, _ := strings.Cut(word, "="); key {
	case "budget":
		o.tif = book.FillOrKill
		o.budget, err = parseDecimal(key, value)
		return lifetime, err
	case "stop":
		o.stop, err = parseDecimal("stop price", value)
		return key, err
	case "channel":
		o.channel, err = parseChannel(value)
		return key, err
	}
	return "", fmt.Errorf("%q: day, gtc, ioc, fok, on-open, on-close or budget=1000.00, stop=9.50 and channel=7 may follow the price", word)
}

func parseDecimal(what, text string) (string, error) {
	if value := normal(text, priceDigits); value != "" {
		return value, nil
	}
	return "", fmt.Errorf("%s %q: a decimal of at most 18 digits is needed", what, text)
}

// priceDigits is how many digits after the point a price is shown with at least.
const priceDigits = 2

// normal writes a decimal with the digits that it needs, but at least so many after the point. It
// returns "" for what is no decimal.
func normal(text string, least int) string {
	_, fraction, _ := strings.Cut(text, ".")
	places := min(max(len(strings.TrimRight(fraction, "0")), least), fixedpoint.MaxPlaces)
	units, status := fixedpoint.Parse([]byte(text), places)
	if status != fixedpoint.Exact {
		return ""
	}
	return fixedpoint.Format(units, places, least)
}

func parseChannel(digits string) (uint8, error) {
	n, err := strconv.ParseUint(digits, 10, 8)
	if err != nil {
		return 0, fmt.Errorf("%q is no channel: 0 to 255", digits)
	}
	return uint8(n), nil
}

// ParseDecimals reads texts like BTC-USD=2,5: a feed symbol, and the decimals of its prices and
// quantities.
func ParseDecimals(texts []string) (map[string]book.Decimals, error) {
	all := map[string]book.Decimals{}
	for _, text := range texts {
		symbol, numbers, _ := strings.Cut(text, "=")
		first, second, _ := strings.Cut(numbers, ",")
		price, err := strconv.ParseInt(first, 10, 8)
		quantity, other := strconv.ParseInt(second, 10, 8)
		all[symbol] = book.MakeDecimals(int(price), int(quantity))
		if err != nil || other != nil || !all[symbol].Valid() {
			return nil, fmt.Errorf("--decimals %q: write it like BTC-USD=2,5, with at most %d for prices and %d for quantities",
				text, book.MaxPriceDecimals, book.MaxQuantityDecimals)
		}
	}
	return all, nil
}

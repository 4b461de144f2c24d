package listing

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"iter"
	"regexp"
	"strconv"
	"strings"

	"exchange/book"
)

// MaxName is the longest symbol, base or quote, in bytes.
const MaxName = book.MaxName

var currencyCode = regexp.MustCompile(`^[A-Za-z0-9._]{1,20}$`)

// OnFeed returns the instrument's name on ITCH and OUCH. A change record may leave Symbol empty.
func (t Terms) OnFeed() string { return cmp.Or(t.Symbol, t.Name) }

// ownFeedSymbol returns the name on ITCH and OUCH if it differs from Name.
func (t Terms) ownFeedSymbol() string {
	if t.Symbol == t.Name {
		return ""
	}
	return t.Symbol
}

// Currencies returns the traded currency and that of prices: as listed, or else the halves of a
// symbol like EUR/USD or DOGE-USDT. An empty base is the instrument itself, an empty quote the
// market's currency. Both agree with what the instrument's trades move.
func (t Terms) Currencies() (base, quote string) {
	if base, quote, certain := book.SplitPair(t.Name); certain && t.likeShare() {
		return base, quote
	}
	return t.idCurrencies()
}

// idCurrencies returns the currencies that the product id is made of. An instrument like a share
// has none: earlier releases could list it, and its clients rely on its product id.
func (t Terms) idCurrencies() (base, quote string) {
	if t.likeShare() {
		return "", ""
	}
	base, quote, _ = book.SplitPair(t.Name)
	return cmp.Or(t.Base, base), cmp.Or(t.Quote, quote)
}

// likeShare reports whether the instrument has nothing but a short symbol, and the decimals of
// shares.
func (t Terms) likeShare() bool {
	return t.Decimals.WithFee(0) == 0 && t.ownFeedSymbol() == "" && t.Base == "" && t.Quote == ""
}

// Product returns the halves of the instrument's id on REST and WebSocket. Trading libraries
// divide the id at a dash, so the base has none. An empty base leaves the id to the feed symbol.
func (t Terms) Product() (base, quote string) {
	base, quote = t.idCurrencies()
	if base == "" && !t.likeShare() {
		base = strings.NewReplacer("-", "_", "/", "_").Replace(t.Name)
	}
	return base, quote
}

// IDHalves returns the two halves of the product id, in a market with a currency. For an instrument
// like a share, they may differ from the currencies that its trades move.
func (t Terms) IDHalves(currency string) (base, quote string) {
	base, quote = t.Product()
	if first, rest, _ := strings.Cut(t.Name, "-"); base == "" && first != "" && rest != "" {
		return first, rest
	}
	return cmp.Or(base, t.Name), cmp.Or(quote, currency)
}

// ProductID returns the instrument's id on REST and WebSocket, in a market with a currency.
func (t Terms) ProductID(currency string) string {
	base, quote := t.IDHalves(currency)
	return base + "-" + quote
}

func (set *Set) product(t Terms) string { return t.ProductID(set.currency) }

// validSymbol allows no byte that FIX or the padding of ITCH would misread. Only short symbols may
// have bytes beyond ASCII.
func validSymbol(symbol string, longest int) bool {
	return symbol != "" && len(symbol) <= longest && !strings.ContainsFunc(symbol, func(r rune) bool {
		return r <= ' ' || r == '=' || r > '~' && len(symbol) > book.MaxSymbol
	})
}

const symbolHint = "use 1 to %d ASCII characters, without blanks and ="

func (p *parser) name(text string) error {
	p.Name = text
	if !validSymbol(text, MaxName) {
		return &Error{p.key, fmt.Sprintf("symbol %q: "+symbolHint, text, MaxName)}
	}
	return nil
}

func (p *parser) feedSymbol(text string) error {
	p.Symbol = text
	if text != "" && !validSymbol(text, book.MaxSymbol) {
		return p.invalid(text, symbolHint, book.MaxSymbol)
	}
	return nil
}

func (p *parser) currency(code *string, text string) error {
	*code = text
	if text != "" && !currencyCode.MatchString(text) {
		return p.invalid(text, "use 1 to %d letters, digits, points and underscores", MaxName)
	}
	return nil
}

// checkProduct refuses a new instrument whose product id is taken. The id depends on its decimals.
func (set *Set) checkProduct(s *Spec, t Terms) error {
	// Short symbols that give one id have always been accepted. The second one gets a longer id.
	if other, taken := set.products[set.product(t)]; taken && !t.likeShare() {
		return s.invalid("base", s.Base, "%s has the product id %s too; set another base", other, set.product(t))
	}
	return nil
}

// FeedSymbols yields the default feed symbols of a name, of which an instrument gets the first free
// one. A short name has only itself. A long name has its first 8 characters without separators, and
// then without end the first 4 with checksums of the name.
func FeedSymbols(name string) iter.Seq[string] {
	return func(yield func(string) bool) {
		if len(name) <= book.MaxSymbol {
			yield(name)
			return
		}
		const checksums = 36 * 36 * 36 * 36
		short := cmp.Or(strings.NewReplacer("-", "", "/", "", "_", "").Replace(name), name)
		symbol := short[:min(len(short), book.MaxSymbol)]
		for sum := int64(crc32.ChecksumIEEE([]byte(name))); yield(symbol); sum++ {
			symbol = short[:min(len(short), 4)] + strings.ToUpper(strconv.FormatInt(sum%checksums, 36))
		}
	}
}

func (set *Set) defaultFeedSymbol(name string) (symbol string) {
	for symbol = range FeedSymbols(name) {
		if set.feedSymbols[symbol] == "" {
			break
		}
	}
	return symbol
}

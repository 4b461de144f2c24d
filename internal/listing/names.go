package listing

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"regexp"
	"strconv"
	"strings"

	"exchange/book"
)

// MaxName is the longest symbol, base or quote, in bytes.
const MaxName = book.MaxName

var currencyCode = regexp.MustCompile(`^[A-Za-z0-9._]{1,20}$`)

// OnFeed is the instrument's name on ITCH and OUCH.
func (t Terms) OnFeed() string { return cmp.Or(t.FeedSymbol, t.Symbol) }

// Currencies gives what is traded and what prices are in: as listed, or else the halves of a symbol
// like EUR/USD or DOGE-USDT. An empty base is the instrument itself, an empty quote the market's
// currency. An instrument like a share has neither: earlier releases could list it, and its clients
// rely on its currency and its product id.
func (t Terms) Currencies() (base, quote string) {
	if t.likeShare() {
		return "", ""
	}
	base, quote, _ = book.SplitPair(t.Symbol)
	return cmp.Or(t.Base, base), cmp.Or(t.Quote, quote)
}

// AsPair sets the base and the quote of a new instrument that is named like a pair, but would be
// listed like a share. It is for an operator's command: a file may be that of an earlier release.
func (s Spec) AsPair() Spec {
	base, quote, certain := book.SplitPair(s.Symbol)
	if !certain {
		return s
	}
	if t, err := NewSet("", nil).Resolve(s); err == nil && t.likeShare() {
		s.Base, s.Quote = base, quote
	}
	return s
}

// likeShare tells whether the instrument has nothing but a short symbol, and the decimals of
// shares.
func (t Terms) likeShare() bool {
	return t.Decimals == 0 && t.FeedSymbol == "" && t.Base == "" && t.Quote == ""
}

// Product gives the halves of the instrument's id on REST and WebSocket. Trading libraries divide
// the id at a dash, so the base has none. An empty base leaves the id to the feed symbol.
func (t Terms) Product() (base, quote string) {
	if base, quote = t.Currencies(); base == "" && !t.likeShare() {
		base = strings.NewReplacer("-", "_", "/", "_").Replace(t.Symbol)
	}
	return base, quote
}

func (set *Set) product(t Terms) string {
	base, quote := t.Product()
	if first, rest, _ := strings.Cut(t.Symbol, "-"); base == "" && first != "" && rest != "" {
		return t.Symbol
	}
	return cmp.Or(base, t.Symbol) + "-" + cmp.Or(quote, set.currency)
}

// validSymbol allows no byte that FIX or the padding of ITCH would misread. Only short symbols may
// have bytes beyond ASCII.
func validSymbol(symbol string, longest int) bool {
	return symbol != "" && len(symbol) <= longest && !strings.ContainsFunc(symbol, func(r rune) bool {
		return r <= ' ' || r == '=' || r > '~' && len(symbol) > book.MaxSymbol
	})
}

// names gives the terms of a new instrument with its names alone.
func (set *Set) names(s *Spec) (Terms, error) {
	t := Terms{Symbol: s.Symbol, FeedSymbol: s.FeedSymbol, Base: s.Base, Quote: s.Quote}
	const characters = "use 1 to %d ASCII characters, without blanks and ="
	const code = "use 1 to %d letters, digits, points and underscores"
	switch {
	case !validSymbol(s.Symbol, MaxName):
		return t, &Error{"symbol", fmt.Sprintf("symbol %q: "+characters, s.Symbol, MaxName)}
	case s.FeedSymbol != "" && !validSymbol(s.FeedSymbol, book.MaxSymbol):
		return t, s.fault("feed_symbol", s.FeedSymbol, characters, book.MaxSymbol)
	case s.Base != "" && !currencyCode.MatchString(s.Base):
		return t, s.fault("base", s.Base, code, MaxName)
	case s.Quote != "" && !currencyCode.MatchString(s.Quote):
		return t, s.fault("quote", s.Quote, code, MaxName)
	case s.FeedSymbol == s.Symbol:
		t.FeedSymbol = ""
	case s.FeedSymbol == "" && len(s.Symbol) > book.MaxSymbol:
		t.FeedSymbol = set.freeFeedSymbol(s.Symbol)
	}
	if other, taken := set.feedSymbols[t.OnFeed()]; taken {
		return t, s.fault("feed_symbol", t.OnFeed(), "%s has that name on the feed; set another feed_symbol", other)
	}
	return t, nil
}

// checkProduct refuses a new instrument whose product id is taken. The id depends on its decimals.
func (set *Set) checkProduct(s *Spec, t Terms) error {
	// Short symbols that give one id have always been accepted. The second one gets a longer id.
	if other, taken := set.products[set.product(t)]; taken && !t.likeShare() {
		return s.fault("base", s.Base, "%s has the product id %s too; set another base", other, set.product(t))
	}
	return nil
}

// freeFeedSymbol makes a feed symbol of a long name: its first 8 characters without separators, or
// if those are taken, the first 4 and a checksum of the name.
func (set *Set) freeFeedSymbol(name string) string {
	const checksums = 36 * 36 * 36 * 36
	short := cmp.Or(strings.NewReplacer("-", "", "/", "", "_", "").Replace(name), name)
	symbol := short[:min(len(short), book.MaxSymbol)]
	for sum := int64(crc32.ChecksumIEEE([]byte(name))); set.feedSymbols[symbol] != ""; sum++ {
		symbol = short[:min(len(short), 4)] + strings.ToUpper(strconv.FormatInt(sum%checksums, 36))
	}
	return symbol
}

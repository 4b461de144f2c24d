package reference

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/shopspring/decimal"
)

// An instrument's decimals and currencies are final. So a list is refused if it may mean something
// else than what would be read.

// lookalikes has the words of headers that suggest a setting.
var lookalikes = []struct {
	key   string
	words *regexp.Regexp
}{
	{"lot", regexp.MustCompile(`\b(round|board|min|odd)?lots?(size)?\b|` +
		`\b(qty|quantity|size|amount|volume|base|order|trading|trade) (increment|step|precision|decimals|multiple|unit)|` +
		`\bmin(imum)? (order |trade )?(qty|quantity|size|amount)\b`)},
	{"quote", regexp.MustCompile(`currency|\b(ccy|curr?|crncy|w(ä|ae)hrung|devise|quote (coin|token|symbol|unit))\b`)},
}

var wordBreaks = regexp.MustCompile(`(\p{Ll})(\p{Lu})|[^\p{L}]+`)

// checkIgnored refuses a column that is not read and looks like a setting which no column gives.
func (t *table) checkIgnored() error {
	for _, header := range t.ignored {
		words := strings.ToLower(wordBreaks.ReplaceAllString(header, "$1 $2"))
		for _, l := range lookalikes {
			if l.words.MatchString(words) && !slices.Contains(t.keys, l.key) {
				return fmt.Errorf("line %d: the column %q looks like %s but would not be read, and decimals and "+
					"currencies are final; name it %[3]s, or delete it", t.above+1, header, l.key)
			}
		}
	}
	return nil
}

var totalsWord = regexp.MustCompile(`^(grand|sub|zwischen|gesamt)?(totals?|totale|totaal|sums?|summe|somme|gesamt|ergebnis)$`)

// checkTotals refuses a row of totals. A word like TOTAL in capitals may be a symbol, so such a row
// must also have the sum of the ticks above it, or nothing else.
func checkTotals(rows []Row) error {
	var sum decimal.Decimal
	for i, row := range rows {
		symbol := row.Settings["symbol"]
		tick, err := decimal.NewFromString(row.Settings["tick"])
		if totalsWord.MatchString(plainHeader(symbol)) &&
			(symbol != strings.ToUpper(plainHeader(symbol)) || err != nil && len(row.Settings) == 1 || i > 1 && tick.Equal(sum)) {
			return fmt.Errorf("line %d: %q is a row of totals, and no instrument; delete the row", row.Line, symbol)
		}
		sum = sum.Add(tick)
	}
	return nil
}

var percentage = regexp.MustCompile(`^(\d+)(?:[.,](\d+))?[ \x{a0}\x{202f}]*%$`)

// plainPercentages rewrites cells like "7,50 %" with a decimal point and without a blank.
func plainPercentages(rows []Row) {
	for _, row := range rows {
		for key, text := range row.Settings {
			if parts := percentage.FindStringSubmatch(text); parts != nil {
				row.Settings[key] = strings.TrimSuffix(parts[1]+"."+strings.TrimRight(parts[2], "0"), ".") + "%"
			}
		}
	}
}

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
	{"lot", regexp.MustCompile(`\b(round|board|min|odd)?lots?(size|sz)?\b|\blosgr|^ *step *$|` +
		`\b(qty|quantity|size|amount|volume|base|order|trading|trade) ` +
		`(increment|step|tick|precision|scale|decimals|multiple|unit)|\bunit of trad|` +
		`\bmin(imum)? (order |trade )?(qty|quantity|size|amount)\b`)},
	{"quote", regexp.MustCompile(`currency|\b(ccy|curr?|crncy|w(ä|ae)hrung|devise|divisa|moneda|valuta)\b|` +
		`\b(quote|counter|settle(ment)?) (asset|coin|token|symbol|unit)\b|\b(quoted|priced|denominated|settled) in\b`)},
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

var totalsWord = regexp.MustCompile(`^(grand|sub|zwischen|gesamt|ins)?` +
	`(totals?|totale|totaal|totaux|totalgeneral|sums?|summe|somme|suma|gesamt|ergebnis|average|mittelwert|count)$`)

// checkTotals refuses a row of totals. A word like TOTAL in capitals may be a symbol, so such a row
// must also have the sum of the ticks or of the lots above it, or nothing else. A row with another
// word, written like Overall, must have both sums.
func checkTotals(rows []Row) error {
	sums := map[string]decimal.Decimal{}
	for i, row := range rows {
		symbol, summed := row.Settings["symbol"], 0
		for _, key := range []string{"tick", "lot"} {
			number, err := decimal.NewFromString(row.Settings[key])
			if err == nil && number.Equal(sums[key]) && (i > 1 || symbol == "TOTAL") {
				summed++
			}
			sums[key] = sums[key].Add(number)
		}
		word := plainHeader(symbol)
		if totalsWord.MatchString(word) && (symbol != strings.ToUpper(word) || len(row.Settings) == 1 || summed > 0) ||
			summed == 2 && symbol != strings.ToUpper(symbol) && symbol != strings.ToLower(symbol) {
			return fmt.Errorf("line %d: %q is a row of totals, not an instrument; delete the row", row.Line, symbol)
		}
	}
	return nil
}

var percentage = regexp.MustCompile(`^(-?\d+)(?:[.,](\d+))?[ \x{a0}\x{202f}]*%$`)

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

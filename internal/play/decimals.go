package play

import (
	"fmt"
	"regexp"
	"strings"
)

// decimalSign is the sign that a CSV file with semicolons or tabs has last used before decimals; 0:
// it is not known. Spreadsheets put the other sign between thousands, so 2,000 alone could be 2.
type decimalSign byte

// signOf returns the sign to assume at the beginning of a file with a separator.
func signOf(separator rune) decimalSign {
	if separator == '\t' {
		return '.'
	}
	return 0
}

var (
	numberColumns = [...]int{columnTime, columnQuantity, columnPrice}
	likeThousands = regexp.MustCompile(`^[1-9]\d{0,2}[.,]\d{3}$`)
)

// usePoints writes a row's numbers with decimal points. It refuses a number that may have a sign
// between its thousands.
func (s *decimalSign) usePoints(r *row) error {
	for _, column := range numberColumns {
		if at := strings.LastIndexAny(r[column], ".,"); at >= 0 && !likeThousands.MatchString(r[column]) {
			*s = decimalSign(r[column][at])
		}
	}
	for _, column := range numberColumns {
		text := r[column]
		if likeThousands.MatchString(text) && decimalSign(text[len(text)-4]) != *s {
			return fmt.Errorf("%s %q may be thousands or have decimals; write %s or %s0",
				columnNames[column], text, text[:len(text)-4]+text[len(text)-3:], text)
		}
		r[column] = strings.Replace(text, ",", ".", 1)
	}
	return nil
}

package fix

import "testing"

func TestADateHasOnlyDigits(t *testing.T) {
	const date = "20270115"
	if days, ok := parseDate([]byte(date)); !ok || days != 20833 {
		t.Errorf("%s: day %d, %v", date, days, ok)
	}
	for i := range date {
		text := []byte(date)
		text[i] = 'A'
		if _, ok := parseDate(text); ok {
			t.Errorf("%s is accepted", text)
		}
	}
}

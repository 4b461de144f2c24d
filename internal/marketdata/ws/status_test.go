package ws

import (
	"bytes"
	"testing"
)

func TestTheStatusHasTheReferencePriceInEffect(t *testing.T) {
	var price int64
	m := NewMarket(Config{Day: midnight(), Tick: ticks, ReferencePrice: func(string) int64 { return price }})
	openVenue().pump(t, m)
	for units, want := range map[int64]string{50_0000: `"reference_price":"50.00"`, 59_0000: `"reference_price":"59.00"`} {
		price = units
		if status := m.Status(); !bytes.Contains(status, []byte(want)) {
			t.Errorf("%s is not in %s", want, status)
		}
	}
}

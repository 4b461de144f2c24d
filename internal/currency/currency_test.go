package currency

import (
	"slices"
	"testing"
)

func TestIsFiat(t *testing.T) {
	if !slices.IsSorted(fiat) {
		t.Error("the codes are not in alphabetical order")
	}
	for code, want := range map[string]bool{"USD": true, "eur": true, "ZWG": true, "BTC": false, "USDT": false} {
		if IsFiat(code) != want {
			t.Errorf("IsFiat(%q) is not %v", code, want)
		}
	}
}

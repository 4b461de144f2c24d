package fixedpoint

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/shopspring/decimal"
)

func TestParseNeverRounds(t *testing.T) {
	for _, c := range []struct {
		text   string
		places int
		units  int64
		status Status
	}{
		{"650000", 2, 65_000_000, Exact},
		{"0.00001", 5, 1, Exact},
		{"0.000010000", 5, 1, Exact},
		{".5", 1, 5, Exact},
		{"-5.", 0, -5, Exact},
		{"0.000000000000000001", 18, 1, Exact},
		{"0.000019", 5, 1, Inexact},
		{"1.5", 0, 1, Inexact},
		{"1", 18, 0, TooLarge},
		{"18446744073709551617", 0, 0, TooLarge},
		{"", 2, 0, Malformed},
		{".", 2, 0, Malformed},
		{"1e3", 2, 0, Malformed},
		{"1,5", 2, 0, Malformed},
		{"1.2.3", 2, 0, Malformed},
	} {
		if units, status := Parse([]byte(c.text), c.places); units != c.units || status != c.status {
			t.Errorf("%q with %d places: %d, status %d; want %d, status %d", c.text, c.places, units, status, c.units, c.status)
		}
	}
}

func TestAppendAgreesWithALibrary(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		places := r.IntN(MaxPlaces + 1)
		least, units := r.IntN(places+1), r.Int64()>>r.IntN(64)
		units -= units % One(r.IntN(places+1))
		if r.IntN(4) == 0 {
			units = -units
		}
		want := decimal.New(units, int32(-places)).StringFixed(int32(max(least, Needed(units, places))))
		if got := Format(units, places, least); got != want {
			t.Fatalf("%d with %d places, at least %d: %s, want %s", units, places, least, got, want)
		}
		if back, status := Parse([]byte(want), places); max(units, -units) < 1e18 && (back != units || status != Exact) {
			t.Fatalf("%s with %d places reads as %d, status %d", want, places, back, status)
		}
	}
	if got := string(AppendUnsigned(nil, math.MaxUint64, 5, 0)); got != "184467440737095.51615" {
		t.Errorf("the largest sum: %s", got)
	}
}

func TestNothingIsAllocated(t *testing.T) {
	buf := make([]byte, 0, 64)
	if n := testing.AllocsPerRun(10, func() { Parse(Append(buf, 123456789012, 10, 2), 10) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

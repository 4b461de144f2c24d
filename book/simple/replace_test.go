package simple

import (
	"errors"
	"testing"
)

// A stop without a limit price must be replaced with AnyPrice, and may have ended meanwhile.
func TestReplacingAnEndedStopSaysThatItIsNotOpen(t *testing.T) {
	b, err := New("0.01", 10)
	if err != nil {
		t.Fatal(err)
	}
	stop, err := b.EnterStop(Buy, 10, AnyPrice, "10.00", 0)
	if err = errors.Join(err, b.Cancel(stop.ID)); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Replace(stop.ID, 5, AnyPrice); !errors.Is(err, ErrNotOpen) {
		t.Errorf("the error is %v", err)
	}
}

package fix

import (
	"fmt"
	"testing"

	"exchange/book"
)

// A drop copy can get a changed quote before a fill of the same command, whose ExecID is lower.
func TestACopyOfAQuoteHidesNoFill(t *testing.T) {
	place := func(execID string) ([]byte, reportPlace) {
		r := Received{MsgType: [2]byte{'8'}}
		r.ExecIDLen = uint8(copy(r.ExecID[:], execID))
		key, at, _ := placeOf(nil, &r)
		return key, at
	}
	var seen seenReports
	quote := fmt.Sprint("20-1-", book.FirstQuiet)
	seen.add(place("10-1-5"))
	seen.add(place(quote))
	if !seen.has(place(quote)) || seen.has(place("20-1-6")) {
		t.Errorf("the runs are %v", seen.runs)
	}
}

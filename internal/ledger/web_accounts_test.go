package ledger

import (
	"math"
	"testing"

	"exchange/book"
)

func TestASearchForAnAccountIsBounded(t *testing.T) {
	q := WebQuery{Account: book.MakeClientID("eve"), High: math.MaxUint64, To: math.MaxInt64, Limit: 1}
	s := q.search(fills)
	other := appendItem(nil, sortKey{1, 0}, 1, fillBytes(&book.WebFill{Account: book.MakeClientID("evelyn")}))
	offered := 0
	for offered <= maxPassed && s.offer(other, false) {
		offered++
	}
	if offered != maxPassed || len(s.found) != 0 || s.overlaps(&itemRange{Last: sortKey{9, 0}}) {
		t.Errorf("the search has taken %d items, and found %d", offered, len(s.found))
	}
}

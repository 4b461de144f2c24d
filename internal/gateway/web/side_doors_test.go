package web

import (
	"testing"

	"exchange/book"
)

func TestBothSizeAndFundsMustReachTheMinimumValue(t *testing.T) {
	r := newReplica(t)
	r.propose(book.InstrumentChange{Op: book.OpChange,
		InstrumentSpec: book.InstrumentSpec{Name: "ABC", Tick: 100, Lot: 1, MinValue: 50_0000}})
	r.expect(r.ann, post(`"side":"sell","price":"10","size":"100"`), 200)
	r.expect(r.ann, post(`"side":"buy","price":"9","size":"100"`), 200)
	for _, terms := range []string{
		`"side":"buy","size":"4","funds":"500"`,
		`"side":"sell","size":"4","funds":"500"`,
		`"side":"buy","size":"50","funds":"40"`,
		`"side":"buy","size":"50","funds":"40","stop_price":"11"`,
	} {
		r.expect(r.bob, post(`"type":"market",`+terms), 400, "min_value")
	}
	r.expect(r.bob, post(`"type":"market","side":"buy","size":"5","funds":"500"`), 200, `"filled_size":"5"`)
}

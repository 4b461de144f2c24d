package web

import (
	"encoding/json"
	"math/big"
	"strings"
	"testing"
)

// The parser reads what encoding/json reads, and an order that passes has exactly the price and the
// size that were written.
func FuzzNewOrder(f *testing.F) {
	for _, fields := range []string{
		`"side":"buy","price":"9.50","size":10,"client_oid":"a\u0062","post_only":true`,
		`"side":"sell","type":"market","funds":1.5E+2, "stp" : "co", "price":null`,
		`"side":"sell","price":95e-1,"size":"1","stop_price":"9","time_in_force":"GTT","expire_time":"2030-01-01"`,
		`"\ud800\"":"\\","a":{"b":[1]}`,
	} {
		f.Add(`{"product_id":"ABC-USD",` + fields + "}")
	}
	g := newReplica(f).g
	f.Fuzz(func(t *testing.T, body string) {
		p, bad := params{}.appendJSON(body)
		if bad != nil {
			return
		}
		var want map[string]any
		decoder := json.NewDecoder(strings.NewReader(body))
		decoder.UseNumber()
		if decoder.Decode(&want) != nil || want == nil {
			t.Fatal("it is no JSON object")
		}
		got := map[string]string{}
		for _, p := range p {
			got[p.name] = p.value
		}
		for name, value := range want {
			if text, is := value.(string); is && got[name] != text || len(got) != len(want) {
				t.Fatalf("got %q, want %q", got, want)
			}
		}
		c, bad := g.newOrder(&p, "")
		if bad != nil || g.product(c.Instrument).id != "ABC-USD" {
			return
		}
		for name, value := range map[string]*big.Rat{"price": big.NewRat(c.Price, 100), "size": big.NewRat(c.Qty, 1)} {
			text, _ := json.Marshal(want[name])
			if written, is := new(big.Rat).SetString(strings.Trim(string(text), `"`)); is && written.Cmp(value) != 0 {
				t.Fatalf("%s is %v, want %v", name, value, written)
			}
		}
	})
}

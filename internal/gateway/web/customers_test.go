package web

import (
	"fmt"
	"strings"
	"testing"

	"exchange/book"
)

// withOmnibus makes ANN an omnibus participant. Her customers eve and max have the orders 1 and 2.
func withOmnibus(t *testing.T) *replica {
	r := newReplica(t)
	r.propose(book.ParticipantTerms{Name: "ANN", AccountTerms: book.AccountTerms{Omnibus: true}})
	for _, account := range []string{"eve", "max"} {
		r.expect(r.ann, post(fmt.Sprintf(`"side":"buy","price":"9","size":"5","account":%q,"client_oid":%[1]q`, account)),
			200, `"account":"`+account)
	}
	return r
}

func (r *replica) expectAccounts(target, want string) {
	r.t.Helper()
	var got []string
	items, _ := r.expect(r.ann, "GET "+target, 200).value.([]any)
	for _, item := range items {
		got = append(got, fmt.Sprint(item.(map[string]any)["account"]))
	}
	if strings.Join(got, " ") != want {
		r.t.Errorf("GET %s: got the accounts %v, want %s", target, got, want)
	}
}

func TestCustomersTradeWithEachOther(t *testing.T) {
	r := withOmnibus(t)
	s := r.subscribe(r.ann, nil)
	s.expect("subscriptions")
	r.expect(r.ann, post(`"side":"sell","price":"9","size":"2","account":"<\"\\>"`), 200, `"filled_size":"2"`)
	s.expect(`received account=<"\>`, "match account=eve", `match account=<"\>`, `done account=<"\>`)
	r.expect(r.ann, post(`"side":"sell","price":"9","size":"1","account":"eve"`), 200, `"filled_size":"0"`, "canceled")
	r.expect(r.ann, post(`"side":"buy","price":"8","size":"1","account":"0"`), 200)
	r.expectAccounts("/fills", `<"\> eve`)
	r.expectAccounts("/fills?account=eve", "eve")
	r.expectAccounts("/orders?account=eve", "eve")
	r.expectAccounts("/orders?account=0", "0")
	r.expectAccounts("/orders?account=nobody", "")
	r.expectAccounts("/orders?account=eve&status=all", "eve eve")
	r.expect(r.ann, "DELETE /orders?account=eve", 200, `["`+idOf(1)+`"]`)
	r.expect(r.ann, "DELETE /orders/client:max?account=max", 200)
	r.expectAccounts("/orders", "0")
}

func TestNoFilterOfAnOmnibusParticipantIsIgnored(t *testing.T) {
	r := withOmnibus(t)
	order := `"side":"buy","price":"9","size":"5",`
	for request, want := range map[string]string{
		"DELETE /orders?profile_id=Q":                               "use account",
		"DELETE /orders?profile_id=":                                "use account",
		"GET /fills?profile_id=0":                                   "use account",
		"DELETE /orders?account=":                                   "1 to 40",
		"GET /orders?account=":                                      "1 to 40",
		"GET /orders?account=eve&account=0":                         "only once",
		"GET /accounts/USD?account=eve":                             "no balances",
		"DELETE /orders/client:eve?customer=max":                    "unknown",
		"GET /orders/client:eve?customer=max":                       "unknown",
		post(order + `"account":"max","client_oid":"eve"`):          "another account",
		post(order + `"client_oid":"eve"`):                          "another account",
		post(order + `"account":"a\u0001b"`):                        "1 to 40",
		post(order + `"account":"` + strings.Repeat("x", 41) + `"`): "1 to 40",
	} {
		r.expect(r.ann, request, 400, want)
	}
	r.expect(r.ann, "GET /orders/client:eve?account=max", 404)
	r.expect(r.ann, "DELETE /orders/client:eve?account=max", 404)
	r.subscribe(r.ann, map[string]any{"account": "eve"}).expect("error reason=account")
	r.expect(r.ann, post(order+`"account":"eve","client_oid":"eve"`), 200, idOf(1))
	r.expectAccounts("/orders?profile_id="+profileID("ANN"), "max eve")
	r.expect(r.bob, "DELETE /orders?profile_id=Q", 200)
	r.expect(r.bob, "GET /orders?account=", 200)
}

func TestACancelWithAnAccountReachesAWaitingOrder(t *testing.T) {
	for account, status := range map[string]int{"eve": 200, "max": 404} {
		t.Run(account, func(t *testing.T) {
			r := newReplica(t)
			r.expect(r.ann, post(`"side":"sell","price":"10","size":"5000"`), 200)
			r.expect(r.bob, post(`"side":"buy","price":"0.50","size":"1"`), 200)
			ann, bob := r.directory.WebSession("ANN"), r.directory.WebSession("BOB")
			waits := book.Command{Session: bob, ClientID: book.MakeClientID("waits")}
			waits.SetAccount(book.MakeClientID("eve"))
			for _, c := range []book.Command{
				{Session: ann, ClientID: book.MakeClientID("iceberg"), Side: book.Sell, Display: 1},
				{Session: ann, ClientID: book.MakeClientID("large")},
				waits,
			} {
				c.Kind, c.Protocol, c.Instrument, c.Price, c.Qty = book.Enter, book.Web, 1, 100, 1000
				r.applyUnreleased(c)
			}
			r.expect(r.bob, "DELETE /orders/client:waits?account="+account, status)
		})
	}
}

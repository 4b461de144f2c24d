package web

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/apikey"
)

func TestRequestsOfTypedLibraries(t *testing.T) {
	r := newReplica(t)
	const zero = `"0001-01-01T00:00:00Z"`
	for fields, want := range map[string]string{
		// go-coinbasepro
		`"type":"limit","size":"1","price":"9","id":"","done_at":` + zero + `,"created_at":` + zero: `"status":"open"`,
		// coinbasepro-csharp
		`"size":1.0,"price":9.00,"type":"limit","time_in_force":"GTC","cancel_after":"min","post_only":true`: `"post_only":true`,
		`"size":1.0,"type":"market","time_in_force":"GTC","cancel_after":"min","post_only":false`:            `"time_in_force":"GTC"`,
		// coinbase-pro-rs
		`"client_oid":null,"type":"limit","price":9.0,"size":1.0,"post_only":false`: `"size":"1"`,
		// any structure without optional fields
		`"type":"market","size":"1","price":"0","funds":0,"stop":"","stop_price":"0.00","settled":false`:  `"type":"market"`,
		`"size":"2","price":"9","max_floor":0,"expire_time":` + zero + `,"client_oid":"` + zeroUUID + `"`: `"size":"2"`,
		`"size":"3","price":"9","client_oid":"` + zeroUUID + `"`:                                          `"size":"3"`,
	} {
		r.expect(r.ann, post(`"side":"buy",`+fields), 200, want)
	}
	for _, fields := range []string{`"id":"7"`, `"created_at":"2026-01-01T00:00:00Z"`, `"settled":true`,
		`"time_in_force":"GTC","cancel_after":"hour"`} {
		r.expect(r.ann, post(`"side":"buy","size":"1","price":"9",`+fields), 400)
	}
	for _, query := range []string{"status%5B%5D=open&status%5B%5D=active", "status[0]=open&status[1]=done", "status=open,settled",
		"status=&product_id=&limit=0&after=&end_date=0001-01-01T00:00:00Z", "product_id=ABC-USD&product_id=ABC-USD"} {
		r.expect(r.ann, "GET /orders?"+query, 200, `"status":"open"`)
	}
	r.expect(r.ann, "GET /orders?product_id=ABC-USD&product_id=BTC-EUR", 400, "repeated")
	r.expect(r.ann, "DELETE /orders?product=", 400, "unknown")
	r.tradeOne()
	r.expect(r.ann, "GET /fills?order_id=", 200, `"usd_volume":"10"`)
}

func TestAccountsAndProfilesHaveUUIDs(t *testing.T) {
	r := newReplica(t)
	isUUID := regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`).MatchString
	account := r.expect(r.ann, "GET /accounts/USD", 200)
	fields := account.value.(map[string]any)
	if id, profile := fields["id"].(string), fields["profile_id"].(string); !isUUID(id) || !isUUID(profile) {
		t.Fatal(account.text)
	}
	r.expect(r.ann, fmt.Sprint("GET /accounts/", fields["id"]), 200, account.text)
	r.expect(r.bob, fmt.Sprint("GET /accounts/", fields["id"]), 404)
	r.expect(r.ann, post(`"side":"buy","size":"1","price":"9"`), 200, fmt.Sprintf(`"profile_id":%q`, fields["profile_id"]))
}

// Each client_oid is refused, or finds its own order, whether the path has it escaped or as it is.
func TestAClientOIDFindsItsOwnOrder(t *testing.T) {
	r := newReplica(t)
	for _, oid := range []string{"a?b", "a#b", "a%41", "a/../b", "a/.", "a$$"} {
		r.expect(r.ann, post(`"side":"buy","size":"1","price":"9","client_oid":"`+oid+`"`), 400, "client_oid must not have")
	}
	oids := []string{"a", "a/", "a//", "/a", "a/b", "50%", "%zz", "a+b", "a;b", "a$", "..", "client:a", "<a>", "0", "false"}
	for _, oid := range oids {
		r.expect(r.ann, post(`"side":"buy","size":"1","price":"9","client_oid":"`+oid+`"`), 200)
	}
	for i, oid := range oids {
		r.expect(r.ann, "GET /orders/client:"+url.PathEscape(oid), 200, idOf(uint64(i+1)))
		target := "/orders/client:" + oid
		r.send(r.ann, "DELETE /orders/client:x", func(q *http.Request) {
			q.Header = r.ann.Headers(now, "DELETE", target, "")
			q.URL.Opaque = strings.NewReplacer("<", "%3C", ">", "%3E").Replace(target)
		}).expect(t, target, 200)
		r.expect(r.ann, "GET /orders/"+idOf(uint64(i+1)), 200, `"status":"done"`)
	}
}

func TestAStopWaits(t *testing.T) {
	r := newReplica(t)
	waiting := post(`"side":"sell","type":"market","size":"1","stop_price":"12","client_oid":"early"`)
	r.expect(r.ann, waiting, 200, `"status":"active"`)
	r.tradeOne()
	r.expect(r.ann, waiting, 200, idOf(1))
	r.expect(r.ann, post(`"side":"sell","type":"market","size":"1","stop_price":"12"`), 400, "would come in at once")
	r.expect(r.ann, post(`"side":"buy","size":"1","price":"9","stop_price":"9"`), 400, "would come in at once")
	r.expect(r.ann, post(`"side":"sell","type":"market","size":"1","stop_price":"12","stop":"loss"`), 200, `"status":"done"`)

	r.expect(r.bob, post(`"side":"buy","type":"market","funds":"110","stop_price":"11","client_oid":"f","time_in_force":"GTC"`), 200,
		`"size":"10"`, `"status":"active"`, `"time_in_force":"GTC"`)
	r.expect(r.bob, post(`"side":"buy","type":"market","funds":"30","stop_price":"30"`), 200, `"time_in_force":"IOC"`)
	r.expect(r.bob, post(`"side":"buy","type":"market","funds":"110","stop_price":"11","time_in_force":"FOK"`), 400, "cannot be FOK")
	r.send(r.ann, post(`"side":"sell","price":"11","size":"1"`))
	r.send(r.ann, post(`"side":"sell","price":"20","size":"50"`))
	r.send(r.bob, post(`"side":"buy","price":"11","size":"1"`))
	r.expect(r.bob, "GET /orders/client:f", 200, `"filled_size":"5","executed_value":"100"`, `"status":"done"`)
}

func TestARouteThatIsNotOffered(t *testing.T) {
	r := newReplica(t)
	for _, request := range []string{"POST /withdrawals/crypto", "DELETE /address-book/1", "GET /accounts/USD/holds",
		"GET /products/volume-summary"} {
		method, path, _ := strings.Cut(request, " ")
		q, _ := http.NewRequest(method, r.url+path, nil)
		q.Header = r.ann.Headers(now, method, path, "")
		response, err := http.DefaultClient.Do(q)
		if err != nil {
			t.Fatal(err)
		}
		text := make([]byte, 200)
		n, _ := response.Body.Read(text)
		response.Body.Close()
		if response.StatusCode != 404 || !strings.Contains(string(text[:n]), "not offered") {
			t.Errorf("%s: %d %s", request, response.StatusCode, text[:n])
		}
	}
}

// go-coinbasepro subscribes with its whole structure of a message.
func TestASubscriptionWithEmptyFields(t *testing.T) {
	r := newReplica(t)
	r.subscribe(r.ann, map[string]any{"product_id": "", "product_ids": nil, "products": nil, "trade_id": 0, "sequence": 0,
		"time": "0001-01-01T00:00:00Z", "channels": []any{map[string]any{"name": "user", "product_ids": nil},
			map[string]any{"name": "matches", "product_ids": []string{"ABC-USD"}}},
	}).expect("subscriptions channels=user", "subscriptions channels=matches")
}

func TestCCXTGetsTheStateOfOpenOrders(t *testing.T) {
	for language, form := range map[string]string{
		"JavaScript": `{"type":"subscribe","channels":["user"],"timestamp":%v,"key":%q,"signature":%q,"passphrase":%q}`,
		"Go": `{"channels":["user"],"key":%[2]q,"passphrase":%[4]q,"product_ids":["ABC-USD"],"signature":%[3]q,` +
			`"timestamp":%[1]v,"type":"subscribe"}`,
	} {
		t.Run(language, func(t *testing.T) { followAsCCXT(t, form) })
	}
}

// followAsCCXT subscribes with a form that takes the timestamp, key, signature and passphrase.
func followAsCCXT(t *testing.T, form string) {
	r := newReplica(t)
	r.send(r.ann, post(`"side":"sell","price":"10","size":"10"`))
	s := r.subscribe(r.bob, map[string]any{"type": "unsubscribe"})
	s.expect("subscriptions")
	secret, _ := base64.StdEncoding.DecodeString(r.ann.Secret)
	signature := apikey.Sign(secret, fmt.Sprint(now.Unix()), "GET", verifyPath, nil)
	subscription := fmt.Appendf(nil, form, now.Unix(), r.ann.Key, signature, r.ann.Passphrase)
	if err := s.WriteMessage(1, subscription); err != nil {
		t.Fatal(err)
	}
	s.expect("subscriptions")
	r.send(r.bob, post(`"side":"buy","price":"10","size":"3"`))
	s.expect("received restated=true size=10 remaining_size=10 sequence=2", "match size=3 sequence=3")
	r.send(r.ann, post(`"side":"buy","price":"10","size":"2"`))
	s.expect("received", "change size=8 remaining_size=5", "received restated=true size=8 remaining_size=5", "done size=2")
	r.propose(book.TradeCancel{Match: 1})
	s.expect("trade_cancel", "received restated=true size=5 remaining_size=5", "match trade_id=1 size=0")
}

// coinbase-api adds a parameter body to each cancel, and it and the Go SDK may name market_type.
func TestUnknownParametersCannotWidenARequestForOneOrder(t *testing.T) {
	r := newReplica(t)
	for _, oid := range []string{"a", "b", "c"} {
		r.expect(r.ann, post(`"side":"buy","size":"1","price":"9","client_oid":"`+oid+`"`), 200)
	}
	const body = "?body=%5Bobject%20Object%5D"
	r.expect(r.ann, "GET /orders/"+idOf(1)+"?market_type=spot&other=1", 200, `"status":"open"`)
	r.expect(r.ann, "GET /orders?sorted_by=created_at&market_type=spot", 200, idOf(1))
	r.expect(r.ann, "GET /accounts/USD?other=1", 200)
	r.expect(r.ann, "GET /accounts?other=1", 400, "unknown")
	r.expect(r.ann, "DELETE /orders"+body, 400, "unknown")
	r.expect(r.ann, "DELETE /orders?market_type=futures", 400, "unknown")
	r.expect(r.ann, "DELETE /orders/"+idOf(1)+body+"&product_id=NO-USD", 404)
	r.expect(r.ann, "DELETE /orders/"+idOf(1)+body, 200)
	r.expect(r.ann, "DELETE /orders/client:b"+body, 200)
	r.expect(r.ann, "DELETE /orders?market_type=spot", 200, `["`+idOf(3)+`"]`)
}

package web

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"exchange/book"
)

func TestASignedRequestEntersAtMostOneOrder(t *testing.T) {
	for name, fields := range map[string]string{
		"open":  `"side":"buy","price":"9","size":"1"`,
		"ended": `"side":"buy","price":"9","size":"1","time_in_force":"IOC"`,
	} {
		t.Run(name, func(t *testing.T) {
			r, order := newReplica(t), post(fields)
			sendSignedAt := func(at time.Time) answer {
				return r.send(r.ann, order, func(q *http.Request) {
					q.Header = r.ann.Headers(at, "POST", "/orders", strings.TrimPrefix(order, "POST /orders "))
				})
			}
			first := sendSignedAt(now)
			first.expect(t, "the request", 200, idOf(1))
			if strings.Contains(first.text, "client_oid") {
				t.Errorf("the order has a client_oid: %s", first.text)
			}
			sendSignedAt(now).expect(t, "a copy", 400, "duplicate request", idOf(1))
			r.apply(book.Command{Kind: book.NewDay, ClientID: book.ClientID{'D', '2'}})
			sendSignedAt(now).expect(t, "a copy after the rollover", 400, "duplicate request", idOf(1))
			sendSignedAt(now.Add(time.Millisecond)).expect(t, "an equal order, signed anew", 200, idOf(2))
		})
	}
}

package web

import (
	"net/http"
	"testing"
	"time"

	"exchange/book"
	public "exchange/internal/marketdata/web"
)

// The replica has accepted the signature, and the key's removal is before the request in the log.
func TestARemovedKeyDoesNothingAtALaggingReplica(t *testing.T) {
	r := newReplica(t)
	r.expect(r.ann, post(`"side":"buy","price":"9","size":"1"`), 200)
	r.submitted = make(chan book.Command)
	removeFirst := func(id string) {
		c := <-r.submitted
		r.propose(book.APIKeyChange{APIKey: book.APIKey{ID: id}, Op: book.OpRemove})
		r.apply(c)
	}
	answers := make(chan answer)
	for _, request := range []string{post(`"side":"buy","price":"9","size":"1"`), "DELETE /orders", "DELETE /orders/" + idOf(1),
		"GET /orders", "GET /orders/" + idOf(1), "GET /fills", "GET /accounts", "GET /fees"} {
		key := r.addKey("ANN", true, 0)
		go func() { answers <- r.send(key, request) }()
		removeFirst(key.Key)
		(<-answers).expect(t, request, 401, "Invalid API Key")
	}
	s := r.subscribe(r.ann, map[string]any{"from_sequence": 0})
	removeFirst(r.ann.Key)
	s.expect("error message=Authentication")
	if r.m.Orders() != 1 || r.m.Resting() != 1 {
		t.Errorf("%d orders were accepted, and %d rest", r.m.Orders(), r.m.Resting())
	}
}

func TestReadsLeaveNothingInTheLog(t *testing.T) {
	r := newReplica(t)
	before, stranger := r.m.Index(), r.ann
	stranger.Key = "unknown"
	r.expect(r.ann, "GET /orders", 200)
	r.expect(r.ann, "GET /accounts", 200)
	r.expect(r.ann, "GET /fills?product_id=NONE-USD", 404)
	r.expect(stranger, "GET /orders", 401)
	r.subscribe(r.ann, nil).expect("subscriptions")
	if added := r.m.Index() - before; added != 0 {
		t.Errorf("the log has %d more commands", added)
	}
}

func TestRefusedRequestsCountAgainstTheRate(t *testing.T) {
	r := newReplica(t)
	key := r.addKey("ANN", false, 4) // the replica's clock stands still
	with := func(header string) func(*http.Request) { return func(q *http.Request) { q.Header.Set(header, "1") } }
	for range 10 { // anybody can send these
		r.send(key, "GET /fees", with("CB-ACCESS-PASSPHRASE")).expect(t, "a wrong passphrase", 401)
	}
	r.send(key, "GET /fees", with("CB-ACCESS-SIGN")).expect(t, "a wrong signature", 401)
	r.expect(key, "DELETE /orders", 401, "Forbidden")
	r.expect(key, "GET /orders?limit=none", 400)
	r.expect(key, "GET /orders", 200)
	r.expect(key, "GET /orders", 429)
}

func TestCancelsPassTheRate(t *testing.T) {
	r := newReplica(t)
	key := r.addKey("ANN", true, 1) // the replica's clock stands still
	r.expect(key, "GET /orders", 200)
	r.expect(key, "GET /orders", 429)
	r.expect(key, "DELETE /orders", 200)
	passed := 1
	for all := r.directory.Keys(); passed < 20_000 && r.g.cancelsOverRate(&signed{method: "DELETE"}, all.Find(key.Key)); {
		passed++
	}
	if passed != 10_060 {
		t.Errorf("%d cancels pass, want 10,060", passed)
	}
	r.expect(key, "DELETE /orders", 429)
}

func TestReadersGiveWayToAFirm(t *testing.T) {
	r := newReplica(t, func(s *public.Settings) { s.MaxConnections = 2 })
	read := func() subscriber { return r.subscribe(r.ann, map[string]any{"channels": []string{"status"}}) }
	oldest := read()
	oldest.expect("subscriptions", "status")
	read().expect("subscriptions")
	read().expect("error reason=web.max_connections")
	stranger := r.ann
	stranger.Passphrase = "wrong"
	r.subscribe(stranger, nil).expect("error message=Authentication", "error reason=web.max_connections")

	firm := r.subscribe(r.ann, nil)
	firm.expect("subscriptions")
	if err := oldest.ReadJSON(new(any)); err == nil && oldest.ReadJSON(new(any)) == nil {
		t.Error("the oldest reader is still served")
	}
	r.expect(r.ann, post(`"side":"buy","price":"9","size":"1"`), 200)
	firm.expect("received")
	if n := r.market.Clients(); n > 3 {
		t.Errorf("there are %d clients", n)
	}
}

func TestListsGetATenthOfTheLoop(t *testing.T) {
	const piece, pieces = 50 * time.Microsecond, 10_000
	var turns listTurns
	if pause := turns.spend(int64(piece), int64(piece)); pause != 0 {
		t.Errorf("a single list waits for %v", pause)
	}
	now := time.Second
	for range pieces {
		now += piece
		now += turns.spend(int64(piece), int64(now))
	}
	if share := float64(pieces*piece) / float64(now-time.Second); share > 0.101 || share < 0.09 {
		t.Errorf("lists have had %.3f of the time", share)
	}
}

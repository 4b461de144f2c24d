package web

import (
	"encoding/json"
	"fmt"
	"maps"
	"testing"

	"exchange/book"
)

// levels is the book of a client of the WebSocket channel "level2". It maps a side and a price to a
// size.
type levels map[[2]string]string

func (b levels) take(t testing.TB, m message) {
	t.Helper()
	var levels struct {
		Bids, Asks [][2]string
		Changes    [][3]string
	}
	if err := json.Unmarshal([]byte(m.text), &levels); err != nil {
		t.Fatal(err)
	}
	if m.Type == "snapshot" {
		clear(b)
	}
	for _, l := range levels.Bids {
		b[[2]string{"buy", l[0]}] = l[1]
	}
	for _, l := range levels.Asks {
		b[[2]string{"sell", l[0]}] = l[1]
	}
	for _, c := range levels.Changes {
		b[[2]string{c[0], c[1]}] = c[2]
		if c[2] == "0" {
			delete(b, [2]string{c[0], c[1]})
		}
	}
}

// TestWebSocketCutAnywhere disconnects a client of several channels repeatedly, mostly during a
// replay. Each time, the client resumes at the other replica after its highest sequence number. The
// replays must not overflow the queues, which hold only 4 KiB. The client must get every event
// once, and end with the correct book.
func TestWebSocketCutAnywhere(t *testing.T) {
	v := openWebVenue(t)
	small := func(w *Settings) { w.MaxQueueBytes = 4 << 10 }
	replicas := []*replica{v.replica(small), v.replica(small)}
	seen, event, byPrice := uint64(0), uint64(0), levels{}
	more := func() {
		for i := range 40 {
			v.order(book.Side(i%3/2), 1+int64(i%5), 1000+int64((v.names*7)%9)-int64(3*(1-i%3/2)))
		}
	}
	const rounds = 60
	for round := range rounds {
		more()
		for _, r := range replicas {
			r.news()
		}
		end := v.lastSequence()
		c := replicas[round%2].dial()
		c.say(fmt.Sprintf(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["heartbeat","level2","full","ticker"],"from_sequence":%d}`, seen))
		c.expect("subscriptions")
		for n := 0; (round == rounds-1 || n < 1+37*round%150) && seen < end || round == rounds-1 && n == 0; n++ {
			m, err := c.receive()
			if err != nil || m.Type == "error" {
				t.Fatalf("round %d behind %d: %v %s", round, seen, err, m.text)
			}
			switch m.Type {
			case "l2update":
				byPrice.take(t, m)
			case "heartbeat", "ticker":
			default:
				event++
				if m.Sequence != event {
					t.Fatalf("round %d: event %d where %d is next: %s", round, m.Sequence, event, m.text)
				}
			}
			seen = max(seen, m.Sequence)
		}
		if round == rounds-1 { // the last event's level2 update is still to come
			for {
				if m := c.expect("l2update")[0]; m.Sequence == end {
					byPrice.take(t, m)
					break
				}
			}
		}
		c.conn.Close()
	}
	late := replicas[0].dial()
	late.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["level2"]}`)
	right := levels{}
	right.take(t, late.expect("subscriptions", "snapshot")[1])
	if !maps.Equal(byPrice, right) || len(right) == 0 {
		t.Errorf("the book is %v, right is %v", byPrice, right)
	}
	// A second subscription to the channel "level2" gives a new snapshot. A second subscription
	// with from_sequence restarts the events after that sequence number.
	late.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["level2"]}`)
	late.expect("subscriptions", "snapshot")
	for _, missed := range []uint64{2, 1, 2} {
		late.say(fmt.Sprintf(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["full"],"from_sequence":%d}`, event-missed))
		late.expect("subscriptions")
		for ; missed > 0; missed-- {
			if m, err := late.receive(); err != nil || m.Sequence != event-missed+1 {
				t.Errorf("%v: %s where event %d is next", err, m.text, event-missed+1)
			}
		}
	}
}

// TestWebSocketLongAnswer subscribes to snapshots that are many times larger than the client's
// queue. A client that reads them must not be disconnected.
func TestWebSocketLongAnswer(t *testing.T) {
	v := openWebVenue(t)
	for i := range 2000 {
		v.order(book.Buy, 1, 1000+int64(i))
	}
	c := v.replica(func(w *Settings) { w.MaxQueueBytes = 4 << 10 }).dial()
	c.say(`{"type":"subscribe","product_ids":["ABC-USD","XYZ-USD"],"channels":["level2","status"]}`)
	c.expect("subscriptions")
	snapshots := 0
	for range 3 {
		if m, err := c.receive(); err != nil || m.Type == "error" {
			t.Fatal(err, m.text)
		} else if m.Type == "snapshot" {
			snapshots++
		}
	}
	if snapshots != 2 {
		t.Errorf("%d snapshots", snapshots)
	}
}

// TestWebSocketLevel2Batch checks that a client gets a snapshot, and then updates that each cover
// several commands and follow each other without a gap. That must also hold for a client that
// subscribes later.
func TestWebSocketLevel2Batch(t *testing.T) {
	v := openWebVenue(t)
	v.order(book.Buy, 5, 1000)
	r := v.replica(nil)
	clients, books := []*wsClient{r.dial(), r.dial()}, []levels{{}, {}}
	at := make([]uint64, 2)
	for i, c := range clients {
		c.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["heartbeat","level2_batch","matches"]}`)
		all := c.expect("subscriptions", "snapshot")
		books[i].take(t, all[1])
		at[i] = all[1].Sequence
		for n := range 30 {
			v.order(book.Buy, 1, 900+int64(n%7))
		}
		r.news()
	}
	end, updates := v.lastSequence(), 0
	for i, c := range clients {
		for at[i] < end {
			m, err := c.receive()
			if err != nil {
				t.Fatal(err)
			}
			if m.Type == "heartbeat" {
				continue
			}
			if m.Type != "l2update" || m.Previous != at[i] {
				t.Fatalf("client %d at %d: %s", i, at[i], m.text)
			}
			books[i].take(t, m)
			at[i] = m.Sequence
			updates++
		}
	}
	if !maps.Equal(books[0], books[1]) || len(books[0]) != 8 || updates > 10 {
		t.Errorf("after %d updates for 60 commands the books are %v and %v", updates, books[0], books[1])
	}
}

package web

import (
	"fmt"
	"strings"
	"testing"

	"exchange/book"
)

func resumeAt(r *replica, channels string, after uint64) *wsClient {
	c := r.dial()
	c.say(fmt.Sprintf(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":[%s],"from_sequence":%d}`, channels, after))
	return c
}

// A replica that keeps only eight events must send the same bytes as a replica that keeps all
// events. That must hold while trading continues, and after the client has caught up.
func TestResumeBeyondKeptEvents(t *testing.T) {
	v := openWebVenue(t)
	v.order(book.Buy, 5, 900)
	v.trade(rewindMessages - len(v.messages))
	edge := v.lastSequence() // the last event of the first batch that is rebuilt from the feed
	v.trade(rewindMessages + 100)
	all, few := v.replica(nil), v.replica(func(s *Settings) { s.KeptEvents = 8 })
	for _, after := range []uint64{0, edge - 4, edge - 2, edge - 1, v.lastSequence() - 20} {
		const channels = `"full","matches","level2"`
		want, got := resumeAt(all, channels, after), resumeAt(few, channels, after)
		for range 3 {
			v.trade(50)
			all.news()
			few.news()
			for end := v.lastSequence(); ; {
				w, err := want.receive()
				g, _ := got.receive()
				if err != nil || g.text != w.text {
					t.Fatalf("after %d: %v\n got %s\nwant %s", after, err, g.text, w.text)
				}
				if w.Type == "l2update" && w.Sequence == end {
					break
				}
			}
		}
		want.conn.Close()
		got.conn.Close()
	}
}

// The first event of a quiet product is no longer kept, and its later events must follow it.
func TestAQuietProductResumesFromItsFirstEvent(t *testing.T) {
	v := openWebVenue(t)
	v.trade(3 * rewindMessages)
	r := v.replica(func(s *Settings) { s.KeptEvents = 8 })
	c := r.dial()
	c.say(`{"type":"subscribe","product_ids":["XYZ-USD"],"channels":["full"],"from_sequence":0}`)
	c.expect("subscriptions", "listed")
	v.apply(book.Command{Kind: book.Enter, Session: 1, Epoch: 1, Instrument: 2, ClientID: marketName("x"), Qty: 1, Price: 9})
	r.news()
	if m := c.expect("received", "open")[1]; m.Sequence != 3 {
		t.Error(m.text)
	}
}

func TestOneRewindForEachAddress(t *testing.T) {
	v := openWebVenue(t)
	v.trade(100)
	r := v.replica(func(s *Settings) { s.KeptEvents = 8 })
	r.feed.rewindTurn.Lock()
	first := resumeAt(r, `"full"`, 0)
	first.expect("subscriptions")
	refused := resumeAt(r, `"full"`, 0).expect("error")[0]
	r.feed.rewindTurn.Unlock()
	if refused.Message != "too_old" || !strings.Contains(refused.Reason, "one for each address") {
		t.Errorf("the second connection got %s", refused.text)
	}
	first.expect("listed", "received")
	resumeAt(r, `"full"`, 0).expect("subscriptions", "listed")
	if m := resumeAt(r, `"level2"`, 0).expect("error")[0]; m.Message != "too_old" {
		t.Errorf("level2 alone got %s", m.text)
	}
}

package web

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/marketdata/ws"
	"exchange/marketdata/feed"

	"github.com/fasthttp/websocket"
	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
)

func TestWebSocketChannels(t *testing.T) {
	v := openWebVenue(t)
	v.order(book.Buy, 100, 1000)
	r := v.replica(nil)
	c := r.dial()
	c.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["level2","full","matches","ticker","status"]}`)
	c.expect("subscriptions", "snapshot", "status")
	v.order(book.Sell, 40, 1000)
	r.news()
	seen := map[string]int{}
	for range 6 {
		m, err := c.receive()
		if err != nil {
			t.Fatal(err)
		}
		seen[m.Type]++
	}
	if seen["received"] != 1 || seen["match"] != 2 || seen["done"] != 1 || seen["l2update"] != 1 || seen["ticker"] != 1 {
		t.Errorf("heard %v", seen)
	}
	c.say(`{"type":"unsubscribe","product_ids":["ABC-USD"],"channels":["level2","full","ticker"]}`)
	if m := c.expect("subscriptions")[0]; strings.Contains(m.text, "level2") || !strings.Contains(m.text, `{"name":"matches","product_ids":["ABC-USD"]}`) {
		t.Errorf("after leaving: %s", m.text)
	}
	v.order(book.Sell, 10, 1000)
	v.apply(book.Command{Kind: book.TradingAction, Instrument: 1, Code: 'H'})
	r.news()
	c.expect("match", "status")
	c.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["heartbeat","ticker","matches"]}`)
	c.expect("subscriptions", "ticker", "heartbeat")
}

// lastSequence returns the sequence number of the last event of ABC-USD.
func (v *venue) lastSequence() uint64 {
	m := ws.NewMarket(ws.Config{Cancels: presentSession()})
	for _, message := range v.messages {
		if err := m.Apply(message); err != nil {
			v.t.Fatal(err)
		}
	}
	if err := m.Settle(); err != nil {
		v.t.Fatal(err)
	}
	return m.Product("ABC-USD").Sequence()
}

// TestWebSocketGoesOnElsewhere disconnects a client repeatedly in the middle of the events. Each
// time, the client resumes at the other replica, which is behind. The client must get every event
// once and in order.
func TestWebSocketGoesOnElsewhere(t *testing.T) {
	v := openWebVenue(t)
	v.trade(100)
	replicas := []*replica{v.replica(nil), v.replica(nil)}
	last := uint64(0)
	const rounds = 12
	for round := range rounds {
		r := replicas[round%2]
		c := r.dial()
		c.say(fmt.Sprintf(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["full"],"from_sequence":%d,"session":"DAY0000001"}`, last))
		if m := c.expect("subscriptions")[0]; m.Session != "DAY0000001" {
			t.Fatalf("session %q", m.Session)
		}
		v.trade(60)
		r.news() // the other replica falls behind
		until := v.lastSequence()
		if round < rounds-1 {
			until -= uint64(17 * round % 40)
		}
		for last < until {
			m, err := c.receive()
			if err != nil || m.Sequence != last+1 {
				t.Fatalf("round %d behind %d: %v: %s", round, last, err, m.text)
			}
			last = m.Sequence
		}
		c.conn.Close()
	}
	if want := v.lastSequence(); last != want || want < 1000 {
		t.Errorf("heard up to %d of %d", last, want)
	}
}

// TestWebSocketWaitsForWhatOthersSaw resumes at a sequence number that the replica has not reached.
// The client must wait until the replica reaches it, and must get an error if that takes too long.
func TestWebSocketWaitsForWhatOthersSaw(t *testing.T) {
	v := openWebVenue(t)
	v.order(book.Buy, 1, 1000) // sequence numbers 2 and 3
	r := v.replica(nil)
	c := r.dial()
	c.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["full","level2"],"from_sequence":5}`)
	c.expect("subscriptions")
	v.order(book.Buy, 1, 1000)
	r.news()
	v.order(book.Buy, 1, 1000)
	r.news()
	heard := map[string]uint64{}
	for range 4 { // includes the update for sequence number 5, which the client may lack
		m, err := c.receive()
		if err != nil {
			t.Fatal(err)
		}
		heard[m.Type] = m.Sequence
	}
	if heard["received"] != 6 || heard["open"] != 7 || heard["l2update"] != 7 {
		t.Errorf("heard %v", heard)
	}

	late := v.replica(nil)
	late.feed.ahead = 10 * time.Millisecond
	c = late.dial()
	c.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["full"],"from_sequence":1000}`)
	all := c.expect("subscriptions", "error", "subscriptions")
	if all[1].Message != "not_yet" || strings.Contains(all[2].text, "full") {
		t.Errorf("%s\n%s", all[1].text, all[2].text)
	}
	c.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["full"],"from_sequence":1,"session":"DAY0000002"}`)
	if m := c.expect("error")[0]; m.Message != "other_session" {
		t.Errorf("%s", m.text)
	}
}

func TestEachProductResumesAtItsOwnSequence(t *testing.T) {
	v := openWebVenue(t)
	v.order(book.Buy, 1, 1000) // sequence numbers 2 and 3
	c := v.replica(nil).dial()
	const request = `{"type":"subscribe","product_ids":[%s],"channels":[%q],"from_sequence":%d}`
	const both = `"ABC-USD","XYZ-USD"`
	for _, channel := range []string{"full", "matches", "level2"} {
		c.say(fmt.Sprintf(request, both, channel, 2))
		if m := c.expect("error")[0]; m.Message != "too many products" {
			t.Errorf("%s: %s", channel, m.text)
		}
	}
	c.say(fmt.Sprintf(request, both, "matches", 0)) // unlike other sequence numbers, 0 is valid for several products
	c.expect("subscriptions")
	c.say(fmt.Sprintf(request, `"ABC-USD"`, "full", 2))
	c.expect("subscriptions", "open")
}

// This test never runs the goroutine that writes to the client, as could happen on an overloaded
// machine. A trade that follows the answer to the subscription must still be queued for the client.
func TestEventsBeginWithTheAnswerToASubscription(t *testing.T) {
	v := openWebVenue(t)
	r := v.replica(nil)
	c := &client{feed: r.feed, streams: map[*ws.Product]ws.Set{}}
	q, err := ws.ParseRequest([]byte(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["full"]}`))
	if bad := r.feed.request(c, &q); err != nil || bad != nil {
		t.Fatal(err, bad)
	}
	v.trade(2)
	r.news()
	if err := r.feed.current(); err != nil {
		t.Fatal(err)
	}
	defer r.feed.mu.Unlock()
	if queued := bytes.Join(c.queue, nil); !bytes.Contains(queued, []byte(`"type":"match"`)) {
		t.Errorf("a trade behind the answer is missing: %q", queued)
	}
}

// TestWebSocketSlowReader checks that a client that does not read is disconnected when its queue is
// full. It must then find events without a gap, followed by the reason and a close frame. Another
// client must not be delayed.
func TestWebSocketSlowReader(t *testing.T) {
	v := openWebVenue(t)
	r := v.replica(func(w *Settings) { w.MaxQueueBytes = 256 << 10 })
	dialer := websocket.Dialer{NetDial: func(network, address string) (net.Conn, error) {
		c, err := net.Dial(network, address)
		if err == nil {
			err = c.(*net.TCPConn).SetReadBuffer(64 << 10)
		}
		return c, err
	}}
	conn, _, err := dialer.Dial("ws://"+r.address+"/ws", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	slow, quick := &wsClient{t, conn}, r.dial()
	for _, c := range []*wsClient{slow, quick} {
		c.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["full"]}`)
		c.expect("subscriptions")
	}
	last := uint64(1)
	for cut := false; !cut; {
		v.trade(100) // far less than a queue holds, so the client that reads is safe even if it runs late
		r.news()
		for end := uint64(0); end < v.market.Trades(); {
			m, err := quick.receive()
			if err != nil || m.Sequence != last+1 {
				t.Fatalf("sequence %d behind %d: %v", m.Sequence, last, err)
			}
			last = m.Sequence
			var trade struct {
				ID uint64 `json:"trade_id"`
			}
			_ = json.Unmarshal([]byte(m.text), &trade)
			end = max(end, trade.ID)
		}
		if last > 2_000_000 {
			t.Fatal("the slow client was never cut")
		}
		r.feed.mu.Lock()
		for c := range r.feed.clients {
			c.mu.Lock()
			cut = cut || c.closing
			c.mu.Unlock()
		}
		cut = cut || len(r.feed.clients) == 1
		r.feed.mu.Unlock()
	}
	heard := uint64(1)
	for {
		m, err := slow.receive()
		if err != nil {
			t.Fatalf("ended without a reason behind sequence %d: %v", heard, err)
		}
		if m.Type == "error" {
			if m.Message != "slow consumer" || m.Reason == "" {
				t.Errorf("%s", m.text)
			}
			break
		}
		if m.Sequence != heard+1 {
			t.Fatalf("sequence %d behind %d", m.Sequence, heard)
		}
		heard = m.Sequence
	}
	if _, err := slow.receive(); !websocket.IsCloseError(err, websocket.ClosePolicyViolation) {
		t.Errorf("the end: %v", err)
	}
	if heard == 1 || heard >= last {
		t.Errorf("the slow client heard %d of %d", heard, last)
	}
}

func TestWebSocketRules(t *testing.T) {
	v := openWebVenue(t)
	r := v.replica(func(w *Settings) {
		w.MaxSubscriptions, w.MessageBurst, w.Messages, w.Origins = 3, 30, 1, []string{"https://friend.example"}
	})
	c := r.dial()
	for _, test := range []struct{ say, message string }{
		{`{"type":"subscribe","product_ids":["NO-USD"],"channels":["full"]}`, "unknown product"},
		{`{"type":"subscribe","product_ids":["ABC-USD","XYZ-USD"],"channels":["full","level2"]}`, "too many subscriptions"},
		{`{"type":"subscribe"}`, "request not understood"},
		{`nonsense`, "request not understood"},
	} {
		c.say(test.say)
		if m := c.expect("error")[0]; m.Message != test.message || m.Reason == "" {
			t.Errorf("%s: %s", test.say, m.text)
		}
	}
	for range 40 {
		if c.conn.WriteMessage(websocket.TextMessage, []byte(`{}`)) != nil {
			break
		}
	}
	m := message{}
	for err := error(nil); m.Message != "too many messages"; {
		if m, err = c.receive(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.receive(); !websocket.IsCloseError(err, websocket.ClosePolicyViolation) {
		t.Errorf("the end: %v", err)
	}

	for name, send := range map[string]func(*wsClient){
		"in one frame": func(c *wsClient) { c.say(strings.Repeat(" ", ws.MaxRequest+1)) },
		"in pieces": func(c *wsClient) {
			w, err := c.conn.NextWriter(websocket.TextMessage)
			if err != nil {
				t.Fatal(err)
			}
			for range ws.MaxRequest/1024 + 8 { // the message's end is never sent
				if _, err := w.Write(make([]byte, 1024)); err != nil {
					t.Fatal(err)
				}
			}
		},
	} {
		c = r.dial()
		send(c)
		if m := c.expect("error")[0]; m.Message != "message too long" || m.Reason == "" {
			t.Errorf("too long a message %s: %s", name, m.text)
		}
		if _, err := c.receive(); !websocket.IsCloseError(err, websocket.CloseMessageTooBig) {
			t.Errorf("too long a message %s: %v", name, err)
		}
	}

	c = r.dial()
	if err := c.conn.WriteMessage(websocket.BinaryMessage, []byte{1}); err != nil {
		t.Fatal(err)
	}
	c.expect("error")

	hasty := v.replica(nil)
	hasty.feed.subscribeWithin = time.Millisecond
	if m := hasty.dial().expect("error")[0]; m.Message != "nothing subscribed" {
		t.Errorf("%s", m.text)
	}

	for origin, status := range map[string]int{"https://friend.example": 101, "http://" + r.address: 101, "https://stranger.example": 403, "null": 403} {
		conn, response, err := websocket.DefaultDialer.Dial("ws://"+r.address, http.Header{"Origin": {origin}})
		if err == nil {
			conn.Close()
		}
		if response == nil || response.StatusCode != status {
			t.Fatalf("origin %s: %v, %v", origin, response, err)
		}
		if body, _ := io.ReadAll(response.Body); status == 403 && !strings.Contains(string(body), "web.origins") {
			t.Errorf("origin %s is not told the setting: %s", origin, body)
		}
	}
}

func TestWebSocketLimitOfConnections(t *testing.T) {
	v := openWebVenue(t)
	r := v.replica(func(w *Settings) { w.MaxConnections = 1 })
	c := r.dial()
	c.say(`{"type":"subscribe","channels":["status"]}`)
	c.expect("subscriptions", "status")
	if m := r.dial().expect("error")[0]; !strings.Contains(m.Reason, "too many connections") {
		t.Errorf("%s", m.text)
	}
}

// TestPortHasTwoSides checks that the port accepts long request headers for internal routes such as
// /v1/, but not for public routes. A request that arrives byte by byte must still reach the correct
// handler.
func TestPortHasTwoSides(t *testing.T) {
	r := openWebVenue(t).replica(nil)
	long := strings.Repeat("x", 100_000)
	if status, body, _ := r.get("/v1/state?long=" + long); status != 200 || body != "inner 100000" {
		t.Errorf("inner: %d %s", status, body)
	}
	// The server may close the connection before the whole header is sent.
	if response, err := r.ask("/time?long=" + long); err == nil {
		response.Body.Close()
		if response.StatusCode == http.StatusOK {
			t.Errorf("the public side took a head of 100,000 bytes")
		}
	}
	c, err := net.Dial("tcp", r.address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, b := range []byte("GET /v1/x HTTP/1.1\r\nHost: x\r\n\r\n") {
		if _, err := c.Write([]byte{b}); err != nil {
			t.Fatal(err)
		}
	}
	line, err := bufio.NewReader(c).ReadString('\n')
	if err != nil || !strings.Contains(line, "200") {
		t.Errorf("byte by byte: %s %v", line, err)
	}
}

// TestWebWithoutTheBeginning checks that a replica that has lost the feed's first messages returns
// an error instead of an incomplete book.
func TestWebWithoutTheBeginning(t *testing.T) {
	v := openWebVenue(t)
	store := feed.NewStore(0)
	for n := uint64(1); store.First() == 1; n++ {
		store.Append(n, v.messages[0])
		store.Publish()
	}
	f := newMarket(Source{Feed: store, Session: "DAY", Decided: func() (uint64, int64) { return store.Next() - 1, v.time }, Log: zerolog.Nop()}, DefaultSettings())
	f.Elsewhere = " (127.0.0.1:9152, 127.0.0.1:9153)"
	const where = "use another replica (127.0.0.1:9152, 127.0.0.1:9153)"
	if err := f.current(); err == nil || !strings.Contains(err.Error(), where) {
		t.Errorf("%v", err)
	}
	if bad := f.request(nil, &ws.Request{Subscribe: true}); bad == nil || !strings.Contains(bad.reason, where) {
		t.Errorf("a subscription: %+v", bad)
	}
	var asked fasthttp.RequestCtx
	asked.Request.SetRequestURI("http://replica/products")
	newServer(f).Handle(&asked)
	if asked.Response.StatusCode() != fasthttp.StatusServiceUnavailable || !strings.Contains(string(asked.Response.Body()), where) {
		t.Errorf("%d %s", asked.Response.StatusCode(), asked.Response.Body())
	}
	empty := feed.NewStore(0)
	f = newMarket(Source{Feed: empty, Session: "DAY", Decided: func() (uint64, int64) { return 0, 0 }, Log: zerolog.Nop()}, DefaultSettings())
	if err := f.current(); !errors.Is(err, errNotOpen) {
		t.Errorf("%v", err)
	}
}

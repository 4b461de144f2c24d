package web

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/internal/store/reports"
	"exchange/marketdata/bulk"
	public "exchange/marketdata/web"
	"exchange/marketdata/ws"
)

// The channel user follows the reports of a web session with a cursor, as a FIX connection does. So
// it is the same at every replica, and a slow client loses nothing.

const (
	// verifyPath is the target that a subscription is signed with. No request goes there.
	verifyPath = "/users/self/verify"
	// reportsAtOnce is how many reports are read and sent together.
	reportsAtOnce = 64
	// aheadPatience is how long a client that has seen more than this replica waits for it.
	aheadPatience = 5 * time.Second
	// leaderPatience is how long a subscription waits for a leader, and leaderPause how long
	// between two tries.
	leaderPatience = 3 * time.Second
	leaderPause    = 20 * time.Millisecond
	// keyCheckEvery is how often an idle subscription looks whether its key still exists.
	keyCheckEvery = time.Second
)

// users has, by session, a channel that is closed at the next report; nil: nobody waits for one.
type users [reports.MaxSessions]atomic.Pointer[chan struct{}]

// Answer wakes the subscribers of sessions that have new reports.
func (g *Gateway) Answer(sessions []uint16) {
	for _, session := range sessions {
		if news := &g.users[session]; news.Load() != nil {
			close(*news.Swap(nil))
		}
	}
}

func (u *users) news(session uint16) <-chan struct{} {
	for {
		if news := u[session].Load(); news != nil {
			return *news
		}
		u[session].CompareAndSwap(nil, new(make(chan struct{})))
	}
}

// user is the channel on one WebSocket connection. Its fields change only while no follow runs.
type user struct {
	g    *Gateway
	conn public.Connection
	login
	// products has the ids that are subscribed to; with all it is not used.
	products map[string]bool
	all      bool
	// The client has the messages up to the sequence base+sent. base is the SequenceBase of the
	// last one, and sent follows from the numbers of the reports.
	base, sent uint64
	ccxt       ccxtOrders // nil: the client is another one
	// replayEnd is the last report from before a resume. Those up to it are sent as bulk work.
	replayEnd uint64
	stop      func() // ends follow, and waits for it; nil: nothing is subscribed
}

// User makes the channel user for a new WebSocket connection.
func (g *Gateway) User(conn public.Connection) public.PrivateChannel {
	return &user{g: g, conn: conn, products: map[string]bool{}}
}

// subscription is a client's message.
type subscription struct {
	Type         string            `json:"type"`
	ProductIDs   []string          `json:"product_ids,omitempty"`
	Channels     []json.RawMessage `json:"channels"`
	FromSequence *uint64           `json:"from_sequence,omitempty"`
	Session      string            `json:"session,omitempty"`
	Key          string            `json:"key"`
	Passphrase   string            `json:"passphrase"`
	Signature    string            `json:"signature"`
	Timestamp    json.RawMessage   `json:"timestamp,omitempty"` // a number or a string
	userFilter
}

// userFilter has the keys with which a client may try to subscribe to one customer's orders.
type userFilter struct {
	Account json.RawMessage `json:"account,omitempty"`
	Profile json.RawMessage `json:"profile_id,omitempty"`
}

func (f *userFilter) isSet() bool { return f.Account != nil || f.Profile != nil }

// cutUser removes the channel user from the message, and returns its products.
func (s *subscription) cutUser() (products []string, found bool) {
	common := s.ProductIDs
	s.Channels = slices.DeleteFunc(s.Channels, func(raw json.RawMessage) bool {
		var channel struct {
			Name       string   `json:"name"`
			ProductIDs []string `json:"product_ids"`
			userFilter
		}
		if json.Unmarshal(raw, &channel.Name) != nil && json.Unmarshal(raw, &channel) != nil || channel.Name != "user" {
			return false
		}
		if channel.isSet() {
			s.userFilter = channel.userFilter
		}
		if channel.ProductIDs == nil { // the message's products count once, however often it names the channel
			channel.ProductIDs, common = common, nil
		}
		products, found = append(products, channel.ProductIDs...), true
		return true
	})
	return products, found
}

// Request is that of public.PrivateChannel.
func (u *user) Request(message []byte) (rest []byte, subscribed bool) {
	var s subscription
	if u.stop == nil && !bytes.Contains(message, []byte("user")) || json.Unmarshal(message, &s) != nil {
		return message, u.stop != nil
	}
	everything := len(s.Channels) == 0
	switch products, found := s.cutUser(); {
	case s.Type == "unsubscribe" && everything:
		u.unsubscribe(s.ProductIDs)
		return message, u.stop != nil
	case !found || s.Type != "subscribe" && s.Type != "unsubscribe":
		return message, u.stop != nil
	case s.Type == "unsubscribe":
		u.unsubscribe(products)
	default:
		if u.stop == nil && ccxtLogin.Match(message) {
			u.ccxt = ccxtOrders{}
		}
		if message, reason := u.subscribe(&s, products); message != "" {
			u.conn.Send(ws.AppendError(nil, message, reason))
			return nil, u.stop != nil
		}
	}
	if len(s.Channels) > 0 {
		s.userFilter = userFilter{}
		rest, _ = json.Marshal(s) // it was JSON before
	}
	return rest, u.stop != nil
}

// subscribe adds products, all of them if none is named. It returns the error for the client.
func (u *user) subscribe(s *subscription, products []string) (message, reason string) {
	l, bad := u.g.authenticate(&signed{s.Key, s.Passphrase, strings.Trim(string(s.Timestamp), `"`), s.Signature, "GET",
		verifyPath, "", u.conn.Private()})
	if bad == nil {
		bad = u.g.catchUpToSubscribe(l)
	}
	switch {
	case bad == errRate:
		return bad.message, "subscribe again in a second"
	case bad == errKey && u.g.on.Directory.ListingRevision() == 0, bad != nil && bad.status != errKey.status:
		return "no subscription is possible now", "this replica is not up to date: try another one"
	case bad != nil:
		return "Authentication Failed", bad.message
	case u.stop != nil && l.session != u.session:
		return "Authentication Failed", "this connection has the channel user of another participant"
	case s.isSet() && u.g.isOmnibus(l):
		return "request not understood", noUserFilter
	case s.FromSequence != nil && len(s.Channels) > 0:
		return "request not understood", "the channel user has a sequence of its own: resume it in a message without other channels"
	}
	if !u.conn.Identify(l.key.Participant) {
		return "no subscription is possible now", "this replica is stopping: try another one"
	}
	for i, id := range products {
		p := u.g.listed().named(id)
		if p == nil {
			return "unknown product", fmt.Sprintf("%.32s: GET /products lists all", id)
		}
		products[i] = p.id
	}
	if s.FromSequence != nil {
		message, reason = u.g.checkResume(l.session, *s.FromSequence)
		if message != "" {
			return message, reason
		}
	}
	last, _ := u.g.on.Reports.Last(l.session)
	if was := u.pause(); s.FromSequence != nil {
		u.base = u.g.on.Directory.BaseOfSequence(*s.FromSequence)
		u.sent, u.replayEnd = *s.FromSequence-u.base, last
	} else if !was {
		u.base, u.sent = u.g.baseOfReport(l.session, last), 2*last
	}
	u.login, u.all = l, u.all || len(products) == 0
	for _, id := range products {
		u.products[id] = true
	}
	u.resume()
	return "", ""
}

// catchUpToSubscribe is catchUp for a subscription, which a replica also takes while it takes no
// orders. That replica cannot use the log, so it tries again while leaders change. Under older
// rules the leader may not know the question, and the replica goes by the state that it has.
func (g *Gateway) catchUpToSubscribe(l login) *refusal {
	for until := time.Now().Add(leaderPatience); ; time.Sleep(leaderPause) {
		bad, older := g.catchUp(l), false
		// This also waits for the release of the entry with which the session began empty.
		stopped := g.read(func(m *book.Market) { older = m.Behaviour() < book.IsolationBehaviour })
		switch {
		case stopped != nil:
			return stopped
		case bad == nil, bad == errKey, !older && time.Now().After(until):
			return bad
		case older:
			return nil
		}
	}
}

// checkResume tells why the messages behind a sequence cannot be sent.
func (g *Gateway) checkResume(session uint16, sequence uint64) (message, reason string) {
	d := g.on.Directory
	base := d.BaseOfSequence(sequence)
	own := sequence - base
	for until := time.Now().Add(aheadPatience); ; time.Sleep(10 * time.Millisecond) {
		first, next := g.on.Reports.Available(session)
		switch reached := own <= 2*(next-1); {
		case own/2+1 < first:
			return ws.ErrTooOld.Error(), tooOld
		case reached && g.baseOfReport(session, (own+1)/2) == base:
			return "", ""
		case reached || base != d.SequenceBase(math.MaxUint64):
			return ws.ErrTooOld.Error(), lostInRestore
		case time.Now().After(until):
			return ws.ErrNotYet.Error(), fmt.Sprintf("the channel user is at sequence %d here, not at %d",
				base+2*(next-1), sequence)
		}
	}
}

// baseOfReport returns the SequenceBase of a report, or of the oldest one if that is later.
func (g *Gateway) baseOfReport(session uint16, number uint64) uint64 {
	d, report := g.on.Directory, make([]book.Event, 1)
	if number == 0 || d.SequenceBase(math.MaxUint64) == 0 {
		return 0
	}
	if n, _ := g.on.Reports.ReadAvailable(session, number, report); n == 0 {
		return d.SequenceBase(math.MaxUint64)
	}
	return d.SequenceBase(report[0].Index)
}

const lostInRestore = "the exchange was reset, or restored to a point before that sequence: " +
	"subscribe without from_sequence, and read /orders and /fills"

const tooOld = "those messages are no longer kept: subscribe without from_sequence, and read /orders and /fills"

// unsubscribe removes products, all of them if none is named.
func (u *user) unsubscribe(products []string) {
	u.pause()
	clear(u.ccxt) // it misses messages from here on
	if u.all && len(products) > 0 {
		for _, p := range u.g.listed().byID {
			u.products[p.id] = true
		}
	}
	u.all = false
	if len(products) == 0 {
		clear(u.products)
	}
	for _, id := range products {
		if p := u.g.listed().named(id); p != nil {
			delete(u.products, p.id)
		}
	}
	u.resume()
}

// pause stops the messages, and tells whether anything was subscribed.
func (u *user) pause() bool {
	stop := u.stop
	u.stop = nil
	if stop != nil {
		stop()
	}
	return stop != nil
}

// Close is that of public.PrivateChannel.
func (u *user) Close() { u.pause() }

// resume tells the client what it is subscribed to, and sends the messages from there on.
func (u *user) resume() {
	if !u.all && len(u.products) == 0 {
		u.conn.Send(ws.AppendText(nil, []byte(`{"type":"subscriptions","channels":[]}`)))
		return
	}
	var ids []string
	if !u.all {
		ids = slices.Sorted(maps.Keys(u.products))
	}
	list := appendArray(nil, ids, func(dst []byte, id *string) []byte { return append(dst, quoted(*id)...) })
	u.conn.Send(ws.AppendText(nil, fmt.Appendf(nil,
		`{"type":"subscriptions","channels":[{"name":"user","product_ids":%s,"sequence":%d}]}`, list, u.base+u.sent)))
	stop, ended := make(chan struct{}), make(chan struct{})
	u.stop = func() {
		close(stop)
		<-ended
	}
	u.conn.Go(func() {
		defer close(ended)
		u.follow(stop)
	})
}

// follow sends the messages of the session's reports until stop is closed, or the connection ends.
func (u *user) follow(stop <-chan struct{}) {
	events, check := make([]book.Event, reportsAtOnce), time.NewTicker(keyCheckEvery)
	defer check.Stop()
	var replay bulk.Work
	for {
		news, next := u.g.users.news(u.session), u.sent/2+1
		n, first := u.g.on.Reports.ReadAvailable(u.session, next, events)
		switch {
		case !u.g.valid(u.login):
			u.conn.Fail("Authentication Failed", "the API key was removed")
			return
		case n > 0 && first > next:
			u.conn.Fail(ws.ErrTooOld.Error(), tooOld)
			return
		case n > 0:
			if !u.conn.Send(u.frames(events[:n])) {
				return
			}
			u.sent, news = 2*events[n-1].OutSeq, closed
			if u.sent < 2*u.replayEnd {
				replay.Pace()
			}
		}
		select {
		case <-stop:
			return
		case <-news:
		case <-check.C:
		}
	}
}

// closed is a channel that never makes anybody wait.
var closed = func() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

func (u *user) frames(events []book.Event) []byte {
	out := messages{participant: u.key.Participant}
	for i := range events {
		e := &events[i]
		u.base = u.g.on.Directory.SequenceBase(e.Index)
		out.product, out.first = u.g.product(e.Instrument), u.base+2*e.OutSeq-1
		out.account = u.g.accountOf(e)
		switch {
		case !u.all && !u.products[out.product.id] || messagesOf(e)[0] == "":
		case u.ccxt != nil:
			u.ccxt.frames(u, &out, e)
		default:
			u.usual(&out, e)
		}
	}
	return out.frames
}

// usual appends the messages of messagesOf that the client lacks. It returns false if the report
// amends a trade of an order that has left the lists.
func (u *user) usual(out *messages, e *book.Event) (found bool) {
	for part, kind := range messagesOf(e) {
		sequence := out.first + uint64(part)
		if kind == "" || sequence <= u.base+u.sent {
			continue
		}
		mayBeCut := e.Kind == book.Filled && e.Price == 0 && e.Cum*out.product.Lot == out.product.LargestOrder(0)
		if kind != "done" || !amends(e) && !mayBeCut {
			out.add(kind, sequence, e)
			continue
		}
		// The report lacks the size with which the order has ended, and its funds.
		var order book.WebOrder
		_ = u.g.read(func(m *book.Market) { // if that fails, the connection ends too
			if o := m.WebOrder(u.session, e.OrderID, new(book.ClientID)); o != nil {
				order = *o
			}
		})
		if order.ID != 0 {
			out.doneAsListed(sequence, e, &order)
		} else if amends(e) {
			return false
		} else {
			out.add(kind, sequence, e)
		}
	}
	return true
}

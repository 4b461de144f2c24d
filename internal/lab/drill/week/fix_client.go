package week

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/fix"
)

// engine keeps a FIX session: its sequence numbers, its stored messages and its connection. It
// passes each message that it takes to the client. The methods without a comment are those of line.
type engine interface {
	connect() error
	disconnect()
	up() bool
	resetNumbers() error
	// send takes the fields of the body, each with its SOH. The engine passes the numbered message
	// to fixClient.sent.
	send(msgType, body string)
	clockWasSet()
}

// fixClient is the application above an engine.
type fixClient struct {
	engine
	t *trader

	// The trader's lock guards the rest.
	numbered map[uint64]string // ClOrdIDs by the MsgSeqNum of their requests
	requests int               // cancels, replacements and mass cancels so far
	newest   map[string]string // the ClOrdID of the last of those, by the order's id
	asked    map[string]bool   // the ClOrdIDs of those that have no answer yet
	reused   map[string]string // the id of the new order, by the ClOrdID that it reuses
	matches  map[string]uint64 // of the fills, by ExecID
	attempts int               // to log on
	answered time.Time         // the exchange's time in its last Logon
	loggedOn time.Time         // the same, of the last one that the engine has accepted
	logouts  int               // that the exchange has sent
	highest  uint64            // MsgSeqNum of the exchange since the reset
}

func newFIXClient(t *trader, newEngine func(*fixClient) engine) *fixClient {
	c := &fixClient{t: t, numbered: map[uint64]string{}, newest: map[string]string{},
		asked: map[string]bool{}, reused: map[string]string{}, matches: map[string]uint64{}}
	c.engine = newEngine(c)
	return c
}

const (
	soh        = "\x01"
	timeLayout = "20060102-15:04:05.000"
	// badSendingTime is the SessionRejectReason of a message that was sent while the clocks were
	// being set.
	badSendingTime = "10"
)

// message has the first value of each tag. The drill reads FIX by itself, so that all engines'
// messages are read alike.
type message map[int]string

func parse(frame string) message {
	m := message{}
	for _, field := range slices.Backward(strings.Split(frame, soh)) {
		name, value, _ := strings.Cut(field, "=")
		if tag, err := strconv.Atoi(name); err == nil {
			m[tag] = value
		}
	}
	return m
}

// number, price and time give zero for a missing or malformed value, which the judge then finds.
func (m message) number(tag int) uint64 {
	n, _ := strconv.ParseUint(m[tag], 10, 64)
	return n
}

func (m message) price(tag int) int64 {
	units, _ := fix.ParsePrice(m[tag])
	return units
}

func (m message) time(tag int) time.Time {
	at, _ := time.Parse("20060102-15:04:05", m[tag])
	return at
}

func (m message) char(tag int) byte { return (m[tag] + "?")[0] }

// sent notes a message that the engine sends.
func (c *fixClient) sent(frame string) {
	m := parse(frame)
	c.t.locked(func() {
		switch m[35] {
		case "A":
			c.attempts++
		case "D", "F", "G", "q":
			c.numbered[m.number(34)] = m[11]
		}
	})
}

// received notes a message that the engine has taken.
func (c *fixClient) received(frame string) {
	m, t := parse(frame), c.t
	t.mu.Lock()
	defer t.mu.Unlock()
	c.highest = max(c.highest, m.number(34))
	clOrdID := cmp.Or(m[11], c.numbered[m.number(45)])
	if newer := c.reused[clOrdID]; newer != "" && m.number(37) != t.last[clOrdID].orderID {
		clOrdID, m[11] = newer, newer
	}
	id, _, _ := strings.Cut(clOrdID, changed)
	delete(c.asked, clOrdID)
	switch m[35] {
	case "0":
		t.pongs = max(t.pongs, int(m.number(112)))
	case "A":
		c.answered = m.time(52)
	case "5":
		t.trouble = "Logout: " + m[58]
		c.logouts++
	case "3", "j":
		t.refuse(id, m[58])
		t.unsure = t.unsure || m[373] == badSendingTime
		if o := t.waiting[clOrdID]; o != nil {
			o.refused = m[373] == badSendingTime
			t.received(report{kind: execRejected, order: o.id, text: m[58]})
		}
	case "9":
		t.refuse(id, m[58])
	case "r":
		if m[531] == "0" {
			t.refuse(id, m[58])
		}
	case "8":
		t.received(c.reportOf(m))
	}
}

// accepted notes that the engine has accepted the Logon that it passed on last.
func (c *fixClient) accepted() { c.t.locked(func() { c.loggedOn = c.answered }) }

func (c *fixClient) reportOf(m message) report {
	r := report{
		kind: m.char(150), execID: m[17], orderID: m.number(37), account: m[1], time: m.time(60),
		symbol: m[55], side: m.char(54), price: m.price(44), filled: int64(m.number(14)), open: int64(m.number(151)),
		match: m.number(527), lastQty: int64(m.number(32)), lastPrice: m.price(31), text: m[58], again: m[97] == "Y",
	}
	if r.side == sellShort {
		r.side = sell
	}
	r.undoes = c.matches[m[19]]
	if r.kind == execTrade || r.kind == execCorrected {
		r.kind, c.matches[r.execID] = execTrade, r.match
	}
	if !c.t.dropCopy {
		r.order, _, _ = strings.Cut(m[11], changed)
	}
	return r
}

// changed follows an order's id in the ClOrdID of its cancel or replacement.
const changed = "+"

// terms are the fields that all requests about an order have.
func (c *fixClient) terms(clOrdID string, o *order) string {
	side := o.side
	if o.short {
		side = sellShort
	}
	return fmt.Sprintf("11=%s|55=%s|54=%c|", clOrdID, o.symbol, side)
}

// body is that of a NewOrderSingle, or of a replacement without its OrigClOrdID.
func (c *fixClient) body(clOrdID string, o *order, limit int64) string {
	w := c.t.w
	text := c.terms(clOrdID, o) + fmt.Sprintf("1=%s|21=1|38=%d|40=2|44=%s|59=%c|60=%s|",
		o.account, o.quantity, price(limit), o.timeInForce, w.now().UTC().Format(timeLayout))
	if o.postOnly {
		text += "18=6|"
	}
	if o.hidden {
		text += "111=0|"
	}
	if o.timeInForce == tillDate {
		text += "432=" + w.begins(o.firstDay+o.goodDays).Format("20060102") + "|"
	}
	return text
}

// request sends a message whose fields end with |.
func (c *fixClient) request(msgType, body string) {
	c.send(msgType, strings.ReplaceAll(body, "|", soh))
}

func (c *fixClient) enter(o *order) {
	if o.reuses != "" {
		c.t.locked(func() { c.reused[o.reuses] = o.id })
	}
	c.request("D", c.body(cmp.Or(o.reuses, o.id), o, o.price))
}

// nextID returns the ClOrdID for a request about an order.
func (c *fixClient) nextID(id string) (next string) {
	c.t.locked(func() {
		c.requests++
		next = fmt.Sprint(id, changed, c.requests)
		c.newest[id], c.asked[next] = next, true
	})
	return next
}

func (c *fixClient) cancel(o *order, byNewest bool) {
	named := o.id
	if byNewest {
		c.t.locked(func() { named = cmp.Or(c.newest[o.id], o.id) })
	}
	c.cancelBy(o, named)
}

// cancelBy sends a cancel with the given OrigClOrdID.
func (c *fixClient) cancelBy(o *order, named string) {
	c.request("F", c.terms(c.nextID(o.id), o)+
		fmt.Sprintf("38=%d|41=%s|60=%s|", o.quantity, named, c.t.w.now().UTC().Format(timeLayout)))
}

func (c *fixClient) replace(o *order, limit int64) {
	id := c.nextID(o.id)
	c.request("G", c.body(id, o, limit)+"41="+o.id+"|")
}

func (c *fixClient) reduce(o *order, limit, quantity int64) {
	smaller := *o
	smaller.quantity = quantity
	c.replace(&smaller, limit)
}

func (c *fixClient) cancelAll(symbol string, side byte) {
	c.request("q", c.massCancelBody(c.nextID(massCancel), symbol, side))
}

func (c *fixClient) massCancelBody(id, symbol string, side byte) string {
	selection := "530=7|"
	if symbol != "" {
		selection = "530=1|55=" + symbol + "|"
	}
	if side != 0 {
		selection += fmt.Sprintf("54=%c|", side)
	}
	return fmt.Sprintf("11=%s|%s60=%s|", id, selection, c.t.w.now().UTC().Format(timeLayout))
}

func (c *fixClient) unanswered() (n int) {
	c.t.locked(func() { n = len(c.asked) })
	return n
}

// resend sends the orders of yesterday and today again with PossResend, as a program does that
// recovers from its own store. The client must have settled.
func (c *fixClient) resend() {
	for _, o := range c.t.orders {
		if o.firstDay >= c.t.w.today-1 && !o.refused {
			o.resent = true
			c.request("D", "97=Y|"+c.body(o.id, o, o.price))
		}
	}
}

func (c *fixClient) ping(n int) { c.request("1", fmt.Sprintf("112=%d|", n)) }

func (c *fixClient) resetNumbers() error {
	c.t.locked(func() { c.highest, c.numbered = 0, map[uint64]string{} })
	return c.engine.resetNumbers()
}

// askYesterday asks for the status of the client's last order that ended with yesterday.
func (c *fixClient) askYesterday(ctx context.Context) error {
	var asked *order
	c.t.locked(func() {
		for _, o := range c.t.orders {
			if o.timeInForce == forDay && o.firstDay == c.t.w.today-1 && o.lastDay == o.firstDay && !o.refused {
				asked = o
			}
		}
	})
	if asked == nil {
		return nil
	}
	c.request("H", c.terms(asked.id, asked))
	if err := c.t.settle(ctx); err != nil {
		return err
	}
	if !slices.ContainsFunc(c.t.view().reports, func(r report) bool { return r.kind == execStatus && r.order == asked.id }) {
		c.t.w.incident(checkClients, "the status request for order %s has no answer", asked.id)
	}
	return nil
}

// insist lets the engine try its old numbers more often than it has ever received a message. If
// each attempt raised the exchange's number, one would fit. The engine must be connecting.
func (c *fixClient) insist(ctx context.Context) error {
	var enough int
	// If only the leader serves, one attempt in a round of all addresses reaches it.
	c.t.locked(func() { enough = c.attempts + int(c.highest+2)*c.t.w.o.Cluster.Replicas })
	return c.t.wait(ctx, "its attempts with the old numbers", func() bool { return c.attempts >= enough || c.isIn() })
}

// isIn tells whether the exchange has accepted a Logon today. Under the trader's lock.
func (c *fixClient) isIn() bool { return c.loggedOn.After(c.t.w.morning) }

// replay logs on with the next of yesterday's numbers, and resends yesterday's orders if the
// exchange asks for them. The exchange may refuse the Logon, or the orders.
func (c *fixClient) replay(ctx context.Context) error {
	c.disconnect()
	var logouts int
	c.t.locked(func() { logouts, c.numbered = c.logouts, map[uint64]string{} })
	c.engine.(*ownEngine).forgetReceived()
	if err := c.connect(); err != nil {
		return err
	}
	return c.t.wait(ctx, "the answer to its Logon", func() bool { return c.logouts > logouts || c.isIn() })
}

// afterReset is the morning of a client that was connected when the exchange reset its numbers. Its
// engine has been trying to log on again since then.
func (c *fixClient) afterReset(ctx context.Context, stubborn bool) (err error) {
	switch {
	case stubborn && c.t.habit == insists:
		err = c.insist(ctx)
	case stubborn && c.t.habit == replays:
		err = c.replay(ctx)
	}
	if err != nil {
		return err
	}
	var in bool
	c.t.locked(func() { in = c.isIn() })
	if !in {
		c.disconnect()
		c.t.locked(func() { in = c.isIn() })
		if !in {
			return c.t.renumber(ctx)
		}
		if err := c.connect(); err != nil {
			return err
		}
	}
	if !stubborn || c.t.habit != replays {
		c.t.w.incident(checkNumbers, "%s logged on with its old sequence numbers on %s", c.t.name, c.t.w.weekday())
	}
	return c.t.settle(ctx)
}

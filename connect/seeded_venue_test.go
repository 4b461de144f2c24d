package connect

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/ouch"
	"exchange/ouch/soupbin"
)

// These are the numbers of the two sessions in a venue's book.
const (
	ownSession = 1 + iota
	otherSession
)

// venue is the real book with the real acceptors, in virtual time. A list of commands takes the
// place of consensus, and each connection behaves as if it had a replica of its own.
type venue struct {
	plan   *plan
	now    int64
	market *book.Market
	log    []book.Command
	// The field stream has the program's messages since its last reset.
	stream *[]book.Event
	// The field events has all events of the program's session in the current history.
	events []book.Event
	// The field marks has the index and the time of the first command of each history.
	marks [][2]uint64
	wires []*wire // the newest is the last
	ids   int
	// The field accepted counts the connections.
	accepted int
}

func newVenue(p *plan) *venue {
	v := &venue{plan: p, now: time.Date(2027, 1, 4, 9, 0, 0, 0, time.UTC).UnixNano()}
	v.replay(nil)
	id := book.MakeClientID
	own := book.Command{Kind: book.AddSession, ClientID: id("OWN"), OrigID: id("A"), Protocol: p.protocol}
	if p.resetOnLogon {
		own.Flags = book.MayReset
	}
	for _, c := range []book.Command{
		{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()}, {Kind: book.SystemEvent, Code: 'O'},
		{Kind: book.ListInstrument, ClientID: id("ABC"), Price: 100, Qty: 1},
		{Kind: book.AddParticipant, ClientID: id("A")}, {Kind: book.AddParticipant, ClientID: id("B")},
		own, {Kind: book.AddSession, ClientID: id("OTHER"), OrigID: id("B"), Protocol: book.FIX},
		{Kind: book.SystemEvent, Code: 'S'}, {Kind: book.SystemEvent, Code: 'Q'},
	} {
		v.commit(c)
	}
	for id := 1; p.moves && id <= book.MaxGateway; id++ {
		v.commit(book.GatewayCommand(book.GatewayOpens, id, book.GatewayStream{}))
	}
	return v
}

func (v *venue) replay(log []book.Command) {
	v.market = book.InitialMarket(book.Limits{Orders: 4096, ClientIDs: 16384, PriceNodes: 256, Instruments: 1,
		Participants: 2, Sessions: 2, MaxQty: 1 << 20})
	v.log, v.stream, v.events, v.marks, v.wires = nil, new([]book.Event), nil, nil, nil
	for _, c := range log {
		v.apply(c)
	}
}

func (v *venue) commit(c book.Command) {
	v.now += int64(time.Microsecond)
	c.Time = v.now
	v.apply(c)
}

func (v *venue) apply(c book.Command) {
	v.log = append(v.log, c)
	events := v.market.Apply(&c, nil)
	if c.Kind == book.Tick && c.Code == book.NewHistory {
		v.marks = append(v.marks, [2]uint64{v.market.Index(), c.InSeq})
	}
	for _, e := range events {
		if e.Session != ownSession {
			continue
		}
		v.events = append(v.events, e)
		if e.OutSeq == 1 {
			v.stream = new([]book.Event)
		}
		if e.OutSeq != 0 {
			*v.stream = append(*v.stream, e)
		}
		for _, w := range v.wires {
			w.notify(e)
		}
	}
}

// sell lets the other firm trade with the program's bids.
func (v *venue) sell(qty int64) {
	if s := v.market.Session(otherSession); !s.Connected {
		v.commit(book.Command{Kind: book.Logon, Protocol: book.FIX, Session: otherSession, InSeq: s.NextIn})
	}
	v.ids++
	v.commit(book.Command{Kind: book.Enter, Protocol: book.FIX, Session: otherSession,
		Epoch: v.market.Session(otherSession).Epoch, ClientID: book.MakeClientID(fmt.Sprint(v.ids)), Instrument: 1,
		Side: book.Sell, Type: book.Limit, TIF: book.ImmediateOrCancel, Price: 1000, Qty: qty})
}

func (v *venue) newDay(flags uint8) {
	v.ids++
	name := fmt.Sprint("D", v.ids)
	for v.market.FeedSession() != name {
		v.commit(book.Command{Kind: book.NewDay, ClientID: book.MakeClientID(name), Flags: flags})
		for range 8 {
			v.commit(book.Command{Kind: book.Tick})
		}
	}
}

// restore begins a new history from the given commands.
func (v *venue) restore(backup []book.Command) {
	for _, w := range v.wires {
		w.fail()
	}
	v.replay(backup)
	v.now += int64(time.Second)
	v.commit(book.Command{Kind: book.Tick, Code: book.NewHistory, InSeq: uint64(v.now)})
}

func (v *venue) ExecIDSuffix(index uint64) (suffix string) {
	for _, mark := range v.marks {
		if mark[0] <= index {
			suffix = fmt.Sprintf("-%03X", mark[1]/uint64(time.Second)%4096)
		}
	}
	return suffix
}

func (v *venue) StreamName(uint16) (name soupbin.Session) {
	name, _ = soupbin.MakeSession(cmp.Or(v.market.Stream(ownSession), "D0") + strings.TrimPrefix(v.ExecIDSuffix(v.market.Index()), "-"))
	return name
}

func (v *venue) Stream(uint16) (first, next uint64) { return 1, uint64(len(*v.stream)) + 1 }

func (v *venue) Details(number uint32) (book.Details, bool) { return v.market.Details().Get(number) }

// wire is one connection, with its acceptor.
type wire struct {
	*venue
	fix      *fix.Acceptor
	ouch     *ouch.Acceptor
	acceptor interface {
		Receive(now int64, b []byte) int
		Deliver(now int64, e *book.Event)
		Tick(now int64)
		Commands() []book.Command
		Bytes() []byte
		Sent(n int)
		Closed() (bool, string)
	}
	up, down    []byte
	inbox       []book.Event
	commands    []book.Command
	reports     *[]book.Event // the stream in which this connection has logged on
	frozenUntil int64
	calledAt    int64 // when the program is told to move, or 0
	gateway     int   // 0 unless the plan has moves
	claimed     bool
	failed      bool // the replica has died
	// The field left is set when the program has closed its end, and orderly if that was no reset.
	left, orderly, hungUp bool
}

func (v *venue) accept() *wire {
	w := &wire{venue: v}
	if v.plan.moves {
		w.gateway = 1 + v.accepted%book.MaxGateway
	}
	v.accepted++
	if v.plan.protocol == book.FIX {
		w.fix = fix.NewAcceptor(fix.AcceptorConfig{LogoutLinger: int64(time.Second), Gateway: w.gateway}, fixDirectory{wire: w})
		w.acceptor = w.fix
	} else {
		w.ouch = ouch.NewAcceptor(ouchDirectory{wire: w}, v.now)
		w.acceptor = w.ouch
	}
	v.wires = append(v.wires[max(len(v.wires)-2, 0):], w)
	return w
}

func (w *wire) newest() bool { return w == w.wires[len(w.wires)-1] }

const testTicket = "1.2.abc"

func (w *wire) StandbyTicket() string {
	if w.plan.moves {
		return testTicket
	}
	return ""
}

func (w *wire) fail() { w.failed = true }

func (w *wire) notify(e book.Event) {
	if !w.claimed || !w.newest() && !w.plan.moves {
		return
	}
	if e.Kind == book.SessionMessageSent && e.Code == book.MsgLogon && !e.ForOtherGateway(w.gateway) {
		w.reports = w.stream
	}
	if w.fix != nil || e.OutSeq == 0 {
		w.inbox = append(w.inbox, e)
	}
}

// serve does a part of the replica's work. The function some chooses the size of each part.
func (w *wire) serve(some func(int) int) {
	if w.failed || w.now < w.frozenUntil {
		return
	}
	a := w.acceptor
	w.up = w.up[a.Receive(w.now, w.up[:some(len(w.up))]):]
	if w.left && len(w.up) == 0 && !w.hungUp {
		w.hangUp()
	}
	a.Tick(w.now)
	w.commands = append(w.commands, a.Commands()...)
	for range some(len(w.commands)) {
		// The leader drops a Logon that its client has given up.
		if c := w.commands[0]; c.Kind != book.Logon || w.newest() {
			if c.Kind == book.Logon && w.plan.moves {
				c.LogonAt(w.gateway, w.market.Session(ownSession).Epoch)
			}
			w.commit(c)
		}
		w.commands = w.commands[1:]
	}
	w.sendStored()
	for range some(len(w.inbox)) {
		a.Deliver(w.now, &w.inbox[0])
		w.inbox = w.inbox[1:]
		w.sendStored()
	}
	w.down = append(w.down, a.Bytes()...)
	a.Sent(len(a.Bytes()))
}

func (w *wire) hangUp() {
	w.hungUp = true
	switch {
	case w.fix != nil:
		w.fix.Hangup(w.now)
	case w.orderly && len(w.down) == 0 || w.plan.proxy:
		w.ouch.HangupInOrder("closed")
	default:
		w.ouch.Hangup("reset")
	}
}

func (w *wire) sendStored() {
	for w.fix != nil && w.fix.WantsResend() {
		from, to, _ := w.fix.ResendRequest()
		for n := from; n <= to; n++ {
			w.fix.Resend(w.now, &(*w.reports)[n-1])
		}
		w.fix.ResendDone(w.now)
	}
	for w.ouch != nil && w.ouch.Next() != 0 && w.ouch.Next() <= uint64(len(*w.reports)) {
		w.ouch.Deliver(w.now, &(*w.reports)[w.ouch.Next()-1])
	}
}

// ended reports whether the program's next read gets an error.
func (w *wire) ended() bool {
	closed, _ := w.acceptor.Closed()
	return w.failed || closed && len(w.down) == 0
}

// The methods of the venue and of the wire take precedence over these defaults, because they are
// embedded less deeply.
type (
	fixDefaults  struct{ fixEmpty }
	fixEmpty     struct{ fix.EmptyDirectory }
	ouchDefaults struct{ ouchEmpty }
	ouchEmpty    struct{ ouch.EmptyDirectory }
)

type fixDirectory struct {
	*wire
	fixDefaults
}

func (d fixDirectory) Session(_, _ []byte) (fix.SessionConfig, bool) {
	resets := d.plan.resetOnLogon
	return fix.SessionConfig{Number: ownSession, Sender: "OWN", Target: "EX", Version: d.plan.version,
		ResetOnLogon: resets, MayReset: resets, CancelOnDisconnect: d.plan.cancels}, true
}

func (d fixDirectory) Claim(uint16) bool {
	d.claimed = true
	return true
}

func (d fixDirectory) Instrument(symbol []byte) (fix.Instrument, bool) {
	return fix.Instrument{Symbol: "ABC", Number: 1, Tick: 100, Lot: 1}, string(symbol) == "ABC"
}

func (d fixDirectory) InstrumentByNumber(uint16) (fix.Instrument, bool) {
	return d.Instrument([]byte("ABC"))
}

type ouchDirectory struct {
	*wire
	ouchDefaults
}

func (d ouchDirectory) Account(*soupbin.Login) (ouch.Account, bool) {
	return ouch.Account{Session: ownSession, Gateway: d.gateway, CancelOnDisconnect: d.plan.cancels}, true
}

func (d ouchDirectory) Claim(uint16) { d.claimed = true }

func (d ouchDirectory) Instrument(symbol ouch.Symbol) (ouch.Instrument, bool) {
	return ouch.Instrument{Symbol: symbol, Number: 1, Tick: 100, Lot: 1}, symbol == ouch.MakeSymbol("ABC")
}

func (d ouchDirectory) InstrumentByNumber(uint16) (ouch.Instrument, bool) {
	return d.Instrument(ouch.MakeSymbol("ABC"))
}

package ouch

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"exchange/book"
	"exchange/ouch/soupbin"
)

// TestConversation sends a series of requests after a login, and checks the reports for each.
func TestConversation(t *testing.T) {
	v := newVenue(t, "alice", "bob")
	a, b := newClient(v, "alice", 1), newClient(v, "bob", 0)
	a.connect()
	a.talk()
	b.connect()
	b.talk()
	expect(t, b.heard(), "1 Q 1")
	firm := order('B', 100, 100_000)
	firm.Tags.SetText(TagFirm, MakeFirm("LIME"))
	firm.Tags.Set(TagGroupID, 7)
	firm.Tags.Set(TagMinQty, 0)
	one := a.send(firm)
	a.talk()
	expect(t, a.heard(), `1 A 1 B 100@100000 ABC 0YPL ref=1 "x" 2:1279872325 24:7`)
	b.send(order('T', 30, 90_000))
	b.talk()
	expect(t, b.heard(), `2 A 1 T 30@90000 ABC 0YPL ref=2 "x"`, "3 E 1 30@100000 R match=1")
	a.talk()
	expect(t, a.heard(), "2 E 1 30@100000 A match=1")
	a.send(Request{Type: CancelOrder, UserRefNum: one, Quantity: 60})
	two := a.send(Request{Type: ReplaceOrder, OrigUserRefNum: one, Quantity: 50, Price: 101_000, TimeInForce: '0', Display: 'Y', Sweep: 'N', ClOrdID: MakeClOrdID("y")})
	a.talk()
	expect(t, a.heard(), "3 C 1 40 U", `4 U 2 B 20@101000 ABC 0YPL ref=3 "y" was 1 2:1279872325`)
	if a.Order(two) == nil || a.Order(two).Open() != 20 || a.Order(one) != nil || a.Unanswered() != 0 {
		t.Errorf("order 2 is %+v, %d unanswered", a.Order(two), a.Unanswered())
	}
	sell := a.send(order('S', 10, 200_000))
	a.send(Request{Type: ModifyOrder, UserRefNum: sell, Side: 'E', Quantity: 5})
	a.send(Request{Type: MassCancel, Firm: MakeFirm("LIME"), Symbol: MakeSymbol("ABC")})
	a.send(Request{Type: AccountQuery})
	a.send(Request{Type: DisableEntry, Firm: MakeFirm("")})
	a.send(order('B', 1, 100))
	a.send(Request{Type: CancelOrder, UserRefNum: sell})
	a.send(Request{Type: EnableEntry, Firm: MakeFirm("")})
	a.talk()
	expect(t, a.heard(), `5 A 3 S 10@200000 ABC 0YPL ref=4 "x"`, "6 M 3 E 5", "7 X 4 LIME ABC", "8 C 2 20 U", "9 Q 5", "10 G 5", `11 J 6 0x0C "x"`, "12 C 3 5 U", "13 K 7")
	iceberg := order('S', 20, 210_000)
	iceberg.Tags.Set(TagMaxFloor, 5)
	iceberg.Tags.Set(TagPostOnly, 'P')
	a.send(iceberg)
	a.talk()
	ioc := order('B', 8, 210_000)
	ioc.TimeInForce = '3'
	b.send(ioc)
	b.talk()
	a.talk()
	expect(t, a.heard(), `14 A 8 S 20@210000 ABC 0YPL ref=5 "x" 5:5 12:80`, "15 E 8 5@210000 A match=2", "16 R 8 1:7 22:5", "17 E 8 3@210000 A match=3")
	market := order('B', 100, MarketPrice)
	b.send(market)
	b.talk()
	if s := b.heard(); !strings.Contains(s, "A 3 B 100@2147483647") || !strings.Contains(s, "C 3 88 I") {
		t.Errorf("bob heard\n%s", s)
	}
	if a.Unanswered()+b.Unanswered() != 0 {
		t.Errorf("%d and %d unanswered", a.Unanswered(), b.Unanswered())
	}
}

// An invalid request is rejected once, with the right reject code, and uses up its UserRefNum.
func TestRefusals(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	tag := func(n Tag, value uint64) func(*Request) { return func(r *Request) { r.Tags.Set(n, value) } }
	for i, c := range []struct {
		change func(*Request)
		code   RejectReason
	}{
		{func(r *Request) { r.Symbol = MakeSymbol("NOPE") }, 0x17}, {func(r *Request) { r.Side = 'X' }, 0x09}, {func(r *Request) { r.Price = 150 }, 0x1D},
		{func(r *Request) { r.Price = 0 }, 0x1D}, {func(r *Request) { r.Price = 1 << 62 }, 0x1D}, {func(r *Request) { r.Quantity = 0 }, 0x13},
		{func(r *Request) { r.Quantity = 1_000_000 }, 0x13}, {func(r *Request) { r.TimeInForce = '5' }, 0x0F}, {func(r *Request) { r.TimeInForce = '6' }, 0x0F},
		{func(r *Request) { r.Display = 'Q' }, 0x03}, {func(r *Request) { r.Capacity = 0 }, 0x0F}, {func(r *Request) { r.Sweep = 'Y' }, 0x08},
		{func(r *Request) { r.Cross = 'O' }, 0x14}, {tag(TagMinQty, 11), 0x0D}, {tag(TagMaxFloor, 11), 0x04}, {tag(TagPriceType, 'M'), 0x11},
		{tag(TagPegOffset, 1), 0x11}, {tag(TagRoute, 0x41414141), 0x16}, {tag(TagHandleInst, 'I'), 0x0F}, {tag(TagTradeNow, 'Y'), 0x0F},
		{tag(TagRandomReserves, 1), 0x04}, {tag(TagExpireTime, 10), 0x0F}, {tag(TagPostOnly, 'X'), 0x0F},
		{func(r *Request) { r.Symbol, r.Price, r.Quantity = MakeSymbol("LOTS"), 5, 15 }, 0x13},
		{func(r *Request) {
			r.TimeInForce = '3'
			r.Tags.Set(TagPostOnly, 'P')
		}, 0x0F},
	} {
		r := order('B', 10, 100_000)
		c.change(&r)
		n := a.send(r)
		a.talk()
		if want := fmt.Sprintf("%d J %d 0x%02X %q", i+1, n, uint16(c.code), "x"); a.heard() != want {
			t.Errorf("case %d: not %s", i, want)
		}
	}
	ok := order('B', 10, 100_000)
	ok.TimeInForce = '6'
	for _, harmless := range []func(*Request){tag(TagExpireTime, 10), tag(TagPriceType, 'L'), tag(TagUserRefIdx, 0), tag(TagHandleInst, ' '), tag(TagTradeNow, 'N')} {
		harmless(&ok)
	}
	n := a.send(ok)
	a.talk()
	if s := a.heard(); !strings.Contains(s, "A 26 B 10@100000 ABC 6YPL") {
		t.Errorf("heard %s", s)
	}
	v.now += 11 * second
	v.decide(book.Command{Kind: book.Tick})
	a.talk()
	expect(t, a.heard(), fmt.Sprintf("27 C %d 10 T", n))
	a.send(Request{Type: MassCancel, Symbol: MakeSymbol("NOPE"), Firm: MakeFirm("")})
	a.talk()
	if s := a.heard(); !strings.HasPrefix(s, "28 J 27 0x17") {
		t.Errorf("heard %s", s)
	}
}

// Orders above the account's MaxRate are rejected, but cancels are still executed.
func TestThrottle(t *testing.T) {
	v := newVenue(t, "alice")
	account := v.accounts["alice"]
	account.MaxRate = 3
	v.accounts["alice"] = account
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	for range 4 {
		a.send(order('B', 1, 100))
	}
	a.send(Request{Type: ReplaceOrder, OrigUserRefNum: 1, Quantity: 5, Price: 200, TimeInForce: '0', Display: 'Y', Sweep: 'N'})
	a.send(Request{Type: CancelOrder, UserRefNum: 1})
	a.talk()
	v.now += second / 3
	a.send(order('B', 1, 100))
	a.talk()
	s := a.heard()
	if strings.Count(s, " A ") != 4 || !strings.Contains(s, "4 J 4 0x29") || !strings.Contains(s, "5 J 5 0x29") || !strings.Contains(s, "6 C 1 1 U") {
		t.Errorf("heard\n%s", s)
	}
}

// TestLogins checks which credentials and sequence numbers a login may have, in both versions of
// SoupBinTCP. It also checks that invalid packets close the connection.
func TestLogins(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	for range 3 {
		a.send(order('B', 1, 100))
	}
	a.talk()
	login := func(user, password, session string, number, timeout uint64) []byte {
		l := soupbin.Login{Number: number, TimeoutMillis: timeout}
		padded(l.Username[:], user)
		padded(l.Password[:], password)
		if session != "" {
			l.Session, _ = soupbin.MakeSession(session)
		}
		return l.AppendTo(nil)
	}
	for _, c := range []struct {
		name    string
		bytes   []byte
		answers string
	}{
		{"wrong password", login("alice", "guess", "", 1, 0), "J A"}, {"unknown user", login("carol", "secret", "", 1, 0), "J A"},
		{"other session", login("alice", "secret", "DAY2", 1, 0), "J S"}, {"a number that does not exist", login("alice", "secret", "", 5, 0), "J S"},
		{"all", login("ALICE", "SECRET", "DAY1", 1, 0), "A 1 S S S"}, {"version 4.1", login("alice", "secret", "", 3, 30_000), "A 3 S"},
		{"what is new", login("alice", "secret", "", 0, 0), "A 4"}, {"the next", login("alice", "secret", "", 4, 0), "A 4"},
		{"a login of a wrong length", soupbin.AppendPacket(nil, soupbin.LoginRequest, []byte("hello")), "+"},
		{"order before the login", soupbin.AppendPacket(nil, soupbin.Unsequenced, []byte("Q")), "+"},
		{"no SoupBinTCP", []byte("GET / HTTP/1.1\r\n\r\n"), "+"}, {"length 0", []byte{0, 0, 0}, "+"},
		{"garbage behind the login", append(login("alice", "secret", "", 4, 0), soupbin.AppendPacket(nil, soupbin.Unsequenced, []byte("garbage"))...), "A 4 +"},
		{"a second login", append(login("alice", "secret", "", 4, 0), login("alice", "secret", "", 4, 0)...), "A 4 +"},
	} {
		l := v.connect()
		l.a.Receive(v.now, c.bytes)
		var out []byte
		for range 5 {
			v.waiting = append(v.waiting, l.a.Commands()...)
			v.run()
			out = append(out, l.turn()...)
		}
		var got []string
		for len(out) > 0 {
			p, n, err := soupbin.Next(out, soupbin.MaxPayload)
			if err != nil || n == 0 {
				t.Fatal(err)
			}
			out = out[n:]
			word := string(p.Type)
			switch p.Type {
			case soupbin.LoginAccepted:
				word += " " + strings.TrimSpace(string(p.Payload[10:]))
			case soupbin.LoginRejected:
				word += " " + string(p.Payload)
			}
			got = append(got, word)
		}
		if s := strings.Join(got, " "); s != c.answers {
			t.Errorf("%s is answered %q, not %q", c.name, s, c.answers)
		}
		refused := strings.HasSuffix(c.answers, "+") || strings.HasPrefix(c.answers, "J")
		if closed, why := l.a.Closed(); closed != refused || closed && why == "" {
			t.Errorf("%s: closed is %v: %s", c.name, closed, why)
		}
	}
}

// A client connects again before the login of its previous connection is committed. Each connection
// waits for the answer to its own login, and only the newer connection stays open.
func TestTakenOver(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	var lines [2]*line
	for i := range lines {
		a.connect()
		lines[i] = a.l
		v.now++
		a.l.a.Receive(v.now, a.Bytes())
		a.Sent(len(a.Bytes()))
		v.waiting = append(v.waiting, a.l.a.Commands()...)
	}
	first, second := v.waiting[0], v.waiting[1]
	v.waiting = nil
	v.decide(first)
	if lines[1].a.Active() {
		t.Error("the second connection took the first one's answer")
	}
	v.decide(second)
	if !lines[1].a.Active() || lines[0].a.Active() || !lines[0].ended {
		t.Error("the second connection is not the one that stands")
	}
	if err := a.Receive(v.now, lines[1].turn()); err != nil {
		t.Fatal(err)
	}
	n := a.send(order('B', 1, 100))
	a.talk()
	expect(t, a.heard(), fmt.Sprintf("1 A %d B 1@100 ABC 0YPL ref=1 %q", n, "x"))
}

// A silent client gets heartbeats, and is disconnected after the timeout. The state machine is
// notified of that disconnect, and also of a logout.
func TestSilence(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	v.now += 2 * second
	a.l.a.Tick(v.now)
	if b := a.l.turn(); string(b) != "\x00\x01H" {
		t.Errorf("after a second of silence %q is sent", b)
	}
	if err := a.Tick(v.now); err != nil || string(a.Bytes()) != "\x00\x01R" {
		t.Errorf("the client sends %q, %v", a.Bytes(), err)
	}
	v.now += 20 * second
	a.l.a.Tick(v.now)
	a.l.turn()
	v.run()
	if closed, _ := a.l.a.Closed(); !closed || v.markets[0].Session(1).Connected || !a.l.a.Over() {
		t.Error("a silent client stays connected")
	}
	if err := a.Tick(v.now); err == nil {
		t.Error("the client does not notice that the exchange is silent")
	}
	a.connect()
	a.talk()
	a.Logout(v.now)
	a.talk()
	if v.markets[0].Session(1).Connected {
		t.Error("logged out and still connected")
	}
}

// The client detects a silent exchange within about two seconds. If the client itself was paused,
// it does not count the pause as silence, because it may have unread input.
func TestVanishedExchange(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	const tick = second / 5
	ticks := func() (n int64) {
		for n = 1; a.Tick(v.now) == nil && n < 100; n++ {
			v.now += tick
		}
		return n
	}
	a.connect()
	a.talk()
	if n := ticks(); n*tick > 2*second+tick {
		t.Errorf("noticed after %d ticks of 200 ms", n)
	}
	a.connect()
	a.talk()
	v.now += 5 * second
	if err := a.Tick(v.now); err != nil {
		t.Errorf("after five seconds in which the client did nothing: %v", err)
	}
	if n := ticks(); n*tick > 2*second+tick {
		t.Errorf("noticed %d ticks of 200 ms after that", n)
	}
}

// A Mass Cancel cancels exactly the orders that match its filters: firm, group, side and symbol.
// Without filters, it cancels all orders.
func TestMassCancelMeansWhatItNames(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	enter := func(side byte, firm string, group uint64, symbol string) {
		r := order(side, 10, uint64(map[bool]int{true: 100, false: 200_000}[side == 'B']))
		r.Symbol = MakeSymbol(symbol)
		if firm != "" {
			r.Tags.SetText(TagFirm, MakeFirm(firm))
		}
		if group != 0 {
			r.Tags.Set(TagGroupID, group)
		}
		a.send(r)
	}
	for range 2 {
		enter('B', "LIME", 1, "ABC")
		enter('B', "KIWI", 258, "ABC")
		enter('T', "LIME", 2, "ABC")
		enter('S', "", 258, "LOTS")
	}
	a.talk()
	a.heard()
	cancel := func(firm, symbol string, tags ...uint64) string {
		r := Request{Type: MassCancel, Firm: MakeFirm(firm), Symbol: MakeSymbol(symbol)}
		for i := 0; i < len(tags); i += 2 {
			r.Tags.Set(Tag(tags[i]), tags[i+1])
		}
		a.send(r)
		a.talk()
		var numbers []string
		for _, line := range strings.Split(a.heard(), "\n") {
			if f := strings.Fields(line); f[1] == "C" {
				numbers = append(numbers, f[2])
			}
		}
		return strings.Join(numbers, " ")
	}
	for _, c := range []struct{ got, want string }{
		{cancel("LIME", "", uint64(TagGroupID), 3), ""}, {cancel("LIME", "", uint64(TagSide), 'T'), "3 7"}, {cancel("", "", uint64(TagGroupID), 1), "1 5"},
		{cancel("", "LOTS", uint64(TagGroupID), 258), "4 8"}, {cancel("PLUM", ""), ""}, {cancel("", ""), "2 6"}, {cancel("", ""), ""},
	} {
		if c.got != c.want {
			t.Errorf("cancelled %q, not %q", c.got, c.want)
		}
	}
	if a.Unanswered() != 0 {
		t.Errorf("%d unanswered", a.Unanswered())
	}
}

// The acceptor does not allocate when it receives an order or sends its reports.
func TestHotPathDoesNotAllocate(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	r := order('B', 10, 100)
	packet := soupbin.AppendPacket(nil, soupbin.Unsequenced, r.AppendTo(nil))
	packets := bytes.Repeat(packet, 10)
	e := book.Event{Kind: book.Accepted, Session: 1, OutSeq: a.l.a.Next(), Instrument: 1, Qty: 10, Price: 1, ClientID: enterID(&r, Firm{})}
	if n := testing.AllocsPerRun(200, func() {
		a.l.a.Receive(v.now, packets)
		if len(a.l.a.Commands()) != 10 {
			t.Error("not every order is a command")
		}
		for range 10 {
			a.l.a.Deliver(v.now, &e)
			e.OutSeq++
		}
		a.l.a.Sent(len(a.l.a.Bytes()))
	}); n != 0 {
		t.Errorf("%v allocations in 10 orders", n)
	}
}

package server

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/marketdata/depth"
	"exchange/marketdata/itch"
	"exchange/ouch"
	"exchange/ouch/soupbin"
)

// day is a replica without consensus or ports. The test gives it commands, and reads its feed.
type day struct {
	t    *testing.T
	r    *Replica
	next map[uint16]uint64 // the next inbound sequence number, by session
	time int64
}

func openDay(t *testing.T) *day {
	d := &day{t: t, r: bareReplica(transferConfig()), next: map[uint16]uint64{1: 1, 2: 1}}
	d.give(opening(d.r.cfg, d.r.market)...)
	for session := range d.next {
		d.give(book.Command{Kind: book.Logon, Session: session, InSeq: 1, Seconds: 30})
		d.next[session] = 2
	}
	return d
}

func (d *day) give(commands ...book.Command) {
	for i := range commands {
		d.time += 1000
		commands[i].Time = d.time
		d.r.outbox.Take(d.r.market.Apply(&commands[i], nil))
	}
	d.r.outbox.Flush(func([]uint16) {})
}

// of applies a command as the session's next message.
func (d *day) of(session uint16, c book.Command) {
	c.Session, c.Epoch, c.InSeq = session, 1, d.next[session]
	d.next[session]++
	d.give(c)
}

func (d *day) enter(session uint16, id string, side book.Side, price, qty int64, change func(*book.Command)) {
	c := book.Command{Kind: book.Enter, Instrument: 1, Side: side, Type: book.Limit, TIF: book.Day, Price: price, Qty: qty, ClientID: clientID(id)}
	if change != nil {
		change(&c)
	}
	d.of(session, c)
}

// end applies at most the given number of steps of the day's end, as a leader does. It returns the
// number of steps that it has applied.
func (d *day) end(most int) (steps int) {
	for ; steps < most; steps++ {
		next := admin.EndOfDay(d.r.market, nil)
		if len(next) == 0 {
			break
		}
		d.give(next...)
	}
	return steps
}

// kinds lists the types of the feed's messages, from the given feed number on. System events and
// trading actions also have their code.
func (d *day) kinds(from uint64) (all []string) {
	for number := from; number < d.r.outbox.Feed.Next(); number++ {
		b, err := d.r.outbox.Feed.Read(number)
		if err != nil {
			d.t.Fatal(err)
		}
		var m itch.Message
		if err := itch.Decode(b, &m); err != nil {
			d.t.Fatal(err)
		}
		kind := string(m.Type)
		if m.Type == itch.SystemEvent || m.Type == itch.TradingAction {
			kind += string(m.Code)
		}
		all = append(all, kind)
	}
	return all
}

// A day of continuous trading gives the expected kinds of feed messages, and no other kind. The day
// has no auction, no cancelled trade and no order with attribution.
func TestTheFeedOfADay(t *testing.T) {
	d := openDay(t)
	d.enter(1, "a", book.Buy, 1000, 100, nil)
	// This order causes the feed message Order Executed.
	d.enter(2, "b", book.Sell, 1000, 30, nil)
	// A reduction causes Order Cancel.
	d.of(1, book.Command{Kind: book.Reduce, OrigID: clientID("a"), ClientID: clientID("a1"), Qty: 20})
	// A replacement causes Order Replace.
	d.of(1, book.Command{Kind: book.Replace, OrigID: clientID("a1"), ClientID: clientID("a2"), Price: 999, Qty: 90})
	// A cancel causes Order Delete.
	d.of(1, book.Command{Kind: book.Cancel, OrigID: clientID("a2"), ClientID: clientID("a3")})
	d.enter(1, "h", book.Buy, 1000, 10, func(c *book.Command) { c.Conditions = book.Hidden })
	d.enter(2, "i", book.Sell, 1000, 10, nil) // a trade with a hidden order
	d.give(book.Command{Kind: book.TradingAction, Instrument: 1, Code: 'H'}, book.Command{Kind: book.TradingAction, Instrument: 1, Code: 'T'})
	d.enter(1, "today", book.Buy, 990, 10, nil)
	d.enter(1, "longer", book.Buy, 991, 10, func(c *book.Command) { c.TIF = book.GoodTillCancel })
	before := d.r.outbox.Feed.Next()
	d.end(math.MaxInt)
	if got := strings.Join(d.kinds(before), " "); got != "SM D D SE SC" {
		t.Errorf("the day ends with %s", got)
	}
	if d.r.market.Resting() != 0 {
		t.Errorf("%d orders outlive the session", d.r.market.Resting())
	}
	// Commands after the end of the day add nothing to the feed.
	after := d.r.outbox.Feed.Next()
	d.enter(1, "late", book.Buy, 990, 10, nil)
	d.of(1, book.Command{Kind: book.Cancel, OrigID: clientID("longer"), ClientID: clientID("l1")})
	d.of(1, book.Command{Kind: book.Replace, OrigID: clientID("longer"), ClientID: clientID("l2"), Price: 999, Qty: 90})
	d.of(1, book.Command{Kind: book.MassCancel, Code: 'S', ClientID: clientID("l3")})
	d.give(book.Command{Kind: book.Disconnect, Session: 1, Epoch: 1}, book.Command{Kind: book.CancelSession, Session: 1, Epoch: 1}, book.Command{Kind: book.Tick})
	d.end(math.MaxInt)
	d.give(opening(d.r.cfg, d.r.market)...)
	if got := d.kinds(after); len(got) > 0 {
		t.Errorf("behind the end of messages: %v", got)
	}
	seen := map[string]bool{}
	for _, k := range d.kinds(1) {
		seen[k] = true
	}
	want := "A D E HH HT P R SC SE SM SO SQ SS U X"
	if got := strings.Join(slices.Sorted(maps.Keys(seen)), " "); got != want {
		t.Errorf("on the feed are %s, want %s", got, want)
	}
}

// If a leader dies at any step of the day's end, the next leader completes it. A new leader does
// not begin the day's end by itself.
func TestTheEndOfADayOutlivesLeaders(t *testing.T) {
	const steps = 3 // system event M; cancelling the GTC orders; system events E and C
	for done := range steps + 1 {
		t.Run(fmt.Sprint(done), func(t *testing.T) {
			d := openDay(t)
			d.enter(1, "longer", book.Buy, 991, 10, func(c *book.Command) { c.TIF = book.GoodTillCancel })
			before := d.r.outbox.Feed.Next()
			if d.end(done) != done {
				t.Fatalf("the day's end has less than %d steps", done)
			}
			for next := opening(d.r.cfg, d.r.market); len(next) > 0; next = opening(d.r.cfg, d.r.market) {
				d.give(next...)
			}
			want := "SM D SE SC"
			if done == 0 {
				want = ""
			}
			if got := strings.Join(d.kinds(before), " "); got != want {
				t.Errorf("with %d of %d steps decided before: %q", done, steps, got)
			}
		})
	}
}

func TestInstrumentsCountAsClosedAfterTheDay(t *testing.T) {
	d := openDay(t)
	var phases countedPhases
	phases.update(d.r.market, 1, true)
	if text := phases.String(); text != "" {
		t.Errorf("during the day, the instruments are %s", text)
	}
	d.end(3)
	phases.update(d.r.market, 2, true)
	if want := fmt.Sprint(d.r.market.NumInstruments(), " closed"); phases.String() != want {
		t.Errorf("after the day, the instruments are %q, want %s", phases.String(), want)
	}
}

// The feed shows an order's firm if the client asks for attribution, and the order or its account
// names a firm. It shows no firm for other orders. A snapshot shows the same firms.
func TestOrdersWithAttribution(t *testing.T) {
	cfg := transferConfig()
	cfg.OUCHAccounts[0].Firm, cfg.OUCHAccounts[0].Firms = "ACCT", []string{"FIRM"}
	r, client := serveOUCH(t, cfg)
	soup := soupbin.MakeClient(soupbin.Session{}, 1)
	if _, err := client.Write(soup.Login(nil, "OUCH1", "change-me1", 0)); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Read(make([]byte, 1)); err != nil { // wait for the answer to the login
		t.Fatal(err)
	}
	var packets []byte
	enter := func(number uint32, display byte, firm string) {
		q := ouch.Request{Type: ouch.EnterOrder, UserRefNum: number, Side: 'B', Quantity: 100, Symbol: ouch.MakeSymbol("ABC"), Price: 10_0000 + 100*uint64(number),
			TimeInForce: ouch.TIFDay, Display: display, Capacity: 'P', Sweep: 'N', Cross: 'N', ClOrdID: ouch.MakeClOrdID("x")}
		if firm != "" {
			q.Tags.SetText(ouch.TagFirm, ouch.MakeFirm(firm))
		}
		packets = soupbin.AppendPacket(packets, soupbin.Unsequenced, q.AppendTo(nil))
	}
	enter(1, ouch.DisplayAttributable, "FIRM")
	enter(2, ouch.DisplayAttributable, "")
	enter(3, ouch.DisplayVisible, "FIRM")
	enter(4, ouch.DisplayHidden, "FIRM")
	enter(5, ouch.DisplayAttributable, "BANK") // not a firm of this account, so it is rejected
	if _, err := client.Write(packets); err != nil {
		t.Fatal(err)
	}
	for entered, end := uint64(0), time.Now().Add(time.Minute); entered < 4; time.Sleep(time.Millisecond) {
		r.do(func() { entered = r.market.Orders() })
		if time.Now().After(end) {
			t.Fatalf("%d of 4 orders were entered", entered)
		}
	}
	store, builder := r.outbox.Feed, depth.NewBuilder()
	var got []string
	for number := uint64(1); number < store.Next(); number++ {
		b, err := store.Read(number)
		if err != nil {
			t.Fatal(err)
		}
		var m itch.Message
		if err := itch.Decode(b, &m); err != nil {
			t.Fatal(err)
		}
		if m.Type == itch.AddOrder || m.Type == itch.AddOrderMPID {
			got = append(got, fmt.Sprintf("%c %.2f %s", m.Type, float64(m.Price)/itch.PriceUnit, m.MPID[:]))
		}
		if _, err := builder.Apply(&m); err != nil {
			t.Fatal(err)
		}
	}
	var again []string
	builder.Messages(func(m *itch.Message) bool {
		if m.Type == itch.AddOrder || m.Type == itch.AddOrderMPID {
			again = append(again, fmt.Sprintf("%c %.2f %s", m.Type, float64(m.Price)/itch.PriceUnit, m.MPID[:]))
		}
		return true
	})
	slices.Sort(again)
	inSnapshot := slices.Sorted(slices.Values(got))
	if !slices.Equal(again, inSnapshot) {
		t.Errorf("in a snapshot are %q, of %q", again, got)
	}
	if want := "F 10.01 FIRM|F 10.02 ACCT|A 10.03 \x00\x00\x00\x00"; strings.Join(got, "|") != want {
		t.Errorf("added are %q, want %q", strings.Join(got, "|"), want)
	}
}

func clientID(s string) (id book.ClientID) {
	copy(id[:], s)
	return id
}

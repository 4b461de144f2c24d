package play

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/client"
	"exchange/internal/play/playtest"
	"exchange/ouch"
	"exchange/ouch/soupbin"
)

// market is a real book with the instrument ABC behind an OUCH port, without replicas. It serves
// one connection at a time.
type market struct {
	ouch.EmptyDirectory
	t       *testing.T
	address string
	speed   float64 // of the players

	mu      sync.Mutex
	book    *book.Market
	reports map[uint16][]book.Event // by session
	trades  []playtest.Order        // between two orders of the flow
	// taken has, by side and price, what others have traded with the flow's limit orders.
	taken map[playtest.Order]int64
	inSeq uint64 // of the FIX session
	// before is called before each command of a player, and opened after a file's first moment.
	before func(next *book.Command)
	opened func()
}

var accounts = []string{"FLOW", "BOT"}

const flowSession, fixSession = 1, 3

func clientID(text string) (id book.ClientID) {
	copy(id[:], text)
	return id
}

func newMarket(t *testing.T) *market {
	m := &market{t: t, speed: 1e6, reports: map[uint16][]book.Event{}, book: book.InitialMarket(book.Limits{
		Orders: 10_000, ClientIDs: 40_000, PriceNodes: 2000, Instruments: 1, Participants: 2, Sessions: 3, Channels: 1,
		MaxQty: 1 << 30})}
	m.apply(book.Command{Kind: book.ListInstrument, ClientID: clientID(share.Symbol), Price: share.Tick,
		Qty: share.Lot})
	m.apply(book.Command{Kind: book.SystemEvent, Code: 'Q'})
	m.apply(book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()})
	for _, name := range accounts {
		m.apply(book.Command{Kind: book.AddParticipant, ClientID: clientID(name)})
		m.apply(book.Command{Kind: book.AddSession, ClientID: clientID(name), OrigID: clientID(name),
			Protocol: book.OUCH})
	}
	m.apply(book.Command{Kind: book.AddSession, ClientID: clientID("BOT>EXCHANGE"), OrigID: clientID("BOT"),
		Protocol: book.FIX})
	m.apply(book.Command{Kind: book.Logon, Session: fixSession, InSeq: 1})
	m.inSeq, m.taken = 1, map[playtest.Order]int64{}
	m.before, m.opened = func(*book.Command) {}, func() {}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	m.address = listener.Addr().String()
	var serving sync.WaitGroup
	serving.Go(func() {
		for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
			m.serve(c)
		}
	})
	t.Cleanup(func() {
		listener.Close()
		serving.Wait()
	})
	return m
}

// marketTime stands still, so that no day ends during a test.
const marketTime = int64(time.Second)

// apply executes a command, and returns the events that are in no session's stream.
func (m *market) apply(c book.Command) (unnumbered []book.Event) {
	c.Time = marketTime
	var fills []book.Event
	for _, e := range m.book.Apply(&c, nil) {
		if e.OutSeq == 0 {
			unnumbered = append(unnumbered, e)
			continue
		}
		m.reports[e.Session] = append(m.reports[e.Session], e)
		if e.Kind == book.Filled {
			fills = append(fills, e)
		}
	}
	for i := 0; i < len(fills); i += 2 {
		if e := &fills[i]; e.Session == flowSession && fills[i+1].Session == flowSession {
			m.trades = append(m.trades, playtest.Order{Buy: e.Resting == (e.Side == book.Buy),
				Price: e.LastPrice, Qty: e.LastQty})
		}
	}
	for i, e := range fills {
		if e.Session == flowSession && fills[i^1].Session != flowSession && e.TIF == book.Day {
			m.taken[playtest.Order{Buy: e.Side == book.Buy, Price: e.Price}] += e.LastQty
		}
	}
	return unnumbered
}

// finish does the work that earlier commands have left.
func (m *market) finish() {
	for m.book.Unfinished() != 0 {
		m.apply(book.Command{Kind: book.Tick})
	}
}

// request applies a request of the bot's FIX session.
func (m *market) request(c book.Command) {
	m.inSeq++
	c.Session, c.Epoch, c.InSeq = fixSession, 1, m.inSeq
	m.apply(c)
}

func (m *market) enter(side book.Side, qty, cents int64, tif book.TimeInForce) book.ClientID {
	id := clientID(fmt.Sprint("o", m.inSeq))
	m.request(book.Command{Kind: book.Enter, ClientID: id, Instrument: 1, Side: side, Qty: qty, Price: cents, TIF: tif})
	return id
}

func (m *market) serve(c net.Conn) {
	defer c.Close()
	a, buffer := ouch.NewAcceptor(m, marketTime), make([]byte, 1<<16)
	for closed := false; !closed; closed, _ = a.Closed() {
		n, err := c.Read(buffer)
		if err != nil {
			a.Hangup("closed")
		}
		c.Write(m.answer(a, buffer[:n]))
	}
}

// answer executes what a client has sent, and returns all reports.
func (m *market) answer(a *ouch.Acceptor, input []byte) (output []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for busy := true; busy; {
		input = input[a.Receive(marketTime, input):]
		commands := append([]book.Command(nil), a.Commands()...)
		for _, command := range commands {
			m.before(&command)
			for _, e := range m.apply(command) {
				if e.Session == a.Session() {
					a.Deliver(marketTime, &e)
				}
			}
		}
		// A mass cancel stays unfinished until the next orders have come, as in a slow market.
		if slices.ContainsFunc(commands, func(c book.Command) bool { return c.Kind == book.Enter }) {
			m.finish()
		}
		reports := m.reports[a.Session()]
		for next := a.Next(); next != 0 && next <= uint64(len(reports)); next = a.Next() {
			a.Deliver(marketTime, &reports[next-1])
		}
		busy = len(commands)+len(a.Bytes()) > 0
		output = append(output, a.Bytes()...)
		a.Sent(len(a.Bytes()))
	}
	return output
}

// The next methods make the market an ouch.Directory.

func (m *market) Account(login *soupbin.Login) (ouch.Account, bool) {
	for i, name := range accounts {
		if login.Is(name, "secret") {
			return ouch.Account{Session: uint16(i + 1)}, true
		}
	}
	return ouch.Account{}, false
}

func (m *market) StreamName(uint16) soupbin.Session {
	name, _ := soupbin.MakeSession("DAY1")
	return name
}

func (m *market) Stream(session uint16) (first, next uint64) {
	return 1, uint64(len(m.reports[session])) + 1
}

func (m *market) Instrument(symbol ouch.Symbol) (ouch.Instrument, bool) {
	in, _ := m.InstrumentByNumber(1)
	return in, symbol == in.Symbol
}

func (m *market) InstrumentByNumber(number uint16) (ouch.Instrument, bool) {
	return ouch.Instrument{Symbol: ouch.MakeSymbol(share.Symbol), Number: 1, Tick: share.Tick, Lot: share.Lot},
		number == 1
}

// play plays one file, or Tardis' two, as an account. It also returns the notices. The player has
// all reports of a file's first moment before it goes on.
func (m *market) play(account string, contents ...[]byte) (result Result, notices []string) {
	m.t.Helper()
	f := File{Path: "-", Input: bytes.NewReader(contents[0]), Instruments: []Instrument{share},
		Notice: func(text string) { notices = append(notices, text) }}
	if len(contents) > 1 {
		f.Second = saved(m.t, m.t.TempDir(), "second", string(contents[1]))
	}
	flow, err := Open(f)
	if err != nil {
		m.t.Fatal(err)
	}
	defer flow.Close()
	session := client.Options{Addresses: []string{m.address}}
	session.Username, session.Password = account, "secret"
	opened := func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.opened()
	}
	result, err = Run(context.Background(), flow, Options{Session: session, Speed: m.speed, Opened: opened})
	if err != nil {
		m.t.Fatal(err)
	}
	return result, notices
}

func saved(t *testing.T, dir, name, content string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// state returns the flow's trades with itself, and all resting orders by priority.
func (m *market) state() (trades, resting []playtest.Order) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, side := range []book.Side{book.Buy, book.Sell} {
		for _, o := range m.book.RestingOrders(1, side, nil) {
			resting = append(resting, playtest.Order{Buy: side == book.Buy, Price: o.Price, Qty: o.Open})
		}
	}
	return m.trades, resting
}

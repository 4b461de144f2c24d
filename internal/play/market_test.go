package play

import (
	"bytes"
	"context"
	"net"
	"os"
	"path/filepath"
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
	t       *testing.T
	address string

	mu      sync.Mutex
	book    *book.Market
	reports map[uint16][]book.Event // by session
	trades  []playtest.Order        // between two orders of the flow
}

var accounts = []string{"FLOW", "BOT"}

const flowSession = 1

func clientID(text string) (id book.ClientID) {
	copy(id[:], text)
	return id
}

func newMarket(t *testing.T) *market {
	m := &market{t: t, reports: map[uint16][]book.Event{}, book: book.NewMarket(book.Limits{Orders: 10_000,
		ClientIDs: 40_000, PriceNodes: 2000, Instruments: 1, Participants: 2, Sessions: 2, Channels: 1,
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
	return unnumbered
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
			for _, e := range m.apply(command) {
				if e.Session == a.Session() {
					a.Deliver(marketTime, &e)
				}
			}
		}
		reports := m.reports[a.Session()]
		for next := a.Next(); next != 0 && next <= uint64(len(reports)) && !a.Full(); next = a.Next() {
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
	stream, _ := soupbin.MakeSession("DAY1")
	for i, name := range accounts {
		if login.Is(name, "secret") {
			return ouch.Account{Session: uint16(i + 1), Stream: stream}, true
		}
	}
	return ouch.Account{}, false
}

func (m *market) Claim(uint16) {}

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
	result, err = Run(context.Background(), flow, Options{Session: session, Speed: 1e6, Opened: func() {}})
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

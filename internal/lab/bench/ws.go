package bench

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"sync"
	"syscall"
	"time"

	"exchange/internal/marketdata/web"
	"exchange/marketdata/feed"
	"exchange/marketdata/itch"

	"github.com/fasthttp/websocket"
	"github.com/rs/zerolog"
)

const (
	// wsDeliveries is how many messages a second all clients of a measurement get together,
	// wsMostEvents how many events a second there are at most, and wsStretch how long each
	// measurement takes.
	wsDeliveries = 20_000
	wsMostEvents = 2_000
	wsStretch    = 3 * time.Second
	// wsTurns is in how many parts that is done, the floor's parts between them.
	wsTurns = 3
	// wsWarm is how many batches are not counted.
	wsWarm = 2
)

// wsGot is what the clients got since they were reset: the times from a message's publication until
// it was read, and the bytes.
type wsGot struct {
	Figure
	Bytes int64
}

// WebSocket measures what a message of level2 costs with so many clients: from its publication on
// the feed until a client has read it, over all clients (websocket_event), and the serving
// process's processor time for each message of each client (websocket_cpu). Events come one by one,
// and in batches of 64. The clients are another process, started from the binary.
//
// The floor takes turns with it: as many bytes, made once, with one write for each client and batch
// to as many plain sockets, read by as many clients of the same kind.
func WebSocket(ctx context.Context, s Setup, clients []int) (*Report, error) {
	r := newReport("ws", s, 0)
	return r, addWebSocket(ctx, r, s, clients)
}

func addWebSocket(ctx context.Context, r *Report, s Setup, clients []int) error {
	for _, n := range clients {
		for _, batch := range []int{1, 64} {
			if err := measureWebSocket(ctx, r, s, n, batch); err != nil {
				return fmt.Errorf("%d WebSocket clients: %w", n, err)
			}
		}
	}
	return nil
}

// wsFeed is a feed with one instrument, in whose book one order comes and goes between ten levels
// of each side.
type wsFeed struct {
	store  *feed.Store
	buf    []byte
	number uint64
	rests  bool
}

func newWSFeed() *wsFeed {
	f := &wsFeed{store: feed.NewStore(1 << 26)}
	f.add(itch.Message{Type: itch.SystemEvent, Code: 'Q'})
	f.add(itch.Message{Type: itch.StockDirectory, Locate: 1, Stock: itch.MakeSymbol("ABC"), RoundLot: 1})
	for i := range uint32(10) {
		f.order(uint64(1000+i), 'B', 1_000_000-100*i)
		f.order(uint64(2000+i), 'S', 1_010_000+100*i)
	}
	f.store.Publish()
	return f
}

func (f *wsFeed) add(m itch.Message) {
	f.number++
	now := time.Now().UTC()
	m.Timestamp, m.Tracking = uint64(now.Sub(now.Truncate(24*time.Hour))), uint16(f.number)
	f.buf = itch.Append(f.buf[:0], &m)
	f.store.Append(f.number, f.buf)
}

func (f *wsFeed) order(ref uint64, side byte, price uint32) {
	f.add(itch.Message{Type: itch.AddOrder, Locate: 1, Ref: ref, Side: side, Shares: 100, Stock: itch.MakeSymbol("ABC"), Price: price})
}

// publish makes events: an order comes, or goes.
func (f *wsFeed) publish(events int) {
	for range events {
		f.rests = !f.rests
		if f.rests {
			f.order(1, 'B', 1_000_100)
		} else {
			f.add(itch.Message{Type: itch.OrderDelete, Locate: 1, Ref: 1})
		}
	}
	f.store.Publish()
}

func measureWebSocket(ctx context.Context, r *Report, s Setup, clients, batch int) error {
	f := newWSFeed()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	cfg := web.DefaultSettings()
	cfg.MaxConnections = max(cfg.MaxConnections, clients)
	last := f.number
	stop := web.Serve(l, web.Source{Feed: f.store, Session: "BENCH", Log: zerolog.Nop(), Tick: func(string) int64 { return 100 },
		Decided: func() (uint64, int64) { return last, time.Now().UnixNano() }}, cfg)
	defer stop()
	peers, err := startWSClients(s, wsSettings{l.Addr().String(), clients, false})
	if err != nil {
		return err
	}
	defer peers.end()
	floor := &wsFloor{}
	defer floor.stop()
	if err := floor.start(s, clients); err != nil {
		return fmt.Errorf("the baseline: %w", err)
	}

	every := time.Duration(batch) * max(time.Second/wsMostEvents, time.Second*time.Duration(clients)/wsDeliveries)
	batches := max(int(wsStretch/every/wsTurns), 1)
	// turn publishes batches, and waits until the clients have all their messages.
	turn := func(p *process, count int, publish func(), got *wsGot) error {
		want := got.Samples + int64(count*batch*clients)
		for next := time.Now(); count > 0 && ctx.Err() == nil; count-- {
			publish()
			next = next.Add(every)
			time.Sleep(time.Until(next))
		}
		return poll(ctx, "the messages", func() (bool, error) {
			time.Sleep(20 * time.Millisecond) // a question takes processor time, which is measured
			err := p.get(got, "got")
			return got.Samples >= want, err
		})
	}
	var got, raw wsGot
	size, spent := 0, time.Duration(0)
	for i := -1; i < wsTurns; i++ {
		count, before := batches, cpuTime()
		if i < 0 {
			count = wsWarm
		}
		if err := turn(peers, count, func() { f.publish(batch) }, &got); err != nil {
			return err
		}
		spent, size = spent+cpuTime()-before, cmp.Or(size, int(got.Bytes/got.Samples))
		if err := turn(floor.clients, count, func() { floor.publish(batch, size) }, &raw); err != nil {
			return err
		}
		if i < 0 {
			spent = 0
			if err := cmp.Or(peers.get(&got, "reset"), floor.clients.get(&raw, "reset")); err != nil {
				return err
			}
		}
	}
	got.Name, got.Params = "websocket_event", with{"clients": clients, "batch": batch}
	raw.Name, raw.Params = "raw_tcp", with{"beside": "websocket", "clients": clients, "batch": batch, "bytes": size}
	r.Figures = append(r.Figures, got.Figure,
		Figure{Name: "websocket_cpu", Params: got.Params, P50: int64(spent) / got.Samples, Samples: got.Samples})
	r.Floors = append(r.Floors, raw.Figure)
	r.ratio(fmt.Sprintf("websocket_over_raw_tcp_p50_%d_%d", clients, batch), got.P50, raw.P50,
		fmt.Sprintf("Medians of %d clients, events in batches of %d", clients, batch), "WebSocket", "plain sockets")
	return nil
}

// wsFloor has as many plain connections, and writes to one after the other.
type wsFloor struct {
	clients *process
	conns   []net.Conn
	buf     []byte
}

func (f *wsFloor) start(s Setup, clients int) error {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer l.Close()
	started := make(chan error)
	go func() {
		var err error
		f.clients, err = startWSClients(s, wsSettings{l.Addr().String(), clients, true})
		if err != nil {
			l.Close()
		}
		started <- err
	}()
	for len(f.conns) < clients {
		conn, err := l.Accept()
		if err != nil {
			return cmp.Or(<-started, err)
		}
		f.conns = append(f.conns, conn)
	}
	return <-started
}

// publish writes messages of so many bytes, each a line with its time.
func (f *wsFloor) publish(messages, size int) {
	f.buf = f.buf[:0]
	for range messages {
		start := len(f.buf)
		f.buf = append(time.Now().UTC().AppendFormat(append(f.buf, wsTimeField...), wsTimeLayout), '"')
		for len(f.buf)-start < size-1 {
			f.buf = append(f.buf, '.')
		}
		f.buf = append(f.buf, '\n')
	}
	for _, c := range f.conns {
		_, _ = c.Write(f.buf) // what is missing at the clients ends the measurement
	}
}

func (f *wsFloor) stop() {
	f.clients.end()
	for _, c := range f.conns {
		c.Close()
	}
}

// wsSettings say where the clients connect.
type wsSettings struct {
	Address string
	Clients int
	Plain   bool // they read lines from a plain socket, not level2 over WebSocket
}

// startWSClients starts the clients' process and waits until all are connected.
func startWSClients(s Setup, settings wsSettings) (*process, error) {
	p, err := s.start("the clients' process", wsCommand, settings)
	if err == nil {
		if _, err = p.ask("got"); err != nil {
			p.end()
			return nil, err
		}
	}
	return p, err
}

// wsClients counts for all clients of the process.
type wsClients struct {
	mu    sync.Mutex
	ages  *samples
	bytes int64
	err   error
}

// runWSClients is the process with the clients. It answers each line with a wsGot; "reset" begins
// the count anew.
func runWSClients(s wsSettings, in io.Reader, out io.Writer) error {
	all, dial := &wsClients{ages: newSamples()}, subscribed
	if s.Plain {
		dial = linesOf
	}
	for range s.Clients {
		next, err := dial(s.Address)
		if err != nil {
			return err
		}
		go all.read(next)
	}
	answer(in, out, func(verb, _ string) (any, error) {
		all.mu.Lock()
		defer all.mu.Unlock()
		if verb == "reset" {
			all.ages, all.bytes = newSamples(), 0
		}
		return wsGot{all.ages.figure("", nil), all.bytes}, all.err
	}, nil)
	return nil
}

// subscribed is a client of level2; it gives one message after the other.
func subscribed(address string) (next func() ([]byte, error), err error) {
	conn, _, err := websocket.DefaultDialer.Dial("ws://"+address+"/ws", nil)
	if err != nil {
		return nil, err
	}
	if err := conn.WriteMessage(websocket.TextMessage, []byte(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["level2"]}`)); err != nil {
		return nil, err
	}
	next = func() ([]byte, error) {
		_, text, err := conn.ReadMessage()
		return text, err
	}
	for range 2 { // subscriptions and snapshot
		if _, err := next(); err != nil {
			return nil, err
		}
	}
	return next, nil
}

// linesOf is a client of the floor.
func linesOf(address string) (next func() ([]byte, error), err error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return nil, err
	}
	lines := bufio.NewReader(conn)
	return func() ([]byte, error) { return lines.ReadSlice('\n') }, nil
}

// A message's time, in whole microseconds.
const (
	wsTimeField  = `"time":"`
	wsTimeLayout = "2006-01-02T15:04:05.000000Z"
)

// read notes the age of each message when it has been read.
func (w *wsClients) read(next func() ([]byte, error)) {
	for {
		text, err := next()
		now := time.Now()
		var made time.Time
		if err == nil {
			at := bytes.Index(text, []byte(wsTimeField)) + len(wsTimeField)
			if at < len(wsTimeField) || len(text) < at+len(wsTimeLayout) {
				continue
			}
			made, err = time.Parse(wsTimeLayout, string(text[at:at+len(wsTimeLayout)]))
		}
		w.mu.Lock()
		if err != nil {
			w.err = err
			w.mu.Unlock()
			return
		}
		w.bytes += int64(len(text))
		w.ages.record(int64(now.Sub(made)))
		w.mu.Unlock()
	}
}

// cpuTime is the processor time of this process so far.
func cpuTime() time.Duration {
	var u syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

package publish

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/config"
	"exchange/internal/names"
	"exchange/marketdata/feed"
	"exchange/marketdata/moldudp64"
	"exchange/ouch/soupbin"

	"github.com/rs/zerolog"
)

// moldLine sends one feed session in MoldUDP64 datagrams. It is this replica's line of the feed.
type moldLine struct {
	config    moldudp64.PublisherConfig
	receivers []moldReceiver // empty if this replica sends no line
	log       zerolog.Logger
	store     *feed.Store
	fromFirst bool // the previous session was sent to its end, so begin with message 1
	place     *linePosition
	publisher atomic.Pointer[moldudp64.Publisher] // nil before start
	noting    sync.WaitGroup
	closed    chan struct{} // closed to end the goroutines that the field noting waits for
	closing   sync.Once
}

const (
	// lineOverlap is how many old messages a line repeats at least when it starts, if the store has
	// that many. Receivers simply drop duplicates, whereas a gap would cost them a retransmission
	// request.
	lineOverlap = 256
	// lineCatchUp is the most messages that a restarted line sends to make up for its downtime.
	// That is a few thousand packets. A subscriber that has missed more is better served by a
	// request server or a snapshot.
	lineCatchUp = 1 << 18
	// savePositionEvery is how often the line saves its position. After a kill, the line repeats
	// the messages that it sent since then.
	savePositionEvery = 50 * time.Millisecond
)

// openMoldLine prepares the line for a feed session. The line sends nothing until start is called.
func openMoldLine(cfg *config.Config, m config.Member, name string, store *feed.Store,
	log zerolog.Logger) (*moldLine, error) {
	session, err := soupbin.MakeSession(name)
	if err != nil {
		return nil, fmt.Errorf("feed_session: %w", err)
	}
	l := &moldLine{store: store, log: log, closed: make(chan struct{}), config: moldudp64.PublisherConfig{
		Session: session, Interface: cfg.Feed.Interface, TTL: cfg.Feed.MulticastTTL, MaxPacket: cfg.Feed.MaxPacket,
		Heartbeat: cfg.Feed.Heartbeat.D(), AllowNoDestination: true,
	}}
	if m.Mold != "" {
		l.receivers, err = moldReceivers(m.Mold)
		if err != nil {
			return nil, fmt.Errorf("member %d: %w", m.ID, err)
		}
		l.lookUpReceivers() // resolve the names now, because start runs on the loop and must not wait
		l.place, err = openLinePosition(cfg.Path("line"), name)
		if err != nil {
			return nil, err
		}
	}
	return l, nil
}

// listenRequests opens the server for retransmission requests. At first, that server serves only
// the given feed session. listenRequests returns nil if the configuration has no port for the
// server.
func listenRequests(cfg *config.Config, ports *sessionPorts) (*moldudp64.RequestServer, error) {
	m, _ := cfg.Member(cfg.ID)
	if m.MoldRequest == "" {
		return nil, nil
	}
	address, err := names.Numeric(m.MoldRequest)
	if err != nil {
		return nil, fmt.Errorf("mold_request in [[members]]: %w", err)
	}
	requests, err := moldudp64.ListenRequests(address, ports.store,
		moldudp64.RequestConfig{Session: ports.id, MaxPacket: cfg.Feed.MaxPacket})
	if err != nil {
		return nil, fmt.Errorf("%w; stop what uses it, or change mold_request in [[members]]", err)
	}
	return requests, nil
}

// start starts to send the line. It does nothing if there are no receivers, or if the line is
// already running.
func (l *moldLine) start() error {
	if len(l.receivers) == 0 || l.publisher.Load() != nil {
		return nil
	}
	l.config.From = l.from()
	l.config.Destinations, _ = l.destinations()
	p, err := moldudp64.NewPublisher(l.store, l.config)
	if err != nil {
		return err
	}
	l.publisher.Store(p)
	l.noting.Go(func() { l.savePosition(p) })
	l.noting.Go(func() { l.followReceivers(p) })
	return nil
}

// from returns the feed number at which the line starts. By default, that is lineOverlap messages
// before the end of the feed. To leave no gap, the line starts earlier in two cases: at the first
// message after a change of day, and at its saved position after a restart. If that would mean
// sending more than lineCatchUp messages, the line uses the default instead. It never starts before
// the oldest message in the store.
func (l *moldLine) from() uint64 {
	from, next := uint64(1), l.store.Next()
	if next > lineOverlap {
		from = next - lineOverlap
	}
	left := l.place.number
	if l.fromFirst {
		left = 1
	}
	if left > 0 && left < from && next-left <= lineCatchUp {
		from = left
	}
	return max(from, l.store.First())
}

// savePosition saves the line's position regularly, until the line is closed.
func (l *moldLine) savePosition(p *moldudp64.Publisher) {
	tick := time.NewTicker(savePositionEvery)
	defer tick.Stop()
	for {
		l.place.note(p.Status().Next)
		select {
		case <-tick.C:
		case <-l.closed:
			return
		}
	}
}

// endSession announces the end of the session on the line. It returns false if the line has not
// started yet, so that the caller tries again.
func (l *moldLine) endSession() bool {
	if len(l.receivers) == 0 {
		return true
	}
	p := l.publisher.Load()
	if p != nil {
		p.EndSession()
	}
	return p != nil
}

// finish sends the remaining messages and the end of the session. The line then repeats that end
// until it is closed. finish closes the position file, which the next session's line uses.
func (l *moldLine) finish() { l.end((*moldudp64.Publisher).Finish) }

func (l *moldLine) close() {
	if l == nil {
		return
	}
	l.end((*moldudp64.Publisher).Close)
	if p := l.publisher.Load(); p != nil {
		p.Close() // needed after finish, because l.end has an effect only once
	}
}

// end stops the line's goroutines, calls the given function to let the publisher send its last
// messages, and saves the final position. Only the first call has an effect.
func (l *moldLine) end(last func(*moldudp64.Publisher)) {
	l.closing.Do(func() {
		close(l.closed)
		l.noting.Wait()
		if p := l.publisher.Load(); p != nil {
			last(p)
			l.place.note(p.Status().Next)
		}
		l.place.close()
	})
}

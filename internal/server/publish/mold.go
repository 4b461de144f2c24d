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

// moldLine is this replica's line of the feed in datagrams, for one session.
type moldLine struct {
	config    moldudp64.PublisherConfig
	receivers []moldReceiver // none: there is no line
	log       zerolog.Logger
	store     *feed.Store
	fromFirst bool // the line has sent the end of the session before this one
	place     *linePlace
	publisher atomic.Pointer[moldudp64.Publisher] // nil before start
	noting    sync.WaitGroup
	closed    chan struct{} // ends the goroutines of noting
	closing   sync.Once
}

const (
	// lineOverlap is how many messages before the feed's next one a line that begins again begins
	// at the latest: receivers drop what they know, and a hole would cost them a request.
	lineOverlap = 256
	// lineCatchUp bounds what a line that begins again publishes of the time in which it was
	// silent, in messages: some thousand packets. Who hears this line alone and missed more is
	// served better by the request servers, or by a snapshot.
	lineCatchUp = 1 << 18
	// notePlaceEvery is how often it is written down how far the line is: so much of it is repeated
	// after a kill.
	notePlaceEvery = 50 * time.Millisecond
)

// openMoldLine prepares the line. It begins with start, once there is something to follow.
func openMoldLine(cfg *config.Config, m config.Member, name string, store *feed.Store, log zerolog.Logger) (*moldLine, error) {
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
		l.lookUpReceivers() // start must not wait: the loop calls it
		l.place, err = openLinePlace(cfg.Path("line"), name)
		if err != nil {
			return nil, err
		}
	}
	return l, nil
}

// listenRequests opens the request server, for the ports' session; nil: it has no port.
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

// start begins the line.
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
	l.noting.Go(func() { l.notePlace(p) })
	l.noting.Go(func() { l.followReceivers(p) })
	return nil
}

// from is where the line begins: at the first message of a new market or day; where this
// replica's line ended before it was killed, so that it has no hole; or, if that is not known or
// too long ago, a little before the tail of the feed that was taken over.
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

// notePlace writes down how far the line is, until it is closed.
func (l *moldLine) notePlace(p *moldudp64.Publisher) {
	tick := time.NewTicker(notePlaceEvery)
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

// endSession ends the session on the line; false: the line has not begun.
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

// finish sends what is left and the end of the session, which the line then repeats until it is
// closed. The file of its place is left to the next session's line.
func (l *moldLine) finish() { l.end((*moldudp64.Publisher).Finish) }

func (l *moldLine) close() {
	if l == nil {
		return
	}
	l.end((*moldudp64.Publisher).Close)
	if p := l.publisher.Load(); p != nil {
		p.Close() // if it was finished before
	}
}

// end lets the publisher send its last messages, and writes down how far it came.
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

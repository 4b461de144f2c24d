package server

import (
	"cmp"
	"time"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/gateway"
	"exchange/internal/records"
	"exchange/internal/store/reports"
	"exchange/marketdata/feed"
	"exchange/marketdata/itch"
	"exchange/marketdata/ws"
	"exchange/ouch"
)

// outbox files what the state machine says: messages to sessions in the report store, feed messages
// in the feed store. Every replica has the same ones, for the clients that it serves.
// The loop's own.
type outbox struct {
	cfg       *config.Config
	directory *gateway.Directory
	market    func() *book.Market // the present one, which may be ahead of the events that are filed
	reports   *reports.Store
	feed      *feed.Store
	session   string    // the feed's session in the market, empty: the configured one
	history   time.Time // see records.ServedAs
	figures   tradeFigures
	// begun is told of each new session of the feed; nil: nobody is.
	begun   func(feedSession)
	wake    func() // see feed.Store.PassOn
	events  []book.Event
	message []byte
	held    held
	holds   bool                  // what follows from the present entry is held
	specs   []itch.InstrumentInfo // by instrument number; 0 is none
	// onEvent gets the sessions' events without a number while this replica serves; nil otherwise.
	onEvent func(*book.Event)
	beat    func()   // Node.Beat
	touched []uint16 // sessions with new reports since the last flush
	fed     bool
	// refused requests, for /metrics
	rejected *rejections
}

// newOutbox makes an empty outbox.
func newOutbox(cfg *config.Config, d *gateway.Directory, messages *reports.Store) outbox {
	return outbox{
		cfg: cfg, directory: d, reports: messages, feed: feed.NewStore(cfg.Feed.MaxKeptBytes),
		events: make([]book.Event, 0, 1024), message: make([]byte, 0, 64), specs: make([]itch.InstrumentInfo, 1),
		held: held{released: allReleased}, rejected: new(rejections), figures: tradeFigures{all: new(ws.Figures)},
	}
}

// beatEvery is after how many events the others are shown that this replica goes on: one command
// may end all orders there are, which takes longer than a replica may be silent.
const beatEvery = 1 << 12

// begin says which entry's output follows, and how long its payload is.
func (o *outbox) begin(index uint64, payload int) {
	if o.holds = index > o.held.released; o.holds {
		o.held.begin(index, payload)
	}
}

// take files what follows from the entry, or holds it.
func (o *outbox) take(events []book.Event) {
	if o.holds {
		o.held.add(events)
		return
	}
	o.file(events)
}

func (o *outbox) file(events []book.Event) {
	for i := range events {
		if i%beatEvery == beatEvery-1 && o.beat != nil {
			o.beat()
		}
		e := &events[i]
		switch e.Kind {
		case book.InstrumentListed:
			o.listed(e.Instrument, itch.InfoOf(e))
			o.followInstrument(e.Instrument)
		case book.ReferenceChanged:
			if e.Code == book.OfInstrument {
				o.followInstrument(uint16(e.Qty))
			}
		case book.SessionAdded:
			o.beginEmpty(e.Session)
		case book.Rejected, book.CancelRejected:
			o.rejected.count(e)
		case book.SessionClosed:
			if e.Flags&book.ResetNumbers != 0 && e.ClientID != (book.ClientID{}) {
				o.directory.NameStream(e.Session, records.ServedAs(name(e.ClientID), o.history))
			}
		case book.SystemEventOccurred:
			if e.FeedSeq == 1 && e.ClientID != (book.ClientID{}) {
				o.nextSession(e)
			}
		}
		if e.OutSeq != 0 {
			if o.reports.Append(e); e.Kind == book.TradeLogged {
				continue // subscriptions read it with their timers
			}
			o.touch(e.Session)
		}
		if e.FeedSeq != 0 {
			o.message = itch.AppendEvent(o.message[:0], e, o.specs[e.Instrument])
			if e.Feed == itch.AddOrder {
				if firm, shown := ouch.Attributed(&e.ClientID); shown {
					o.message = itch.Attribute(o.message, firm)
				}
			}
			o.feed.AppendAt(e.FeedSeq, e.Time, o.message)
			o.figures.count(events, i, o.specs[e.Instrument])
			o.fed = true
		}
		if o.onEvent != nil && e.Session != 0 && e.OutSeq == 0 {
			o.reports.Publish() // the session's earlier reports come first
			o.onEvent(e)
		}
	}
}

// beginEmpty drops the reports that a session's number has from an earlier owner.
func (o *outbox) beginEmpty(session uint16) {
	if _, next := o.reports.Kept(session); next > 1 {
		o.reports.Publish()
		o.reports.Restart(session, 1)
	}
}

// dropInherited is beginEmpty for a state that an older program has stored. A web session is never
// reset, so if it has had no report, those in the store are not its own.
func (o *outbox) dropInherited(m *book.Market) {
	for number := uint16(1); int(number) <= m.NumSessions(); number++ {
		if s := m.Session(number); s.Protocol == book.Web && s.NextOut == 1 {
			o.beginEmpty(number)
		}
	}
}

// followInstrument tells the gateways of an instrument. The outbox of a staged state has no market:
// the gateways learn of its instruments when it is adopted.
func (o *outbox) followInstrument(number uint16) {
	if o.market != nil {
		o.directory.FollowInstrument(o.market(), number)
	}
}

// warnOfLostReports logs that a session's reports could not be carried over a reset.
func (r *Replica) warnOfLostReports(events []book.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == book.ReportsLost {
			r.log.Warn().Int("replica", r.cfg.ID).Str("session", r.market.Session(e.Session).Name).Int64("reports", e.Qty).
				Msg("too many reports were undelivered at a reset, and the oldest are dropped: send the participant its trades (exchange trades)")
		}
	}
}

// feedSession is the id of the feed's session.
func (o *outbox) feedSession() string { return records.ServedAs(o.marketSession(), o.history) }

// served is the feed's session as its ports get it.
func (o *outbox) served() feedSession {
	return feedSession{name: o.feedSession(), store: o.feed, earlier: o.figures.all.Earlier(),
		cancels: o.figures.all.Cancels()}
}

// marketSession is the id that the market knows it by.
func (o *outbox) marketSession() string { return cmp.Or(o.session, o.cfg.FeedSession) }

// nextSession begins a store for the feed's next session: its numbers begin at 1. Those who follow
// the old one keep its store until they have read it.
func (o *outbox) nextSession(e *book.Event) {
	o.feed.Publish()
	o.figures.nextSession(e)
	o.follow(name(e.ClientID), feed.NewStore(o.cfg.Feed.MaxKeptBytes))
	if e.Flags&book.ResetNumbers != 0 {
		o.directory.NameStreams(o.feedSession())
	}
}

// follow goes over to another session of the feed.
func (o *outbox) follow(session string, store *feed.Store) {
	store.PassOn(o.wake)
	o.session, o.feed, o.fed = session, store, false
	if o.begun != nil {
		o.begun(o.served())
	}
}

func (o *outbox) touch(session uint16) {
	if n := len(o.touched); n == 0 || o.touched[n-1] != session {
		o.touched = append(o.touched, session)
	}
}

// listed keeps what the feed needs of an instrument.
func (o *outbox) listed(number uint16, info itch.InstrumentInfo) {
	for len(o.specs) <= int(number) {
		o.specs = append(o.specs, itch.InstrumentInfo{})
	}
	o.specs[number] = info
}

// relist fills in what a state taken over has listed.
func (o *outbox) relist(m *book.Market) {
	for i := 1; i <= m.NumInstruments(); i++ {
		in := m.InstrumentEntry(uint16(i))
		o.listed(uint16(i), itch.InstrumentInfo{Symbol: itch.MakeSymbol(in.Symbol), Tick: in.Tick, Lot: in.Lot,
			Decimals: in.Decimals, Locate: in.Locate})
	}
}

// nameStreams gives the streams of OUCH accounts the ids that they have in the present history.
func (o *outbox) nameStreams(m *book.Market) {
	o.directory.NameStreams(records.ServedAs(cmp.Or(m.Streams(), o.cfg.FeedSession), o.history))
	for i := 1; i <= m.NumSessions(); i++ {
		if own := m.Stream(uint16(i)); own != m.Streams() {
			o.directory.NameStream(uint16(i), records.ServedAs(own, o.history))
		}
	}
}

// flush tells the feed's followers, and then the writers of sessions with new reports: nobody hears
// of a trade of his own before all can. Whoever is told on the loop's processor runs at once, and
// what comes behind would have to wait for that.
func (o *outbox) flush(wake func(sessions []uint16)) {
	if o.fed {
		o.fed = false
		o.feed.Publish()
	}
	wake(o.touched)
	o.touched = o.touched[:0]
}

// adopt takes over what a state brought: the stores keep their identity, since others follow them.
func (o *outbox) adopt(in *outbox, m *book.Market) error {
	if in.session == o.session {
		in.figures.all.Succeed(o.figures.all)
	}
	o.figures = in.figures
	if planted("feed not taken over") {
	} else if in.session != o.session {
		o.follow(in.session, in.feed)
	} else if err := o.feed.Replace(in.feed); err != nil {
		return err
	}
	if !planted("reports not taken over") {
		in.dropInherited(m)
		o.reports.Replace(in.reports)
	}
	o.specs = in.specs
	o.directory.FollowInstruments(m)
	in.held.released = o.held.released
	o.held = in.held
	return nil
}

// name is a name carried in a client id's place.
func name(id book.ClientID) string {
	n := 0
	for n < len(id) && id[n] != 0 {
		n++
	}
	return string(id[:n])
}

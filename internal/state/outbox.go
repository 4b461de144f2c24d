package state

import (
	"cmp"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/planted"
	"exchange/internal/store/reports"
	"exchange/marketdata/feed"
	"exchange/marketdata/itch"
	"exchange/marketdata/ws"
	"exchange/ouch"
)

// Outbox files the market's events: messages to sessions in the report store, feed messages in the
// feed store. Every replica has the same ones, for the clients that it serves.
type Outbox struct {
	Reports *reports.Store
	// Feed is the store of the feed's present session.
	Feed       *feed.Store
	Rejections *Rejections

	// The owner sets these functions. Each may be nil.

	// FeedBegun is called when Feed is the store of another session.
	FeedBegun func()
	// WakeFeed is given to each store of the feed: see feed.Store.PassOn.
	WakeFeed func()
	// Deliver gets the events of sessions that have no sequence number, and so are not stored.
	Deliver func(*book.Event)
	// Beat is called now and then while events are taken or filed: see consensus.Node.Beat.
	Beat func()

	cfg       *config.Config
	gateways  Gateways
	session   string // of the feed, as the market knows it; empty: the configured one
	figures   tradeFigures
	message   []byte
	held      held
	sinceBeat int                   // commands and events
	holds     bool                  // the events of the present entry are held
	specs     []itch.InstrumentInfo // by instrument number; 0 is none
	touched   []uint16              // sessions with new reports since the last Flush
	fed       bool                  // the feed has new messages since the last Flush
	traded    bool                  // one of them does more than add, change or remove an order
}

// Gateways learn of changes when their events are filed, so never before clients may see them.
// The ids are those that the market knows.
type Gateways interface {
	// FollowInstrument is called when an instrument was listed or changed.
	FollowInstrument(number uint16)
	// NamePeriod is called when a session's sequence numbers begin at 1, with the id of the new
	// sequence period. NamePeriods is the same for all sessions.
	NamePeriod(session uint16, id string)
	NamePeriods(id string)
}

type noGateways struct{}

func (noGateways) FollowInstrument(uint16)   {}
func (noGateways) NamePeriod(uint16, string) {}
func (noGateways) NamePeriods(string)        {}

// NewOutbox returns an outbox with an empty feed, which holds nothing. gateways may be nil.
func NewOutbox(cfg *config.Config, messages *reports.Store, gateways Gateways) Outbox {
	if gateways == nil {
		gateways = noGateways{}
	}
	return Outbox{
		Reports: messages, Feed: feed.NewStore(cfg.Feed.MaxKeptBytes), Rejections: new(Rejections),
		cfg: cfg, gateways: gateways, message: make([]byte, 0, 64), specs: make([]itch.InstrumentInfo, 1),
		held: held{released: allReleased}, figures: tradeFigures{all: new(ws.Figures)},
	}
}

// NoteCommand is called after the market has applied a command, and before Take gets its events.
func (o *Outbox) NoteCommand(m *book.Market, c *book.Command) {
	if c.Kind == book.Tick || c.Kind == book.RaiseBehaviour {
		o.noteCommand(m, c)
	}
}

func (o *Outbox) noteCommand(m *book.Market, c *book.Command) {
	if MarksHistory(c) {
		o.noteHistory(c, m)
	} else if c.Kind == book.RaiseBehaviour {
		o.figures.followRules(m)
	}
}

// Take files the events of a command, or holds them.
func (o *Outbox) Take(events []book.Event) {
	o.sinceBeat += 1 + len(events)
	if o.sinceBeat >= beatEvery {
		o.beat()
	}
	if o.holds {
		o.held.add(events)
		return
	}
	o.file(events)
}

// beatEvery is the number of commands and events between two calls of Beat. One entry may log on
// all sessions, or end all orders, which takes longer than a leader may be silent.
const beatEvery = 1 << 7

func (o *Outbox) beat() {
	o.sinceBeat = 0
	if o.Beat != nil {
		o.Beat()
	}
}

func (o *Outbox) file(events []book.Event) {
	for i := range events {
		if i%beatEvery == beatEvery-1 {
			o.beat()
		}
		e := &events[i]
		switch e.Kind {
		case book.InstrumentListed:
			o.listed(e.Instrument, itch.InfoOf(e))
			o.gateways.FollowInstrument(e.Instrument)
		case book.ReferenceChanged:
			if e.Code == book.OfInstrument {
				o.gateways.FollowInstrument(uint16(e.Qty))
			}
		case book.SessionAdded:
			o.beginEmpty(e.Session)
		case book.Rejected, book.CancelRejected:
			o.Rejections.add(e)
		case book.SessionClosed:
			if e.Flags&book.ResetNumbers != 0 && e.ClientID != (book.ClientID{}) {
				o.gateways.NamePeriod(e.Session, e.ClientID.Text())
			}
		case book.SystemEventOccurred:
			if e.FeedSeq == 1 && e.ClientID != (book.ClientID{}) {
				o.nextSession(e)
			}
		}
		if e.OutSeq != 0 {
			o.Reports.Append(e)
			if e.Kind == book.TradeLogged {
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
			o.Feed.AppendAt(e.FeedSeq, e.Time, o.message)
			o.figures.count(events, i, o.specs[e.Instrument])
			o.fed, o.traded = true, o.traded || !onlyChangesOrder(e.Feed)
		}
		if o.Deliver != nil && e.Session != 0 && e.OutSeq == 0 {
			o.Reports.Publish() // the session's earlier reports come first
			o.Deliver(e)
		}
	}
}

// beginEmpty drops the reports that a session's number has from an earlier owner.
func (o *Outbox) beginEmpty(session uint16) {
	if _, next := o.Reports.Kept(session); next > 1 {
		o.Reports.Publish()
		o.Reports.Restart(session, 1)
	}
}

// dropInherited is beginEmpty for a state that an older program has stored. A web session is never
// reset, so if it has had no report, those in the store are not its own.
func (o *Outbox) dropInherited(m *book.Market) {
	for number := uint16(1); int(number) <= m.NumSessions(); number++ {
		if s := m.Session(number); s.Protocol == book.Web && s.NextOut == 1 {
			o.beginEmpty(number)
		}
	}
}

// FeedSession returns the id of the feed's session, as the market knows it.
func (o *Outbox) FeedSession() string { return cmp.Or(o.session, o.cfg.FeedSession) }

// Figures returns the trades and candles from before the feed's session, and its trade cancels.
func (o *Outbox) Figures() (*ws.EarlierFigures, *ws.TradeCancels) {
	return o.figures.all.Earlier(), o.figures.all.Cancels()
}

// nextSession begins a store for the feed's next session: its numbers begin at 1. Those who follow
// the old one keep its store until they have read it.
func (o *Outbox) nextSession(e *book.Event) {
	o.Feed.Publish()
	o.figures.nextSession(e)
	o.follow(e.ClientID.Text(), feed.NewStore(o.cfg.Feed.MaxKeptBytes))
	if e.Flags&book.ResetNumbers != 0 {
		o.gateways.NamePeriods(o.FeedSession())
	}
}

// follow changes to another session of the feed.
func (o *Outbox) follow(session string, store *feed.Store) {
	store.PassOn(o.WakeFeed)
	o.session, o.Feed, o.fed = session, store, false
	if o.FeedBegun != nil {
		o.FeedBegun()
	}
}

func (o *Outbox) touch(session uint16) {
	if n := len(o.touched); n == 0 || o.touched[n-1] != session {
		o.touched = append(o.touched, session)
	}
}

// listed notes the terms of an instrument that feed messages need.
func (o *Outbox) listed(number uint16, info itch.InstrumentInfo) {
	for len(o.specs) <= int(number) {
		o.specs = append(o.specs, itch.InstrumentInfo{})
	}
	o.specs[number] = info
}

// relist calls listed for all instruments of a restored market.
func (o *Outbox) relist(m *book.Market) {
	for i := 1; i <= m.NumInstruments(); i++ {
		in := m.InstrumentEntry(uint16(i))
		o.listed(uint16(i), itch.InstrumentInfo{Symbol: itch.MakeSymbol(in.Symbol), Tick: in.Tick, Lot: in.Lot,
			Decimals: in.Decimals.WithFee(0), Locate: in.Locate})
	}
}

func onlyChangesOrder(message byte) bool {
	return message == itch.AddOrder || message == itch.OrderDelete || message == itch.OrderCancel ||
		message == itch.OrderReplace
}

// Answer notifies the writers of sessions with new reports. Whoever reads the feed's store sees all
// that those reports speak of. Its subscribers are notified first only of a trade, so that no firm
// learns of its own trade before all can. Otherwise they wait for Flush: a packet takes longer than
// an order.
func (o *Outbox) Answer(wake func(sessions []uint16)) {
	if o.traded {
		o.publishFeed()
	} else if o.fed {
		o.Feed.PublishQuietly()
	}
	wake(o.touched)
	o.touched = o.touched[:0]
}

// Flush is Answer, and then notifies the feed's subscribers of the rest.
func (o *Outbox) Flush(wake func(sessions []uint16)) {
	o.Answer(wake)
	if o.fed {
		o.publishFeed()
	}
}

func (o *Outbox) publishFeed() {
	o.fed, o.traded = false, false
	o.Feed.Publish()
}

// adopt takes over the outbox of a staged state. The stores keep their identity: others read them.
func (o *Outbox) adopt(in *Outbox, m *book.Market) error {
	if in.session == o.session {
		in.figures.all.Succeed(o.figures.all)
	}
	o.figures = in.figures
	if planted.Bug("feed not taken over") {
	} else if in.session != o.session {
		o.follow(in.session, in.Feed)
	} else if err := o.Feed.Replace(in.Feed); err != nil {
		return err
	}
	if !planted.Bug("reports not taken over") {
		in.dropInherited(m)
		o.Reports.Replace(in.Reports)
	}
	o.specs = in.specs
	in.held.released = o.held.released
	o.held = in.held
	return nil
}

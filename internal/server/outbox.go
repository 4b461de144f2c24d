package server

import (
	"cmp"
	"time"

	"exchange/internal/records"
	"exchange/internal/server/publish"
)

// outboxGateways passes the outbox's notices on to the directory of the gateways.
type outboxGateways struct {
	r *Replica
	// history is when the present history began: see records.ServedAs.
	history *time.Time
	// staged: the outbox is not that of the replica's market. The gateways learn of its instruments
	// when it is installed.
	staged bool
}

func (g outboxGateways) FollowInstrument(number uint16) {
	if !g.staged {
		g.r.entry.Directory().FollowInstrument(g.r.market, number)
	}
}

func (g outboxGateways) NamePeriod(session uint16, id string) {
	g.r.entry.Directory().NameStream(session, records.ServedAs(id, *g.history))
}

func (g outboxGateways) NamePeriods(id string) {
	g.r.entry.Directory().NameStreams(records.ServedAs(id, *g.history))
}

// namePeriods sets the ids that the sequence periods of OUCH accounts have in the present history.
func (r *Replica) namePeriods() {
	m, gateways := r.market, outboxGateways{r: r, history: &r.history}
	gateways.NamePeriods(cmp.Or(m.Streams(), r.cfg.FeedSession))
	for i := 1; i <= m.NumSessions(); i++ {
		if own := m.Stream(uint16(i)); own != m.Streams() {
			gateways.NamePeriod(uint16(i), own)
		}
	}
}

// feedSession returns the id under which the feed's session is served.
func (r *Replica) feedSession() string { return records.ServedAs(r.outbox.FeedSession(), r.history) }

// servedFeed returns the feed's session for its ports.
func (r *Replica) servedFeed() publish.Session {
	earlier, cancels := r.outbox.Figures()
	takenOver := !r.tookOver.IsZero() && r.tookOver.UnixNano() > r.market.DayBegan()
	followsReset := r.cfg.Demo.ResetAt != 0 && r.outbox.FeedSession() == r.cfg.FeedSession
	return publish.Session{Name: r.feedSession(), Store: r.outbox.Feed, Earlier: earlier, Cancels: cancels,
		NeedsName: takenOver || followsReset}
}

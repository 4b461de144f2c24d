package leader

import (
	"bytes"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/gateway"
	"exchange/internal/reference"
)

// starts takes the next step of the market's start, and reports whether there was one. A new
// cluster settles its rules first, because they decide how reference data is added.
func (l *Leader) starts(now int64) bool {
	if l.r.Market().Phase() == 0 {
		l.founding.due = true
		l.queue = append(append(l.queue, l.foundingBounds()...), book.Command{Kind: book.SystemEvent, Code: book.StartOfMessages})
	} else if l.awaitsFirstRules(now) || l.awaitsFile() {
		return true
	} else {
		l.queue = AppendStart(l.toAdd(*l.r.Config, l.r.Market()), l.r.Market(), l.queue)
	}
	l.asked = l.r.Market().Index() + uint64(len(l.queue))
	return len(l.queue) > 0
}

// AppendStart appends what is missing between the market's state and its configured start, in
// order: start of messages, directory, system hours, market hours; or what is missing of a day's
// end that was begun. A leader that died in the middle is followed by one that goes on where it
// stopped.
func AppendStart(cfg *config.Config, m *book.Market, q []book.Command) []book.Command {
	phase := m.Phase()
	event := func(code byte) { q = append(q, book.Command{Kind: book.SystemEvent, Code: code}) }
	if phase == 0 {
		event(book.StartOfMessages)
	}
	for _, i := range cfg.Instruments {
		if _, listed := m.InstrumentBySymbol(i.Symbol); !listed {
			q = appendListing(q, m, i)
		}
	}
	for _, p := range cfg.Participants {
		if _, known := m.ParticipantByName(p); !known {
			q = append(q, book.Command{Kind: book.AddParticipant, ClientID: book.MakeClientID(p)})
		}
	}
	entry := gateway.Config{FIXSessions: cfg.FIXSessions, OUCHAccounts: cfg.OUCHAccounts}
	q = entry.MissingSessions(m, q)
	if phase == 0 || phase == book.StartOfMessages {
		event(book.StartOfSystemHours)
	}
	if phase == 0 || phase == book.StartOfMessages || phase == book.StartOfSystemHours {
		event(book.StartOfMarketHours)
	}
	if phase == book.EndOfMarketHours || phase == book.EndOfSystemHours {
		q = admin.EndOfDay(m, q)
	}
	if phase == book.EndOfMessages && m.FeedSession() != "" && config.FollowsSession(cfg.FeedSession, m.FeedSession()) {
		// the replicas were stopped after the day, and configured for the next one
		q = append(q, admin.ScheduledDay(cfg.FeedSession))
	}
	return q
}

// awaitsFile reports whether the market must stay closed until the leader's own file is followed.
func (l *Leader) awaitsFile() bool {
	m := l.r.Market()
	l.takesFile = m.Behaviour() >= book.ReferenceBehaviour && !l.r.FileFollowed.Load()
	if !l.takesFile {
		return false
	}
	file := l.r.UnwatchedFile()
	if file == nil {
		return true
	}
	state, err := reference.Read(func(f func(*book.Market)) error {
		f(m)
		return nil
	}, l.r.Config.Web.Quote, file.Data)
	if err != nil {
		l.r.Fail(err)
		return true
	}
	if !l.proposedFile {
		for _, c := range state.Follow(*file, l.r.Config) {
			for _, record := range c.Records() {
				l.queue, _ = m.AppendRecord(l.queue, record, 0) // the book would refuse one that is too long
			}
		}
	}
	l.proposedFile, l.asked = true, m.Index()+uint64(len(l.queue))
	l.r.FileFollowed.Store(len(l.queue) == 0)
	return len(l.queue) > 0
}

// name returns the text that a client id carries.
func name(id book.ClientID) string { return string(bytes.TrimRight(id[:], "\x00")) }

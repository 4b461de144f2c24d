package leader

import (
	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/reference"
)

// stepStart takes the next step of the market's start. It returns false when the start is complete.
func (l *Leader) stepStart() bool {
	if l.r.Market().Phase() == 0 {
		l.founding.due = true
		l.queue = append(l.queue, l.foundingBounds()...)
		l.queue = append(l.queue, book.Command{Kind: book.SystemEvent, Code: book.StartOfMessages})
	} else if l.awaitsOtherFiles() || l.awaitsFile() {
		return true
	} else {
		l.queue = AppendStart(l.r.Config, l.r.Market(), l.queue)
	}
	l.asked = l.r.Market().Index() + uint64(len(l.queue))
	return len(l.queue) > 0
}

// AppendStart appends the system events that the market still needs in order to open: Start of
// Messages, Start of System Hours and Start of Market Hours.
//
// If a day is ending, AppendStart appends the next step of that instead of the system events. If
// the day has ended and cfg names a later feed session, it appends the new day. It takes the
// progress only from the market's state, so a new leader continues where the old leader stopped.
func AppendStart(cfg *config.Config, m *book.Market, q []book.Command) []book.Command {
	phase := m.Phase()
	event := func(code byte) { q = append(q, book.Command{Kind: book.SystemEvent, Code: code}) }
	if phase == 0 {
		event(book.StartOfMessages)
	}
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
		// The replicas were stopped after the end of the day, and their files now name the next
		// feed session.
		q = append(q, admin.ScheduledDay(cfg.FeedSession))
	}
	return q
}

// awaitsFile reports whether the market must stay closed, because the changes of reference data
// from the leader's own configuration file have not been made yet. Normally a goroutine of the
// replica makes them. In a simulation, awaitsFile queues them itself.
func (l *Leader) awaitsFile() bool {
	m := l.r.Market()
	l.takesFile = !l.r.FileFollowed.Load()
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
		for _, c := range state.Follow(*file) {
			for _, record := range c.Records() {
				// Skip a change whose encoding is too long, because the book would refuse it.
				l.queue, _ = m.AppendRecord(l.queue, record, 0)
			}
		}
	}
	l.proposedFile = true
	l.asked = m.Index() + uint64(len(l.queue))
	l.r.FileFollowed.Store(len(l.queue) == 0)
	return len(l.queue) > 0
}

package state

import (
	"bytes"
	"fmt"

	"exchange/book"
	"exchange/internal/store/reports"
)

// since describes the stores of a replica that asks for a state: the feed's next number, and the
// sequence number and command of each session's last report.
type since struct {
	session string // of the feed, empty: the configured one
	feed    uint64
	reports []reports.LastReport // by reports.Place
}

// String returns the form in a request: the feed's next number, with the id of its session if that
// is not the configured one, then session.number.command of each session with reports.
func (s *since) String() string {
	b := fmt.Appendf(nil, "%d", s.feed)
	if s.session != "" {
		b = fmt.Appendf(b, "@%s", s.session)
	}
	for place, l := range s.reports {
		if l.Number > 0 {
			b = fmt.Appendf(b, "-%d.%d.%d", reports.SessionAt(place), l.Number, l.Command)
		}
	}
	return string(b)
}

func parseSince(has string) (s since) {
	next, sessions, _ := bytes.Cut([]byte(has), []byte("-"))
	next, feedSession, _ := bytes.Cut(next, []byte("@"))
	s.session = string(feedSession)
	_, _ = fmt.Sscan(string(next), &s.feed)
	for _, part := range bytes.Split(sessions, []byte("-")) {
		var session, number, command uint64
		if n, _ := fmt.Sscanf(string(part), "%d.%d.%d", &session, &number, &command); n != 3 ||
			session >= reports.MaxSessions && session != uint64(book.TradeLog) {
			continue
		}
		place := reports.Place(uint16(session))
		for len(s.reports) <= place {
			s.reports = append(s.reports, reports.LastReport{})
		}
		s.reports[place] = reports.LastReport{Number: number, Command: command}
	}
	return s
}

// newest returns the highest command that the asking replica has a report of.
func (s *since) newest() (command uint64) {
	for _, l := range s.reports {
		command = max(command, l.Command)
	}
	return command
}

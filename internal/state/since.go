package state

import (
	"bytes"
	"fmt"

	"exchange/book"
	"exchange/internal/store/reports"
)

// storePositions describes the messages that a replica already has when it requests a state
// transfer. It holds the next feed number, and the sequence number and command index of each
// session's last report.
type storePositions struct {
	// The field session is the id of the feed session. If it is empty, the configured id applies.
	session string
	// The field day tells two sessions with the same id apart. It is 0 if it is not known.
	day  uint64
	feed uint64
	// This slice is indexed by the result of reports.Place for a session.
	reports []reports.LastReport
}

// String encodes the positions for a request. The text begins with the next feed number, followed
// by "@ID" if the feed session's id is set, and by "-dDAY" if its day is known. Each session with
// reports then adds "-SESSION.SEQUENCE.COMMAND".
func (s *storePositions) String() string {
	b := fmt.Appendf(nil, "%d", s.feed)
	if s.session != "" {
		b = fmt.Appendf(b, "@%s", s.session)
	}
	if s.day != 0 {
		b = fmt.Appendf(b, "-d%d", s.day)
	}
	for place, l := range s.reports {
		if l.Number > 0 {
			b = fmt.Appendf(b, "-%d.%d.%d", reports.SessionAt(place), l.Number, l.Command)
		}
	}
	return string(b)
}

func parseStorePositions(has string) (s storePositions) {
	next, sessions, _ := bytes.Cut([]byte(has), []byte("-"))
	next, feedSession, _ := bytes.Cut(next, []byte("@"))
	s.session = string(feedSession)
	_, _ = fmt.Sscan(string(next), &s.feed)
	_, _ = fmt.Sscanf(string(sessions), "d%d", &s.day)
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

// newest returns the index of the latest command for which the requesting replica has a report.
func (s *storePositions) newest() (command uint64) {
	for _, l := range s.reports {
		command = max(command, l.Command)
	}
	return command
}

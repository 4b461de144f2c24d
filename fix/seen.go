package fix

import (
	"bytes"
	"slices"

	"exchange/book"
)

// seenReports recognizes the reports that a client has already got, when the exchange repeats them
// under other sequence numbers. The ExecIDs of one session and history rise (appendExecID), and the
// client reads in order. So the first and the last ExecID of a run stand for all between them, and
// a saved state stays small.
type seenReports struct {
	// runs has the newest run last. Its key is the session's number and the history's suffix, as
	// in the ExecID. A drop copy gets the reports of several sessions.
	runs map[string][]reportRun
	// The field since is the time of the first Logon, if the client has not asked for the earlier
	// reports. Otherwise it is 0.
	since int64
}

// maxRuns limits the runs of one key. Beyond it, the two oldest runs become one.
const maxRuns = 8

// reportRun is a series of reports without a GapFill between them. A GapFill ends a run, because it
// may stand for a report that the exchange could not resend, but will repeat after a reset.
type reportRun struct {
	first, last reportPlace
	ended       bool
}

// reportPlace has the command's index and the sequence number from a report's ExecID, and its
// TransactTime. The time tells the markets apart if a demo begins again with the same ExecIDs.
type reportPlace struct {
	index, number uint64
	time          int64
}

func (p reportPlace) notAfter(q reportPlace) bool {
	return p.time <= q.time && (p.index < q.index || p.index == q.index && p.number <= q.number)
}

// placeOf reads a report's ExecID, and appends its key to dst. It returns false for other messages,
// and for a status report.
func placeOf(dst []byte, r *Received) (key []byte, place reportPlace, ok bool) {
	dash := []byte("-")
	index, rest, _ := bytes.Cut(r.ExecID[:r.ExecIDLen], dash)
	session, rest, _ := bytes.Cut(rest, dash)
	number, _, _ := bytes.Cut(rest, dash)
	place.time = r.TransactTime
	place.index, _ = parseUint(index)
	place.number, ok = parseUint(number)
	key = append(append(dst, session...), rest[len(number):]...)
	if place.number >= book.FirstQuiet { // The copies of changed quotes have a series of their own.
		key = append(key, 'q')
	}
	return key, place, ok && r.Is("8")
}

func (s *seenReports) has(key []byte, place reportPlace) bool {
	return slices.ContainsFunc(s.runs[string(key)], func(r reportRun) bool {
		return r.first.notAfter(place) && place.notAfter(r.last)
	})
}

func (s *seenReports) add(key []byte, place reportPlace) {
	runs := s.runs[string(key)]
	if n := len(runs); n > 0 && !runs[n-1].ended && runs[n-1].last.notAfter(place) {
		runs[n-1].last = place
		return
	}
	if len(runs) >= maxRuns {
		if runs[0].first.notAfter(runs[1].first) {
			runs[1].first = runs[0].first
		}
		runs = slices.Delete(runs, 0, 1)
	}
	if s.runs == nil {
		s.runs = map[string][]reportRun{}
	}
	s.runs[string(key)] = append(runs, reportRun{first: place, last: place})
}

func (s *seenReports) endRuns() {
	for _, runs := range s.runs {
		runs[len(runs)-1].ended = true
	}
}

// track follows a message that has the expected sequence number. It marks a repeated report as a
// duplicate, and removes the request that the message answers.
func (i *Initiator) track(m *Message, r *Received) {
	var buf [maxExecID]byte
	reread := r.Seq < i.rereadsTo
	switch key, place, isReport := placeOf(buf[:0], r); {
	case r.Is("0"):
		i.takeHeartbeat(m)
	case r.Is("4"):
		i.seen.endRuns()
	case !isReport:
		answers := i.takeAnswer(m, r)
		r.Duplicate = reread && !answers
	case (reread || r.PossResend) && i.seen.has(key, place), reread && place.time < i.seen.since:
		r.Duplicate = true
	default:
		i.seen.add(key, place)
		i.takeAnswer(m, r)
	}
}

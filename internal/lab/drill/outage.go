package drill

import "sync"

// silence measures for how long a client got no report, and follows its connections. Times are
// monotonic ns.
type silence struct {
	guard         sync.Mutex
	last, longest int64
	first         int64 // report of the present connection; 0: none yet

	address     string // of the present connection; empty: there is none
	connectedAt int64
	leaving     bool // the client logs out by itself
	returning   bool // it has done so, and has not logged on since
	logons      int
	closed      []closure // since takeClosed

	markedAt      int64
	markedAddress string
	answers       []answer // to new orders that were sent since the mark
	longestWait   int64    // from a new order to its answer, since takeLongestWait
}

// closure is a connection that ended although its client did not log out.
type closure struct{ address, reason string }

// answer says when a new order was sent and answered.
type answer struct{ sent, came int64 }

// maxAnswers bounds the answers that are kept behind a mark: far more than come before a strike.
const maxAnswers = 1 << 16

func (s *silence) connected(address string, now int64) {
	s.guard.Lock()
	defer s.guard.Unlock()
	s.address, s.connectedAt = address, now
	if !s.leaving && !s.returning {
		s.logons++
	}
	s.returning = false
}

func (s *silence) disconnected(reason string) {
	s.guard.Lock()
	defer s.guard.Unlock()
	if !s.leaving {
		s.closed = append(s.closed, closure{s.address, reason})
	}
	s.first, s.address = 0, ""
}

// leave announces a logout. Nothing is counted until left, because the session may still complete
// a logon before it ends.
func (s *silence) leave() {
	s.guard.Lock()
	defer s.guard.Unlock()
	s.leaving = true
}

// left reports that the session has ended. The next logon is not counted either.
func (s *silence) left() {
	s.guard.Lock()
	defer s.guard.Unlock()
	s.leaving, s.returning = false, true
}

// connection returns the address of the present connection, and when it was logged on.
func (s *silence) connection() (address string, since int64) {
	s.guard.Lock()
	defer s.guard.Unlock()
	return s.address, s.connectedAt
}

// closedConnections counts the closed connections that takeClosed has not taken.
func (s *silence) closedConnections() int {
	s.guard.Lock()
	defer s.guard.Unlock()
	return len(s.closed)
}

// takeClosed returns the closed connections and the number of logons since its last call.
func (s *silence) takeClosed() (closed []closure, logons int) {
	s.guard.Lock()
	defer s.guard.Unlock()
	closed, logons, s.closed, s.logons = s.closed, s.logons, nil, 0
	return closed, logons
}

func (s *silence) gotReport(now int64) {
	s.guard.Lock()
	defer s.guard.Unlock()
	if s.last != 0 {
		s.longest = max(s.longest, now-s.last)
	}
	s.last = now
	if s.first == 0 {
		s.first = now
	}
}

func (s *silence) gotAnswer(a answer) {
	s.guard.Lock()
	defer s.guard.Unlock()
	s.longestWait = max(s.longestWait, a.came-a.sent)
	if s.markedAt != 0 && a.sent > s.markedAt && len(s.answers) < maxAnswers {
		s.answers = append(s.answers, a)
	}
}

// takeLongestWait returns the longest time from a new order to its answer since its last call.
func (s *silence) takeLongestWait() (wait int64) {
	s.guard.Lock()
	defer s.guard.Unlock()
	wait, s.longestWait = s.longestWait, 0
	return wait
}

// mark begins to measure.
func (s *silence) mark(at int64) {
	s.guard.Lock()
	defer s.guard.Unlock()
	s.last, s.longest = at, 0
	s.markedAt, s.markedAddress, s.answers = at, s.address, s.answers[:0]
}

// silent is the longest wait for a report since the mark; 0: none has come.
func (s *silence) silent() int64 {
	s.guard.Lock()
	defer s.guard.Unlock()
	return s.longest
}

// outage is the time from a strike to the first report on a new connection. On a connection that
// stays, it ends with the first answer to an order that was sent after the strike, and not before
// the next leader's first decision. What the struck leader had sent may still arrive after the
// strike, and ends no outage. 0: it has not ended.
func (s *silence) outage(strike, decision int64) int64 {
	s.guard.Lock()
	defer s.guard.Unlock()
	if s.first > strike && s.connectedAt > strike {
		return s.first - strike
	}
	for _, a := range s.answers {
		if a.sent > strike && a.came >= decision {
			return a.came - strike
		}
	}
	return 0
}

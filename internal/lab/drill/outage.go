package drill

import "sync"

// silence measures for how long a client got no report. Times are monotonic ns.
type silence struct {
	guard         sync.Mutex
	last, longest int64
	first         int64 // report of the present connection; 0: none yet
	closed        int   // connections
}

func (s *silence) disconnected(string) {
	s.guard.Lock()
	defer s.guard.Unlock()
	s.first = 0
	s.closed++
}

func (s *silence) closedConnections() int {
	s.guard.Lock()
	defer s.guard.Unlock()
	return s.closed
}

func (s *silence) gotReport(now int64) {
	s.guard.Lock()
	defer s.guard.Unlock()
	if s.last != 0 {
		s.longest = max(s.longest, now-s.last)
	}
	if s.last = now; s.first == 0 {
		s.first = now
	}
}

// mark begins to measure.
func (s *silence) mark(at int64) {
	s.guard.Lock()
	defer s.guard.Unlock()
	s.last, s.longest = at, 0
}

// silent is the longest wait for a report since the mark; 0: none has come.
func (s *silence) silent() int64 {
	s.guard.Lock()
	defer s.guard.Unlock()
	return s.longest
}

// outage is the time from a strike to the first report on a new connection; 0: none has come. What
// the struck leader had sent may still arrive after the strike, and does not end the outage.
func (s *silence) outage(strike int64) int64 {
	s.guard.Lock()
	defer s.guard.Unlock()
	return max(s.first-strike, 0)
}

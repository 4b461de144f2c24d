package ouch

import (
	"cmp"
	"hash/crc64"
)

// keptDelivered is the most reports that the exchange repeats in a new session.
const keptDelivered = 1 << 17

var deliveredTable = crc64.MakeTable(crc64.ECMA)

// delivered recognizes the reports that a new session repeats. It compares all their bytes,
// because both sides of a trade have one Match Number, and a test market may use it again.
type delivered struct {
	hashes []uint64 // a ring buffer for the latest reports
	count  int
	// earlier counts each hash of the earlier sessions, until the new session's first System Event.
	earlier map[uint64]int
}

func (d *delivered) endSession() {
	d.earlier = make(map[uint64]int, len(d.hashes))
	for _, hash := range d.hashes {
		d.earlier[hash]++
	}
}

// add records a message. It returns false if an earlier session has delivered that message.
func (d *delivered) add(message []byte) bool {
	hash := crc64.Checksum(message, deliveredTable)
	if d.earlier[hash] > 0 {
		d.earlier[hash]--
		return false
	}
	if len(d.hashes) < keptDelivered {
		d.hashes = append(d.hashes, 0)
	}
	d.hashes[d.count%keptDelivered] = hash
	d.count++
	return true
}

// seenReports recognizes the reports that the program has got. A new session repeats reports in two
// cases. After a reset, the unconfirmed ones precede its first System Event. After a restore, it
// has all messages of the restored session.
type seenReports struct {
	// The exchange keeps executions much longer than cancels, so cancels must not displace them.
	trades, cancels delivered
	// Match Numbers and order references rise. So these fields stand for the reports whose hashes
	// would make a saved state too large. restoredMatch is the lastMatch of the earlier runs.
	firstMatch, lastMatch, restoredMatch, lastOrder uint64
	history                                         string
	// rereadsTo is the first sequence number after the login that has shown a new history, or 0.
	rereadsTo uint64
}

func (s *seenReports) endSession() {
	s.trades.endSession()
	s.cancels.endSession()
	s.rereadsTo = 0
}

func (s *seenReports) followHistory(p position) {
	if s.history != "" && s.history != p.history {
		s.rereadsTo = p.firstNew
	}
	s.history = p.history
}

// isNew reports whether the initiator has not delivered a report yet, and records the report.
func (s *seenReports) isNew(number uint64, r *Report, message []byte) bool {
	reread := number < s.rereadsTo
	switch {
	case r.Type == Executed:
		return !s.hasMatch(r.Match, reread) && s.trades.add(message)
	case r.Type == BrokenTrade:
		return s.trades.add(message)
	case r.Type == Canceled, r.Type == AIQCanceled, r.Type == Replaced && r.State == StateDead:
		return s.cancels.add(message)
	case r.Type == Accepted, r.Type == Replaced:
		known := reread && r.OrderRef <= s.lastOrder
		s.lastOrder = max(s.lastOrder, r.OrderRef)
		return !known
	case r.Type == SystemEvent && !reread:
		s.trades.earlier, s.cancels.earlier = nil, nil
	}
	return true
}

// hasMatch records a Match Number, and reports whether it proves that its execution is a repeat.
// The last one proves nothing, because the program may have got only one side of that trade.
func (s *seenReports) hasMatch(match uint64, reread bool) bool {
	mayRepeat := s.trades.earlier != nil
	if reread && match < s.lastMatch || mayRepeat && s.firstMatch <= match && match < s.restoredMatch {
		return true
	}
	if !mayRepeat && match < s.lastMatch { // A test market has begun again.
		s.firstMatch, s.lastMatch, s.restoredMatch = 0, 0, 0
	}
	s.firstMatch, s.lastMatch = cmp.Or(s.firstMatch, match), max(s.lastMatch, match)
	return false
}

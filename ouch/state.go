package ouch

import (
	"cmp"
	"errors"

	"exchange/internal/savedstate"
	"exchange/ouch/soupbin"
)

const (
	// stateVersion1 begins a saved state (package savedstate). AppendState shows its values.
	stateVersion1 = "OUCHST01"
	// savedHashes is how many of the latest trades, and of the latest cancels, a saved state has.
	savedHashes = 64
)

var errState = errors.New("ouch: the saved state is damaged or of another version")

// AppendState appends the state that is needed to continue after a restart of the program: the
// session's id, the next sequence number, the UserRefNums and the unanswered requests. Within
// OnReport, the state counts that report as handled. The state lacks the open orders.
func (i *Initiator) AppendState(dst []byte) []byte {
	start, session := len(dst), cmp.Or(i.refused, &i.soup).Session()
	next := i.NextMessage()
	if i.unused.active { // The next run must make the whole check again.
		session, next = soupbin.Session{}, 0
	}
	dst = savedstate.AppendText(append(dst, stateVersion1...), session[:])
	dst = savedstate.AppendNumbers(dst, next)
	for k := range i.channelStates {
		dst = savedstate.AppendNumbers(dst, uint64(i.channelStates[k].next))
	}
	for _, requests := range [][]Request{i.pending.requests, i.rejected} {
		dst = savedstate.AppendNumbers(dst, uint64(len(requests)))
		for k := range requests {
			i.message = requests[k].AppendTo(i.message[:0])
			dst = savedstate.AppendText(dst, i.message)
		}
	}
	return savedstate.Seal(i.seen.appendState(dst), start)
}

// RestoreState loads a state that AppendState has written, in place of InitiatorConfig.Number. It
// turns InitiatorConfig.Recover on. Call it before the first connection. Until a login is accepted,
// Send returns ErrNoNumber. An error leaves the Initiator unchanged.
func (i *Initiator) RestoreState(src []byte) error {
	values, ok := savedstate.Open(src, stateVersion1)
	if !ok {
		return errState
	}
	r, cfg := &savedstate.Reader{Rest: values}, i.cfg
	var session soupbin.Session
	copy(session[:], r.Text())
	cfg.Number, cfg.Recover = r.Number(), true
	s := NewInitiator(cfg)
	if !s.unused.active {
		s.soup = soupbin.MakeClient(session, cfg.Number)
		s.soup.Silence = cfg.Silence
	}
	for k := range s.channelStates {
		l := &s.channelStates[k]
		l.next = uint32(r.Number())
		l.written = l.next - 1 // The earlier run may have written any request after it saved.
		l.mustQuery = l.mustQuery || k > 0 && l.next > 1
	}
	s.channelStates[0].known = false
	s.pending.requests, s.rejected = readRequests(r), readRequests(r)
	for k := range s.pending.requests {
		if order := s.pending.requests[k].targetOrder(); order.number != 0 {
			s.earlierOrders[order] = 0
		}
	}
	s.wrote = true
	s.unplaced = session.Blank() && s.Unanswered() > 0
	s.seen.readState(r)
	if !r.Whole() {
		return errState
	}
	*i = *s
	return nil
}

func readRequests(r *savedstate.Reader) (requests []Request) {
	for range r.Count() {
		var q Request
		if q.Parse(r.Text()) != nil {
			r.Failed = true
			return nil
		}
		requests = append(requests, q)
	}
	return requests
}

func (s *seenReports) appendState(dst []byte) []byte {
	dst = savedstate.AppendNumbers(dst, s.firstMatch, s.lastMatch, s.lastOrder, s.rereadsTo)
	dst = savedstate.AppendText(dst, s.history)
	return s.cancels.appendState(s.trades.appendState(dst))
}

func (s *seenReports) readState(r *savedstate.Reader) {
	s.firstMatch, s.lastMatch, s.lastOrder, s.rereadsTo = r.Number(), r.Number(), r.Number(), r.Number()
	s.restoredMatch = s.lastMatch
	s.history = string(r.Text())
	s.trades.readState(r)
	s.cancels.readState(r)
}

func (d *delivered) appendState(dst []byte) []byte {
	n := min(d.count, savedHashes)
	dst = savedstate.AppendNumbers(dst, uint64(n))
	for k := d.count - n; k < d.count; k++ {
		dst = savedstate.AppendNumbers(dst, d.hashes[k%keptDelivered])
	}
	return savedstate.AppendNumbers(dst, savedstate.Flag(d.earlier != nil))
}

func (d *delivered) readState(r *savedstate.Reader) {
	d.count = min(r.Count(), savedHashes)
	for range d.count {
		d.hashes = append(d.hashes, r.Number())
	}
	if r.Flag() {
		d.endSession()
	}
}

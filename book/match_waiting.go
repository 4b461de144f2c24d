package book

import (
	"cmp"
	"slices"

	"exchange/book/internal/state"
)

// This file stores the requests that wait for their turn (match_turn.go). A request is in the line of its
// instrument and in that of its participant, both in the order of arrival.

const (
	// mostWaiting is how many requests may wait in the whole market. A participant may have as many
	// as there are places left, and at most waitingPerFirm.
	mostWaiting    = 1 << 16
	waitingPerFirm = 1 << 12
)

// waitingRequest is a command whose sequence number is consumed, and that has had no answer yet.
type waitingRequest struct {
	Command
	// index is that of the command, so it gives the order of arrival.
	index uint64
	// chain is equal for all requests about one order: the order's id, or chainOfWaiting while the
	// order itself waits. A request that can change nothing has the chain 0.
	chain uint64
	// details is what the session had described when the request came.
	details    uint32
	instrument uint16
	// overRate: the request came past its participant's max_orders_per_second.
	overRate bool

	participant uint16
	links       [lineKinds]struct{ before, behind *waitingRequest }
}

// chainOfWaiting returns the chain of an order that waits since a command. No order has such an id.
func chainOfWaiting(index uint64) uint64 { return 1<<63 | index }

// The kinds of line.
const (
	ofInstrument = iota
	ofFirm
	lineKinds
)

// line is a list of waiting requests, the oldest first.
type line struct {
	first, last *waitingRequest
	len         int
}

func (l *line) add(kind int, r *waitingRequest) {
	r.links[kind].before = l.last
	if l.last == nil {
		l.first = r
	} else {
		l.last.links[kind].behind = r
	}
	l.last = r
	l.len++
}

func (l *line) remove(kind int, r *waitingRequest) {
	before, behind := r.links[kind].before, r.links[kind].behind
	if before == nil {
		l.first = behind
	} else {
		before.links[kind].behind = behind
	}
	if behind == nil {
		l.last = before
	} else {
		behind.links[kind].before = before
	}
	l.len--
}

// requestKey is a session's client id. Of an OUCH id only the number and the channel count.
type requestKey struct {
	session uint16
	id      ClientID
}

func keyOf(session uint16, id *ClientID) requestKey {
	k := requestKey{session: session, id: textOnly(id)}
	if id[0] == NumberedID {
		k.id = ChannelID(id.Channel(), id.Number())
	}
	return k
}

// waitingRequests finds the requests in all lines. All its fields follow from the requests.
type waitingRequests struct {
	len int
	// ofFirm is by participant, and ofSession counts by session.
	ofFirm    []line
	ofSession []int
	// byID has the requests that give their order a new id.
	byID    map[requestKey]*waitingRequest
	byChain map[uint64][]*waitingRequest
}

func newWaitingRequests(l *Limits) waitingRequests {
	return waitingRequests{
		ofFirm: make([]line, l.Participants+1), ofSession: make([]int, l.Sessions+1),
		byID: map[requestKey]*waitingRequest{}, byChain: map[uint64][]*waitingRequest{},
	}
}

// hasShare reports whether a participant has all the waiting requests that it may have.
func (all *waitingRequests) hasShare(participant uint16, shares *shareSizes) bool {
	return all.ofFirm[participant].len >= min(shares.waitingPerFirm, shares.waiting-all.len)
}

// named returns the waiting request that has an id of a session as its own; nil: none has.
func (all *waitingRequests) named(session uint16, id *ClientID) *waitingRequest {
	if all.ofSession[session] == 0 || id[0] == 0 {
		return nil
	}
	return all.byID[keyOf(session, id)]
}

func firstOf(requests []*waitingRequest) *waitingRequest {
	if len(requests) == 0 {
		return nil
	}
	return requests[0]
}

// givesID reports whether later requests can name the order by this request's id.
func (r *waitingRequest) givesID() bool {
	return (r.Kind == Enter || r.Kind == Replace) && r.ClientID[0] != 0 && r.Reason != DuplicateClientID
}

// addWaiting puts a request at the end of its lines.
func (m *Market) addWaiting(r *waitingRequest) {
	all := &m.waiting
	r.participant = m.sessions.All[r.Session].Participant
	m.venue.of[r.instrument].backlog.line.add(ofInstrument, r)
	all.ofFirm[r.participant].add(ofFirm, r)
	all.len++
	all.ofSession[r.Session]++
	if r.givesID() {
		all.byID[keyOf(r.Session, &r.ClientID)] = r
	}
	if r.chain != 0 {
		all.byChain[r.chain] = append(all.byChain[r.chain], r)
	}
}

// removeWaiting takes a request out of its lines.
func (m *Market) removeWaiting(r *waitingRequest) {
	all := &m.waiting
	m.venue.of[r.instrument].backlog.line.remove(ofInstrument, r)
	all.ofFirm[r.participant].remove(ofFirm, r)
	all.len--
	all.ofSession[r.Session]--
	if r.givesID() {
		delete(all.byID, keyOf(r.Session, &r.ClientID))
	}
	switch chain := all.byChain[r.chain]; {
	case len(chain) <= 1:
		delete(all.byChain, r.chain)
	case chain[0] == r:
		all.byChain[r.chain] = chain[1:]
	default:
		all.byChain[r.chain] = slices.DeleteFunc(chain, func(other *waitingRequest) bool { return other == r })
	}
}

// rechain moves the requests about an order that has waited to the id which the order has got.
func (all *waitingRequests) rechain(from, to uint64) {
	requests := all.byChain[from]
	if len(requests) == 0 {
		return
	}
	for _, r := range requests {
		r.chain = to
	}
	delete(all.byChain, from)
	all.byChain[to] = requests
}

// waitingSection has the waiting requests in the order of their arrival. It follows the section of
// the backlogs.
func (m *Market) waitingSection() state.Section {
	return state.Section{Name: "waiting", Empty: m.waiting.len == 0, Code: func(c *state.Codec) {
		var all []*waitingRequest
		for _, firm := range m.waiting.ofFirm {
			for r := firm.first; r != nil; r = r.links[ofFirm].behind {
				all = append(all, r)
			}
		}
		slices.SortFunc(all, func(a, b *waitingRequest) int { return cmp.Compare(a.index, b.index) })
		for i := range state.Each[uint32](c, len(all), mostWaiting, "waiting requests") {
			if c.Reading {
				m.readWaiting(c)
			} else {
				all[i-1].code(c)
			}
		}
	}}
}

func (r *waitingRequest) code(c *state.Codec) {
	c.Values(&r.index, &r.chain, &r.details, &r.instrument, &r.overRate)
	var room [2 * MaxCommandLen]byte
	encoded := state.Sized[uint16](c, r.AppendTo(room[:0]))
	if !c.Reading {
		return
	}
	if n, err := DecodeCommand(encoded, &r.Command); err != nil || n != len(encoded) {
		c.Fail("the waiting request of command %d", r.index)
	}
}

func (m *Market) readWaiting(c *state.Codec) {
	r := new(waitingRequest)
	r.code(c)
	known := r.Session != 0 && int(r.Session) <= m.NumSessions() && m.ref.Has(r.instrument)
	if !known || !m.busy(r.instrument) || !mayWaitInLine(r.Kind) {
		c.Fail("the waiting request of command %d", r.index)
		return
	}
	m.addWaiting(r)
}

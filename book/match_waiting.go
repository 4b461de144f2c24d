package book

import (
	"cmp"
	"slices"

	"exchange/book/internal/state"
)

// This file stores the requests that wait because their instrument is busy, which means that it has
// unfinished matching from an earlier command (match_turn.go). Each request is in two queues of the
// type line, in the order of arrival: its instrument's and its participant's. A request that waits
// for other work is in another line instead of its instrument's (match_turn_lines.go).

const (
	// mostWaiting is how many requests may wait in the whole market because their instruments have
	// unfinished matching. A participant may add a request only while its own count is below
	// waitingPerFirm, and below the count of free places.
	mostWaiting    = 1 << 16
	waitingPerFirm = 1 << 12
)

// waitingRequest is a command that waits because its instrument has unfinished matching from an
// earlier command. Its sequence number has been consumed, but it has not been answered yet.
type waitingRequest struct {
	Command
	// index is the command's index in the log, which gives the order of arrival.
	index uint64
	// chain is the key under which the waiting requests about one order are grouped, so that they
	// stay in sequence. It is the order id. A new order that is itself waiting has no order id yet,
	// and uses the result of chainOfWaiting. chain is 0 for a request that cannot change any order.
	chain uint64
	// details is the number in the DetailsTable of the optional fields that the session had last
	// sent when the request arrived.
	details    uint32
	instrument uint16
	// overRate is true if the request exceeded its participant's max_orders_per_second when it
	// arrived.
	overRate bool
	place    place
	// isSpared is true if a mass cancel has left this order alone, because it cannot rest.
	isSpared bool
	// isCut is true if a reduction limits the order's total quantity to cutTo lots.
	isCut bool
	cutTo int64

	participant uint16
	links       [lineKinds]struct{ before, behind *waitingRequest }
}

// chainOfWaiting returns a temporary substitute for the order id of a new order that still waits,
// from the index of its command (see waitingRequest.chain). The highest bit is set, so the value
// cannot be a real order id.
func chainOfWaiting(index uint64) uint64 { return 1<<63 | index }

// These constants index a waiting request's links in its instrument's queue and in its
// participant's queue.
const (
	ofInstrument = iota
	ofFirm
	lineKinds
)

// line is a linked list of waiting requests, oldest first.
type line struct {
	first, last *waitingRequest
	len         int
}

// add inserts a request by its time of arrival, and returns how many requests it has passed. That
// is 0 unless the request comes from another line.
func (l *line) add(kind int, r *waitingRequest) (passed int) {
	var behind *waitingRequest
	before := l.last
	for ; before != nil && before.index > r.index; passed++ {
		before, behind = before.links[kind].before, before
	}
	r.links[kind].before, r.links[kind].behind = before, behind
	if before == nil {
		l.first = r
	} else {
		before.links[kind].behind = r
	}
	if behind == nil {
		l.last = r
	} else {
		behind.links[kind].before = r
	}
	l.len++
	return passed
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

// requestKey identifies a request by its session and client order id. For an OUCH request, the id
// consists only of the UserRefNum and the channel.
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

// waitingRequests indexes the waiting requests of all instruments. All its fields are derived from
// the requests, so snapshots store only the requests.
type waitingRequests struct {
	len int
	// ofFirm holds each participant's queue of requests. ofSession counts each session's requests.
	ofFirm    []line
	ofSession []int
	// byID holds the new orders and the replacements by their own client order ids, unless that id
	// is empty or a duplicate.
	byID    map[requestKey]*waitingRequest
	byChain map[uint64][]*waitingRequest
	// auctions has the firstNumber of each instrument with requests behindAuction, in rising order.
	auctions []uint16
}

func newWaitingRequests(l *Limits) waitingRequests {
	return waitingRequests{
		ofFirm: make([]line, l.Participants+1), ofSession: make([]int, l.Sessions+1),
		byID: map[requestKey]*waitingRequest{}, byChain: map[uint64][]*waitingRequest{},
	}
}

// waitingShareUsed reports whether a session's participant already has as many waiting requests as
// it may have.
func (m *Market) waitingShareUsed(session uint16) bool {
	own, left := m.waiting.ofFirm[m.sessions.All[session].Participant].len, m.shares.waiting-m.waiting.len
	return own >= min(m.shares.waitingPerFirm, left) && (left <= 0 || !m.mayFillTables(session))
}

// named returns the session's waiting order or replacement with the given client order id, or nil.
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

// givesID reports whether the request gives its order a client order id that later requests can
// refer to.
func (r *waitingRequest) givesID() bool {
	return (r.Kind == Enter || r.Kind == Replace) && r.ClientID[0] != 0 && r.Reason != DuplicateClientID
}

// addWaiting appends a request to its instrument's and its participant's queues, and indexes it.
func (m *Market) addWaiting(r *waitingRequest) {
	all := &m.waiting
	r.participant = m.sessions.All[r.Session].Participant
	m.joinLine(r)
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

// removeWaiting removes a request from its instrument's and its participant's queues, and from the
// indexes.
func (m *Market) removeWaiting(r *waitingRequest) {
	all := &m.waiting
	m.leaveLine(r)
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

// rechain is called when a new order that had to wait is accepted. It files the waiting requests
// about that order under its order id, instead of the temporary key from chainOfWaiting.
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

// waitingSection returns the snapshot section of the waiting requests, in the order of their
// arrival. It must come after the section with the instruments' unfinished matching (their
// backlogs), because reading checks that each request's instrument has such work.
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
				all[i-1].code(c, m.version)
			}
		}
	}}
}

func (r *waitingRequest) code(c *state.Codec, rules clusterVersion) {
	c.Values(&r.index, &r.chain, &r.details, &r.instrument, &r.overRate)
	if rules.hasSeveralLines() {
		c.Values(&r.place, &r.isSpared, &r.isCut, &r.cutTo)
	}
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
	r.code(c, m.version)
	known := r.Session != 0 && int(r.Session) <= m.NumSessions() && m.ref.Has(r.instrument)
	if !known || !m.canWait(r) || !mayWaitInLine(r.Kind) {
		c.Fail("the waiting request of command %d", r.index)
		return
	}
	m.addWaiting(r)
}

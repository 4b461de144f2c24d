package simulate

import "exchange/rdmaio"

// Moments: what the rare executions of consensus begin with. A fault at any other time mostly hits
// replicas that are at rest, so faults can wait for one of these (targeted_faults.go).

// moment is a change of state that a turn of a replica has brought about.
type moment uint8

const (
	// a leader has taken a new proposal number, and its WRITEs are under way
	takesNumber moment = iota
	prepares           // a candidate has
	leads              // a replica has taken the lead
	decides            // a new leader has decided the first entry of its own
	// a replica has let another write its log, and its answer is under way; the other one
	letsIn
	admitted   // a learner votes again
	givesState // a replica has given its state to another; the other one
	takesState // a replica has installed the state of another; the other one
	// the leader's log is as full as was waited for; the follower that holds it up
	fullLog
	dayEnds   // the market has closed for a change of day
	dayBegins // the next day's feed session has begun
	momentKinds
)

// saw lets what waits for the moment happen when the turn is over. It waits for one such moment.
func (w *world) saw(m moment, r, other *replica) {
	if w.waiting[m] != nil {
		w.sights = append(w.sights, sight{m, r, other})
	}
}

// sight is a moment that came in the present turn.
type sight struct {
	m        moment
	r, other *replica
}

// await lets f happen at the next such moment, in place of what waited for it before.
func (w *world) await(m moment, f func(r, other *replica)) { w.waiting[m] = f }

// actOnSights is called between two turns.
func (w *world) actOnSights() {
	for len(w.sights) > 0 && w.fail == nil {
		s := w.sights[0]
		w.sights = append(w.sights[:0], w.sights[1:]...)
		if f := w.waiting[s.m]; f != nil && s.r.v != nil {
			w.waiting[s.m] = nil
			f(s.r, s.other)
		}
	}
}

// seeMoments looks at what a turn of the replica has changed.
func (r *replica) seeMoments(writers []rdmaio.NodeID) {
	w, n := r.w, r.v.Node()
	if number := n.Epoch(); number != r.number {
		r.number = number
		if n.Leading() && r.leads {
			w.saw(takesNumber, r, nil)
		} else if n.Standing() {
			w.saw(prepares, r, nil)
		}
	}
	if votes := n.Votes(); votes != r.admitted {
		r.admitted = votes
		if votes {
			w.saw(admitted, r, nil)
		}
	}
	writer := rdmaio.NodeID(0)
	if len(writers) == 1 {
		writer = writers[0]
	}
	if writer != r.writer {
		r.writer = writer
		if writer != 0 {
			w.saw(letsIn, r, w.replicas[writer-1])
		}
	}
	if r.ledFrom > 0 && n.Leading() && n.Decided().Offset >= r.ledFrom {
		r.ledFrom = 0
		w.saw(decides, r, nil)
	}
	if w.waiting[fullLog] != nil && n.Leading() {
		for _, f := range w.replicas {
			if f != r && f.v != nil && f.heldUntil > w.net.Now() && n.Decided().Offset > f.v.Applied().Offset+w.fullAt {
				w.saw(fullLog, r, f)
				break
			}
		}
	}
}

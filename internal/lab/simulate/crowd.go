package simulate

import (
	"iter"
	"slices"
	"time"

	"exchange/book"
)

// checked is a connection whose password is being checked. With a thousand clients that return
// together the check of each waits for those before it; the connection's reader waits with it. The
// others of the crowd are not played: only the time that their checks take is.
type checked struct {
	since, until int64
	resume       func() (struct{}, bool)
	stop         func()
}

// give has the venue's end read. In a crowd that is a coroutine, which stands still while the
// password is checked.
func (l *link) give(b []byte) {
	if l.w.habits.crowd == 0 || l.known || l.protocol != book.FIX {
		l.venue.Receive(b)
		return
	}
	b = slices.Clone(b)
	resume, stop := iter.Pull(func(yield func(struct{}) bool) {
		l.wait = func() bool { return yield(struct{}{}) }
		l.venue.Receive(b)
	})
	l.w.reading = l
	if _, waits := resume(); waits {
		l.check.resume, l.check.stop = resume, stop
		return
	}
	stop()
}

// checkPassword is called by the venue within give.
func (w *world) checkPassword() bool {
	l, now := w.reading, w.net.Now()
	l.known = true
	w.came[slowChecks]++
	before := int64(w.habits.rng.IntN(w.habits.crowd))
	l.check = &checked{since: now, until: now + before*int64(checkTime)/2}
	return l.wait()
}

// checking tells whether the connection still waits for the check of its password.
func (l *link) checking(now int64) bool {
	if l.check == nil {
		return false
	}
	if now < l.check.until {
		return true
	}
	end := l.check
	l.check = nil
	end.resume()
	end.stop()
	return false
}

// abandon ends the check: the process is dead, or the run is over.
func (l *link) abandon() {
	if l.check != nil {
		l.check.stop()
		l.check = nil
	}
}

// ordersCancelled: those of a client whose Logon came in time are not cancelled while its password
// is being checked.
func (w *world) ordersCancelled(session uint16) {
	c := w.clients[session-1]
	if c.link == nil || c.link.check == nil || c.link.at == nil || c.link.venueClosed {
		return
	}
	r := c.link.at
	if r.v == nil || w.plan.gateways == nil && w.newest != (led{r.id, r.incarnation}) {
		return
	}
	began, since := max(c.goneAt, r.servesFrom), c.link.check.since
	if w.plan.gateways != nil { // the others have to get to know of the check through the log
		began = c.goneAt - 20*w.pace - 20*w.plan.heartbeat
		if w.disturbedAt >= began || r.servesFrom >= began {
			return
		}
	}
	// A grace that has run out before a leader served does not begin anew, nor does any after an
	// outage. Both go by the true time.
	left, ahead := r.v.Market().Session(session).LeftAt, w.wall()-w.net.Now()
	if c.goneAt+ahead >= w.outageEnded && c.goneAt+ahead < w.outageEnded+int64(w.plan.grace) {
		left = w.outageBegan // the outage has ended the connection
	}
	end := left + int64(w.plan.grace/2)
	if left != 0 && (w.outageEnded >= left || r.servesFrom+ahead >= end) && since+ahead >= end {
		return
	}
	if since < began+int64(w.plan.grace/2) {
		w.violated("the orders of %s are cancelled, though it has returned: its password has been waiting to be checked for %v", c.name, time.Duration(w.net.Now()-since))
	}
}

// checks is what replicas call when they check a password; nil: that takes no time.
func (w *world) checks() func() bool {
	if w.habits.crowd == 0 {
		return nil
	}
	return w.checkPassword
}

// username is what a client logs on with; sessions have passwords where their checks take time.
func (w *world) username(client string) string {
	if w.habits.crowd == 0 {
		return ""
	}
	return client
}

// checksPassword tells whether any replica still checks a password. That puts off the end of the
// session's orders, also if the client has given that Logon up.
func (w *world) checksPassword() bool {
	return slices.ContainsFunc(w.replicas, func(r *replica) bool {
		return slices.ContainsFunc(r.links, func(l *link) bool { return l.check != nil })
	})
}

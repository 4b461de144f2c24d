package gateway

import (
	"errors"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
)

// failures delays the logons that follow failed ones: those of the same account from the same
// address, and, if many accounts fail there, all of that address. A client elsewhere with the right
// password is not held up.
type failures struct {
	mu sync.Mutex
	of map[failed]*failing // at most maxFailing

	checks turns[failed]
	count  atomic.Uint64 // of all failed logons
}

// guesses counts the failures of accounts that exist apart from those of other names. Behind a
// proxy all clients have one address, and names that anybody can make up must delay no account.
type guesses struct{ real, madeUp failures }

// of returns the failures that count for a name.
func (g *guesses) of(exists bool) *failures {
	if exists {
		return &g.real
	}
	return &g.madeUp
}

// count is how many logons have failed.
func (g *guesses) count() uint64 { return g.real.count.Load() + g.madeUp.count.Load() }

type failed struct {
	account string // "": all of the address
	address netip.Addr
}

// failing is somebody whose logons have failed.
type failing struct {
	times int
	last  int64 // monotonic ns
	next  int64 // when the next one may be checked
}

const (
	// failuresOfAccount and failuresOfAddress are free: a person mistypes, and many share an
	// address.
	failuresOfAccount = 3
	failuresOfAddress = 30
	// The pause doubles with each failure from firstDelay to longestDelay. Who would have to wait
	// longer than patientDelay is refused.
	firstDelay   = 100 * time.Millisecond
	longestDelay = 5 * time.Second
	patientDelay = 5 * time.Second
	// failuresForgotten is how long after the last failure all is forgotten.
	failuresForgotten = time.Minute
	maxFailing        = 1 << 14
)

var errFailedOften = errors.New("too many failed logons of this account or from this address; try again in some seconds")

// wait gives how long the logon has to wait until its password is checked.
func (f *failures) wait(account string, address netip.Addr, now int64) (time.Duration, error) {
	if !address.IsValid() {
		return 0, nil // in virtual time
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	until := now
	for _, who := range []failed{{account, address}, {"", address}} {
		if g := f.of[who]; g != nil && now-g.last < int64(failuresForgotten) {
			until = max(until, g.next)
		}
	}
	if until-now > int64(patientDelay) {
		return 0, errFailedOften
	}
	for _, who := range []failed{{account, address}, {"", address}} { // one after the other
		if g := f.of[who]; g != nil {
			g.next = max(g.next, until) + int64(g.delay(who))
		}
	}
	return time.Duration(until - now), nil
}

// delay is the time between two of its logons.
func (g *failing) delay(who failed) time.Duration {
	free := failuresOfAccount
	if who.account == "" {
		free = failuresOfAddress
	}
	if g.times < free {
		return 0
	}
	return min(firstDelay<<min(g.times-free, 10), longestDelay)
}

// note takes the result of a logon.
func (f *failures) note(account string, address netip.Addr, right bool, now int64) {
	if !right {
		f.count.Add(1)
	}
	if !address.IsValid() {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if right {
		delete(f.of, failed{account, address})
		return
	}
	for _, who := range []failed{{account, address}, {"", address}} {
		g := f.of[who]
		if g == nil || now-g.last >= int64(failuresForgotten) {
			if g == nil && len(f.of) >= maxFailing && !f.forget(now) {
				continue
			}
			g = &failing{}
			if f.of == nil {
				f.of = map[failed]*failing{}
			}
			f.of[who] = g
		}
		g.times++
		g.last = now
		g.next = max(g.next, now+int64(g.delay(who)))
		if who.account != "" && g.times > failuresOfAccount {
			// One client that is set up wrong tries for ever. It waits; others from there do not.
			return
		}
	}
}

// forget drops those whose last failure is long ago; it tells whether there is room now. Under mu.
func (f *failures) forget(now int64) bool {
	for who, g := range f.of {
		if now-g.last >= int64(failuresForgotten) {
			delete(f.of, who)
		}
	}
	return len(f.of) < maxFailing
}

// checked runs the check of an account's credentials when it is its turn. Of many that come at once
// for one account and address only a few are checked before the first results count, or none would
// be delayed. Not just one: a password that is known to be right must not wait for a wrong one.
func (f *failures) checked(account string, address netip.Addr, now func() int64, pause func(time.Duration),
	check func() bool) (right bool, why error) {
	end := func() {}
	if address.IsValid() { // in virtual time nothing may block
		end = f.checks.take(failed{account, address}, failuresOfAccount)
	}
	wait, why := f.wait(account, address, now())
	switch {
	case why != nil:
		end()
		f.count.Add(1)
		pause(firstDelay) // or he is back at once
		return false, why
	case wait > 0:
		end() // those that are delayed have their times already
		pause(wait)
	default:
		defer end()
	}
	right = check()
	f.note(account, address, right, now())
	return right, nil
}

// FailedLogons is how many logons failed over FIX and OUCH.
func (e *Entry) FailedLogons() (fix, ouch uint64) {
	return e.fix.failures.count(), e.ouch.failures.count()
}

package gateway

import (
	"errors"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
)

// failures slows down password guessing. After failed logons, it delays further logons of the same
// account from the same address. If many accounts fail at one address, it delays all logons from
// that address. Logons from other addresses are not delayed.
type failures struct {
	mu sync.Mutex
	// This map has at most maxFailureRecords entries.
	of map[failureKey]*failureRecord

	checks keyedSemaphore[failureKey]
	// The field count is the total number of failed logons.
	count atomic.Uint64
}

// logonFailures counts the failed logons of existing accounts separately from those of unknown
// names. Clients behind a proxy may share one address, and attempts with invented names must not
// delay their logons.
type logonFailures struct{ known, unknown failures }

// The method of returns the failures of existing accounts if exists is true, and the failures of
// unknown names otherwise.
func (g *logonFailures) of(exists bool) *failures {
	if exists {
		return &g.known
	}
	return &g.unknown
}

// count returns the total number of failed logons.
func (g *logonFailures) count() uint64 { return g.known.count.Load() + g.unknown.count.Load() }

type failureKey struct {
	// An empty account stands for all logons from the address.
	account string
	address netip.Addr
}

// failureRecord counts the recent failed logons of one account at an address, or of a whole
// address.
type failureRecord struct {
	times int
	// The field last is the time of the latest failure, in monotonic ns.
	last int64
	// The field next is the earliest time at which another logon may be checked.
	next int64
}

const (
	// Delays begin after failuresOfAccount failures of one account, or failuresOfAddress failures
	// from one address. Some failures are allowed because people mistype, and many clients may
	// share an address.
	failuresOfAccount = 3
	failuresOfAddress = 30
	// The delay starts at firstDelay, and doubles with each failure up to longestDelay. A logon
	// that would have to wait longer than maxLogonWait is refused.
	firstDelay   = 100 * time.Millisecond
	longestDelay = 5 * time.Second
	maxLogonWait = 5 * time.Second
	// failureExpiry is how long a failureRecord stays valid after its latest failure.
	failureExpiry     = time.Minute
	maxFailureRecords = 1 << 14
)

var errFailedOften = errors.New("too many failed logons of this account or from this address; try again in some seconds")

// wait reserves a time for a logon's password check, and returns how long the logon must wait until
// then. It returns errFailedOften if the wait would exceed maxLogonWait.
func (f *failures) wait(account string, address netip.Addr, now int64) (time.Duration, error) {
	if !address.IsValid() {
		return 0, nil // A simulated connection has no address, and is never delayed.
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	until := now
	for _, who := range []failureKey{{account, address}, {"", address}} {
		if g := f.of[who]; g != nil && now-g.last < int64(failureExpiry) {
			until = max(until, g.next)
		}
	}
	if until-now > int64(maxLogonWait) {
		return 0, errFailedOften
	}
	// The next logon must wait until one more delay has passed after this logon's check.
	for _, who := range []failureKey{{account, address}, {"", address}} {
		if g := f.of[who]; g != nil {
			g.next = max(g.next, until) + int64(g.delay(who))
		}
	}
	return time.Duration(until - now), nil
}

// delay returns the minimum time between two logon checks, given the failures counted so far.
func (g *failureRecord) delay(who failureKey) time.Duration {
	free := failuresOfAccount
	if who.account == "" {
		free = failuresOfAddress
	}
	if g.times < free {
		return 0
	}
	return min(firstDelay<<min(g.times-free, 10), longestDelay)
}

// note records the result of a logon check. A success clears the account's failures at the address,
// and a failure counts towards the delay of later logons.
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
		delete(f.of, failureKey{account, address})
		return
	}
	for _, who := range []failureKey{{account, address}, {"", address}} {
		g := f.of[who]
		if g == nil || now-g.last >= int64(failureExpiry) {
			if g == nil && len(f.of) >= maxFailureRecords && !f.forget(now) {
				continue
			}
			g = &failureRecord{}
			if f.of == nil {
				f.of = map[failureKey]*failureRecord{}
			}
			f.of[who] = g
		}
		g.times++
		g.last = now
		g.next = max(g.next, now+int64(g.delay(who)))
		if who.account != "" && g.times > failuresOfAccount {
			// A misconfigured client may retry forever. Its further failures do not count against
			// its address, so that other clients at that address are not delayed.
			return
		}
	}
}

// forget deletes the expired records, and reports whether the map has room for a new record. The
// caller must hold f.mu.
func (f *failures) forget(now int64) bool {
	for who, g := range f.of {
		if now-g.last >= int64(failureExpiry) {
			delete(f.of, who)
		}
	}
	return len(f.of) < maxFailureRecords
}

// checked waits for any delay that earlier failures require, calls check, and records the result.
//
// Only a few undelayed checks run at once for one account and address. Otherwise a burst of guesses
// would all start before the first failure was counted. The limit is above one, so that a cached
// correct password need not wait while a wrong password is hashed.
func (f *failures) checked(account string, address netip.Addr, now func() int64, pause func(time.Duration),
	check func() bool) (right bool, why error) {
	end := func() {}
	if address.IsValid() { // A simulated connection has no address, and must not block.
		end = f.checks.take(failureKey{account, address}, failuresOfAccount)
	}
	wait, why := f.wait(account, address, now())
	switch {
	case why != nil:
		end()
		f.count.Add(1)
		pause(firstDelay) // Without a pause, the client would retry at once.
		return false, why
	case wait > 0:
		end() // A delayed logon has reserved its time, so it needs the semaphore no longer.
		pause(wait)
	default:
		defer end()
	}
	right = check()
	f.note(account, address, right, now())
	return right, nil
}

// FailedLogons returns the numbers of failed FIX and OUCH logons. Any goroutine may call it.
func (e *Entry) FailedLogons() (fix, ouch uint64) {
	return e.fix.failures.count(), e.ouch.failures.count()
}

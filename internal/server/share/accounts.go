package share

import (
	"slices"
	"time"
)

const (
	// stepTime is the time in which a firm earns one step, in ns. A million steps a second are
	// about 8,000 fills, and a twentieth of the loop's time on a slow processor. Firms that are
	// overdrawn at the same time divide that rate among themselves.
	stepTime = int64(time.Microsecond)
	// mostSaved is for how long a firm can save up the steps that it earns, in ns.
	mostSaved = int64(time.Second)
	// longestWait is how long a firm stays overdrawn at most after its last costly work, in ns. It
	// is shorter than the time for which a REST request waits for its answer.
	longestWait = int64(5 * time.Second)
	// aloneAfter is how long no other firm must have sent a request before a firm counts as alone,
	// in ns. Such a firm is never overdrawn.
	aloneAfter = int64(time.Second)
)

// Accounts knows how much of its share each firm has used. The zero value is ready for use.
type Accounts struct {
	// The field spenders has the firms that have saved up less than they could. It is empty in a
	// market without costly work, and Accounts then needs no calls but Spend.
	spenders []account
	// The field overdrawn lists the spenders that must wait.
	overdrawn []uint16
	// The firm last has sent the newest request, at the time lastAt. The newest request of any
	// other firm came at otherAt. These times are 0 if no such request was seen.
	last            uint16
	lastAt, otherAt int64
	// The field now is the time of the last call of Spend or Review.
	now int64
}

type account struct {
	firm uint16
	// The field earnedAt is the time at which the firm has earned all steps that it has spent.
	earnedAt int64
}

// Active reports whether any firm has recently caused costly work. Only then must the caller call
// Requested and Review.
func (a *Accounts) Active() bool { return len(a.spenders) != 0 }

// Spend charges a firm for steps of costly work. The time now is monotonic, in ns.
func (a *Accounts) Spend(now int64, firm uint16, steps int) {
	a.now = now
	at := slices.IndexFunc(a.spenders, func(s account) bool { return s.firm == firm })
	if at < 0 {
		at = len(a.spenders)
		a.spenders = append(a.spenders, account{firm, now - mostSaved})
	}
	sharers, latest := int64(len(a.overdrawn)), now+longestWait
	if !a.IsOverdrawn(firm) {
		sharers++
	}
	if a.isAlone(firm) {
		latest = now
	}
	s := &a.spenders[at]
	cost := int64(steps) * stepTime
	earnedAt := max(s.earnedAt, now-mostSaved) + cost
	beyondSaved := min(max(earnedAt-now, 0), cost)
	s.earnedAt = min(earnedAt+beyondSaved*(sharers-1), latest)
	if s.earnedAt > now && !a.IsOverdrawn(firm) {
		a.overdrawn = append(a.overdrawn, firm)
	}
}

// Requested notes that the market has executed a request of a firm.
func (a *Accounts) Requested(firm uint16) {
	if firm != a.last {
		a.last, a.otherAt = firm, a.lastAt
	}
	a.lastAt = a.now
}

func (a *Accounts) isAlone(firm uint16) bool {
	at := a.lastAt
	if firm == a.last {
		at = a.otherAt
	}
	return at == 0 || a.now-at > aloneAfter
}

// Review ends the wait of each firm that has earned its steps, or is alone.
func (a *Accounts) Review(now int64) {
	a.now = now
	a.spenders = slices.DeleteFunc(a.spenders, func(s account) bool { return s.earnedAt <= now-mostSaved })
	a.overdrawn = a.overdrawn[:0]
	for i := range a.spenders {
		switch s := &a.spenders[i]; {
		case s.earnedAt <= now:
		case a.isAlone(s.firm):
			s.earnedAt = now
		default:
			a.overdrawn = append(a.overdrawn, s.firm)
		}
	}
}

// Overdrawn returns the firms that must wait. The slice is valid until the next call of Spend or
// Review.
func (a *Accounts) Overdrawn() []uint16 { return a.overdrawn }

// IsOverdrawn reports whether a firm must wait.
func (a *Accounts) IsOverdrawn(firm uint16) bool { return slices.Contains(a.overdrawn, firm) }

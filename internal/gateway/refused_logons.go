package gateway

import (
	"net/netip"
	"regexp"
	"strings"
	"sync"
	"time"

	"exchange/ouch/soupbin"

	"github.com/rs/zerolog"
)

// refusals bounds the lines about refused logons: whoever tries again and again must not fill the
// log.
type refusals struct {
	mu sync.Mutex
	// since is when the second began, monotonic ns; lines how many lines there were in it, skipped
	// how many logons have had none since the last line.
	since   int64
	lines   int
	skipped int
}

// refusalsASecond is how many refused logons a second get a line of their own.
const refusalsASecond = 10

// logRefusal begins the line about a refused logon or connection. It returns nil, with which
// zerolog writes nothing, if this second has had enough of them.
func (e *Entry) logRefusal(from netip.Addr, reason string) *zerolog.Event {
	r, now := &e.refusals, e.on.Monotonic()
	r.mu.Lock()
	defer r.mu.Unlock()
	if now-r.since >= int64(time.Second) {
		r.since, r.lines = now, 0
	}
	if r.lines == refusalsASecond {
		r.skipped++
		return nil
	}
	line := e.on.Log.Warn().Stringer("address", from).Str("reason", reason).Int("not_logged_before", r.skipped)
	r.lines, r.skipped = r.lines+1, 0
	return line
}

// UnknownName stands in the log for a name that may be a password in the wrong field.
const UnknownName = "(unknown)"

// plainName matches a CompID that does not look like a password: a short word in capitals,
// perhaps with a number behind it.
var plainName = regexp.MustCompile(`^[A-Z]{0,7}[-_]?[0-9]{0,2}$`)

// loggedCompID returns a CompID of a refused Logon for the log. A mistyped one is worth showing, so
// it is replaced only if it is neither plain nor part of any session's name.
func (l *logons) loggedCompID(id string) string {
	if plainName.MatchString(id) || l.everNamed(id) {
		return id
	}
	return UnknownName
}

// loggedUserName is loggedCompID for OUCH. A name that fills its field may be the beginning of a
// password.
func (l *logons) loggedUserName(name string) string {
	if len(name) < len(soupbin.Login{}.Username) && plainName.MatchString(name) || l.everNamed(name) {
		return name
	}
	return UnknownName
}

// everNamed tells whether a text is a user name or a CompID of a session, also of a removed one.
// Case does not count, as in OUCH.
func (l *logons) everNamed(text string) bool {
	for n := range l.byNumber {
		if entry := l.byNumber[n].Load(); entry != nil {
			if sender, target, _ := strings.Cut(entry.name, ">"); strings.EqualFold(text, sender) || strings.EqualFold(text, target) {
				return true
			}
		}
	}
	return false
}

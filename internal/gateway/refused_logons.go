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

// lineLimit limits the rate of one kind of log lines, so that a client cannot fill the server log.
type lineLimit struct {
	mu sync.Mutex
	// The field since is the start of the current one-second window, in monotonic ns. The field
	// lines counts the lines in that window, and skipped counts the lines that were not logged
	// since the last line.
	since   int64
	lines   int
	skipped int
}

// refusals is the limit that the refused logons and connections of all protocols share.
type refusals = lineLimit

const (
	// refusalsASecond is the maximum number of refusals that are logged per second. Garbled
	// messages and the texts of Logouts each have the same limit.
	refusalsASecond = 10
	// messagesASecond is the limit for Config.ShowFIX.
	messagesASecond = 200
)

// start calls level to start a log line. It returns nil if this second's limit of lines is reached.
// A nil zerolog.Event is safe to use, and writes nothing.
func (r *lineLimit) start(now int64, limit int, level func() *zerolog.Event) *zerolog.Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now-r.since >= int64(time.Second) {
		r.since, r.lines = now, 0
	}
	if r.lines == limit {
		r.skipped++
		return nil
	}
	line := level().Int("not_logged_before", r.skipped)
	r.lines, r.skipped = r.lines+1, 0
	return line
}

// logRefusal starts the log line for a refused logon or connection, or returns nil at the limit.
func (e *Entry) logRefusal(from netip.Addr, reason string) *zerolog.Event {
	line := e.refusals.start(e.on.Monotonic(), refusalsASecond, e.on.Log.Warn)
	return line.Stringer("address", from).Str("reason", reason)
}

// UnknownName replaces a name in the server log if the name might be a password that was typed into
// the wrong field.
const UnknownName = "(unknown)"

// plainName matches a CompID that does not look like a password: a short word in capitals,
// optionally followed by a number.
var plainName = regexp.MustCompile(`^[A-Z]{0,7}[-_]?[0-9]{0,2}$`)

// loggedCompID returns the text to log for a CompID of a refused Logon. It returns the CompID
// itself if that matches plainName or belongs to a session, which helps to find typing errors.
// Otherwise it returns UnknownName.
func (l *logons) loggedCompID(id string) string {
	if plainName.MatchString(id) || l.everNamed(id) {
		return id
	}
	return UnknownName
}

// loggedUserName returns the text to log for the user name of a refused OUCH login. It works like
// loggedCompID, but also hides an unknown name that fills its field, which may be a truncated
// password.
func (l *logons) loggedUserName(name string) string {
	if len(name) < len(soupbin.Login{}.Username) && plainName.MatchString(name) || l.everNamed(name) {
		return name
	}
	return UnknownName
}

// everNamed reports whether text is the user name or a CompID of any session, including removed
// sessions. The comparison ignores case.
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

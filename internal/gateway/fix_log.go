package gateway

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/rs/zerolog"
)

// This file logs the mistakes of a FIX client. A demo finds the lines by their messages, and prints
// them (internal/demo/client_log.go).

var errUnknownCompID = errors.New("unknown SenderCompID or TargetCompID")

// NoteExpected implements fix.Directory. If the gateway has refused the Logon for a reason of its
// own, the acceptor's explanation does not apply.
func (c *fixClient) NoteExpected(expected string) {
	if c.why == nil {
		c.expected = expected
	}
}

func (c *fixClient) logRefusedLogon(reason string) {
	line := c.refusedLogon(strings.TrimPrefix(reason, "Logon refused: "))
	if line == nil {
		return
	}
	if errors.Is(c.why, errUnknownCompID) {
		c.expected = c.logons.expectedCompIDs(c.sender, c.target)
	}
	if c.expected != "" {
		line.Str("expected", c.expected)
	}
	c.named(line).Msg("FIX logon refused")
}

// expectedCompIDs names a session that resembles the CompIDs of a refused Logon. The client may
// have mistyped the target, used the wrong case, or swapped the two CompIDs.
func (l *logons) expectedCompIDs(sender, target string) string {
	for n := range l.byNumber {
		entry := l.byNumber[n].Load()
		if entry == nil || entry.fix == nil {
			continue
		}
		if s := &entry.fix.config; strings.EqualFold(s.Sender, sender) || strings.EqualFold(s.Sender, target) {
			return fmt.Sprintf("SenderCompID (49) %s and TargetCompID (56) %s", s.Sender, s.Target)
		}
	}
	return "the SenderCompID (49) of a configured session"
}

// NoteGarbled implements fix.Directory.
func (c *fixClient) NoteGarbled(reason string, expected func() string) {
	e := c.g.e
	if line := c.g.lines.garbled.start(e.on.Monotonic(), refusalsASecond, e.on.Log.Warn); line != nil {
		line.Stringer("address", c.from).Str("reason", reason).Str("expected", expected())
		c.named(line).Msg("garbled FIX message ignored")
	}
}

// NoteLogout implements fix.Directory.
func (c *fixClient) NoteLogout(text []byte) {
	e := c.g.e
	if line := c.g.lines.logouts.start(e.on.Monotonic(), refusalsASecond, e.on.Log.Info); line != nil {
		line.Stringer("address", c.from).Str("text", c.loggedText(string(text)))
		c.named(line).Msg("FIX Logout received")
	}
}

// named adds the client's CompIDs to a log line.
func (c *fixClient) named(line *zerolog.Event) *zerolog.Event {
	return line.Str("sender", c.logons.loggedCompID(c.sender)).Str("target", c.logons.loggedCompID(c.target))
}

const (
	// hidden replaces a secret in the log.
	hidden = "***"
	// textShown is the maximum number of a client's bytes in a log line.
	textShown = 2 << 10
)

// secretFields matches Password and NewPassword, also if the SOH before them is missing. It also
// matches the data fields for secrets. These may contain SOH, so all that follows them is hidden.
var secretFields = regexp.MustCompile(`((?:554|925) *=)[^\x01]*|(\b0*(?:91|96|1402|1404)=)(?s:.*)`)

// loggedText returns a client's text without secrets, and with | in place of SOH. It escapes all
// but printable ASCII, so that the text cannot control a terminal.
func (c *fixClient) loggedText(text string) string {
	text = secretFields.ReplaceAllString(text, "${1}${2}"+hidden)
	if c.password != "" {
		text = strings.ReplaceAll(text, c.password, hidden)
	}
	if len(text) > textShown {
		text = fmt.Sprintf("%s (and %d more bytes)", text[:textShown], len(text)-textShown)
	}
	quoted := strconv.QuoteToASCII(strings.ReplaceAll(text, "\x01", "|"))
	return quoted[1 : len(quoted)-1]
}

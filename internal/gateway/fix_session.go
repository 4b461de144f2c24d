package gateway

import (
	"crypto/subtle"
	"net/netip"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/internal/logon"
)

// fixSession is a session as its connections need it: the acceptor's settings, and where its client
// may come from.
type fixSession struct {
	config      fix.SessionConfig
	networks    []netip.Prefix
	certificate string
	// check tells whether Username and Password are right, and gives the proof of that for the next
	// leader; last is that of the session's last Logon. nil: everyone is let in.
	check func(username, password []byte, last book.ClientID, from netip.Addr) (proof book.ClientID, right bool)
}

// session makes the settings of a session. They have been checked. stored: they are the state's.
func (c *Config) session(number uint16, s logon.FIXSession, stored bool, checker *logonChecker) fixSession {
	g := &c.Gateway
	version, _ := s.FIXVersion()
	networks, _ := s.Prefixes()
	sc := fix.SessionConfig{
		Number: number, Sender: s.Sender, Target: s.Target, Version: version, MayReset: s.MayReset,
		ResetOnLogon: s.ResetOnLogon, DropCopy: s.DropCopy, IgnoreTags: s.IgnoreTags, EchoTags: s.EchoTags,
		TradeCapture: s.TradeCapture, Dictionary: s.ClientDictionary(),
		SendNextExpected: s.NextExpected, MinHeartbeat: heartbeatSeconds(s.HeartbeatMin, g.HeartbeatMin),
		MaxHeartbeat:      heartbeatSeconds(s.HeartbeatMax, g.HeartbeatMax),
		SendingTimeWindow: int64(either(s.TimeTolerance, g.SendingTimeTolerance)),
		MessagesPerSecond: g.MessagesPerSecond, MessageBurst: g.MessageBurst, MaxRefused: g.MaxRefused,
	}
	if s.MessagesPerSecond != 0 {
		sc.MessagesPerSecond = max(s.MessagesPerSecond, 0)
	}
	if s.TimePrecision == "us" || s.TimePrecision == "" && g.TimePrecision == "us" {
		sc.Precision = fix.Microseconds
	}
	session := fixSession{config: sc, networks: networks, certificate: s.Certificate}
	if s.Username != "" || s.PasswordHash != "" {
		session.check = authenticate(s, stored, checker)
	}
	return session
}

// authenticate makes the check of Username and Password. A wrong name costs as much as a wrong
// password.
func authenticate(s logon.FIXSession, stored bool, checker *logonChecker) func(username, password []byte,
	last book.ClientID, from netip.Addr) (book.ClientID, bool) {
	username := []byte(s.Username)
	hash, err := parsePasswordHash(s.PasswordHash, stored)
	return func(u, p []byte, last book.ClientID, from netip.Addr) (proof book.ClientID, right bool) {
		named := len(username) == 0 || subtle.ConstantTimeCompare(u, username) == 1
		if err != nil { // no password is asked for
			return proof, named
		}
		proof, right = checker.check(&hash, last, from, p)
		return proof, right && named
	}
}

// within tells whether the address is in one of the networks; no networks: every address is.
func within(at netip.Addr, networks []netip.Prefix) bool {
	if len(networks) == 0 {
		return true
	}
	for _, n := range networks {
		if n.Contains(at) {
			return true
		}
	}
	return false
}

// cancelRule is what cancel on disconnect does to a session's orders.
type cancelRule struct {
	grace                   time.Duration // how long they live without a connection
	sparesGTC, sparesLogout bool
}

func either(own, general logon.Duration) logon.Duration {
	if own != 0 {
		return own
	}
	return general
}

func heartbeatSeconds(own, general logon.Duration) uint16 {
	return uint16(either(own, general).D().Seconds())
}

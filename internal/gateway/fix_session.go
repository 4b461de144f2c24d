package gateway

import (
	"cmp"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"exchange/book"
	"exchange/fix"
)

// Check says what is wrong with a session by itself, from a file or from a command.
func (s *FIXSession) Check() error { return cmp.Or(s.CheckName(), s.CheckSettings()) }

// CheckName is the part of Check that is about the CompIDs.
func (s *FIXSession) CheckName() error {
	if s.Sender == "" || s.Target == "" || len(s.Name()) > book.ClientIDLen || strings.ContainsAny(s.Name(), " \x00\x01=") {
		return errors.New("sender and target are needed, 39 characters together, without blanks and =")
	}
	return nil
}

// CheckSettings is the rest of Check.
func (s *FIXSession) CheckSettings() error {
	version, err := s.version()
	if err != nil {
		return err
	}
	if err := version.CheckTags(s.IgnoreTags, s.EchoTags); err != nil {
		return fmt.Errorf("ignore_tags and echo_tags: %w", err)
	}
	if _, err := s.networks(); err != nil {
		return err
	}
	if s.PasswordHash != "" {
		if _, err := parsePasswordHash(s.PasswordHash); err != nil {
			return fmt.Errorf("password_hash: %w", err)
		}
	}
	switch {
	case !slices.Contains([]string{"", "ms", "us"}, s.TimePrecision):
		return fmt.Errorf("time_precision %q; choose one of: ms, us", s.TimePrecision)
	case s.ResetOnLogon && !s.MayReset:
		return errors.New("reset_on_logon needs may_reset")
	case s.DropCopy && s.CancelOnDisconnect:
		return errors.New("a drop-copy session has no orders: take cancel_on_disconnect away")
	case (s.CancelSparesGTC || s.CancelSparesLogout) && !s.CancelOnDisconnect:
		return errors.New("cancel_spares_gtc and cancel_spares_logout need cancel_on_disconnect")
	case s.HeartbeatMin < 0 || s.HeartbeatMax < 0 || s.HeartbeatMax != 0 && s.HeartbeatMax < s.HeartbeatMin ||
		s.HeartbeatMax.D() > 65535*time.Second:
		return fmt.Errorf("heartbeat_min %v and heartbeat_max %v: the first must not be above the second, nor that above 65535s", s.HeartbeatMin.D(), s.HeartbeatMax.D())
	case s.TimeTolerance < 0 || s.CancelGrace < 0:
		return errors.New("sending_time_tolerance and cancel_grace must not be negative")
	case s.MessagesPerSecond < -1 || s.MessagesPerSecond > 1_000_000_000:
		return fmt.Errorf("messages_per_second %d; it must lie in -1..1000000000", s.MessagesPerSecond)
	}
	return checkResetRule(s.ResetNumbers)
}

// Captured lists the participants that TradeCapture names.
func (s *FIXSession) Captured() []string {
	return slices.DeleteFunc(slices.Clone(s.TradeCapture), func(name string) bool { return name == fix.AllParticipants })
}

func checkResetRule(rule string) error {
	if !slices.Contains([]string{"", book.ResetDaily, book.ResetWeekly, book.ResetNever}, rule) {
		return fmt.Errorf("reset_numbers %q; choose daily, weekly or never", rule)
	}
	return nil
}

func (s *FIXSession) version() (*fix.Version, error) {
	if s.Version == "" {
		return fix.FIX44, nil
	}
	v, ok := fix.VersionNamed(s.Version)
	if !ok {
		return nil, fmt.Errorf("version %q; choose one of: %s", s.Version, strings.Join(fix.VersionNames, ", "))
	}
	return v, nil
}

// networks reads the session's networks.
func (s *FIXSession) networks() ([]netip.Prefix, error) {
	var all []netip.Prefix
	for _, text := range s.Networks {
		p, err := ParseNetwork(text)
		if err != nil {
			return nil, fmt.Errorf("networks: %w", err)
		}
		all = append(all, p)
	}
	return all, nil
}

// ParseNetwork reads a CIDR network, or an address as a network of its own.
func ParseNetwork(text string) (netip.Prefix, error) {
	if p, err := netip.ParsePrefix(text); err == nil {
		return p.Masked(), nil
	}
	at, err := netip.ParseAddr(text)
	if err != nil {
		return netip.Prefix{}, fmt.Errorf("%q is neither an address nor a network; write it like \"192.0.2.1\" or \"192.0.2.0/24\"", text)
	}
	return netip.PrefixFrom(at, at.BitLen()), nil
}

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
func (c *Config) session(number uint16, s FIXSession, stored bool, checker *logonChecker) fixSession {
	g := &c.Gateway
	version, _ := s.version()
	networks, _ := s.networks()
	sc := fix.SessionConfig{
		Number: number, Sender: s.Sender, Target: s.Target, Version: version, MayReset: s.MayReset,
		ResetOnLogon: s.ResetOnLogon, DropCopy: s.DropCopy, IgnoreTags: s.IgnoreTags, EchoTags: s.EchoTags,
		TradeCapture:     s.TradeCapture,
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
func authenticate(s FIXSession, stored bool, checker *logonChecker) func(username, password []byte,
	last book.ClientID, from netip.Addr) (book.ClientID, bool) {
	username := []byte(s.Username)
	hash, err := parsePasswordHash(s.PasswordHash)
	hash.stored = stored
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

func either(own, general Duration) Duration {
	if own != 0 {
		return own
	}
	return general
}

func heartbeatSeconds(own, general Duration) uint16 {
	return uint16(either(own, general).D().Seconds())
}

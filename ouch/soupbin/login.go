package soupbin

import "fmt"

// Login is the content of a client's Login Request.
type Login struct {
	// Username and Password are padded with spaces on the right. They are not case-sensitive, so
	// compare them with the method Is.
	Username [usernameLen]byte
	Password [passwordLen]byte
	// Session is the requested session. A blank id means the server's current session.
	Session Session
	// Number is the sequence number of the first message that the client wants. 1 means all
	// messages, and 0 means new messages only.
	Number uint64
	// TimeoutMillis is the heartbeat timeout in a login of version 4.1, and 0 in version 3.00.
	// Server passes it to the caller, who may put it into Server.Silence.
	TimeoutMillis uint64
}

// Is reports whether the login has the given user name and password. It ignores case and the
// login's padding.
func (l *Login) Is(username, password string) bool {
	return sameText(l.Username[:], username) && sameText(l.Password[:], password)
}

func sameText(field []byte, text string) bool {
	field = trim(field)
	if len(field) != len(text) {
		return false
	}
	same := true
	for i, c := range field {
		same = same && upper(c) == upper(text[i])
	}
	return same
}

func upper(c byte) byte {
	if c >= 'a' && c <= 'z' {
		return c - 'a' + 'A'
	}
	return c
}

// AppendTo appends the Login Request packet to dst. It uses the format of version 4.1 if
// TimeoutMillis is set, and that of version 3.00 otherwise.
func (l *Login) AppendTo(dst []byte) []byte {
	if l.TimeoutMillis == 0 {
		dst = appendHeader(dst, LoginRequest, loginPayload)
	} else {
		dst = appendHeader(dst, LoginRequest, loginPayload41)
	}
	dst = append(dst, l.Username[:]...)
	dst = append(dst, l.Password[:]...)
	dst = appendRight(dst, trim(l.Session[:]), sessionLen)
	dst = appendNumber(dst, l.Number)
	if l.TimeoutMillis != 0 {
		t := min(l.TimeoutMillis, 99999)
		for unit := uint64(10000); unit > 0; unit /= 10 {
			dst = append(dst, byte('0'+t/unit%10))
		}
	}
	return dst
}

// ParseLogin decodes the payload of a Login Request of version 3.00 or 4.1.
func ParseLogin(payload []byte) (l Login, err error) {
	if len(payload) != loginPayload && len(payload) != loginPayload41 {
		return l, fmt.Errorf("%w: login of %d bytes instead of %d or %d", ErrPacket, len(payload), loginPayload,
			loginPayload41)
	}
	rest := payload
	rest = rest[copy(l.Username[:], rest):]
	rest = rest[copy(l.Password[:], rest):]
	l.Session = sessionOf(rest[:sessionLen])
	rest = rest[sessionLen:]
	l.Number, err = parseNumber(rest[:numberLen])
	if err != nil {
		return l, fmt.Errorf("requested sequence number: %w", err)
	}
	rest = rest[numberLen:]
	if len(rest) > 0 {
		l.TimeoutMillis, err = parseNumber(rest)
		if err != nil {
			return l, fmt.Errorf("heartbeat timeout: %w", err)
		}
	}
	return l, nil
}

// Decide checks the login's session id and sequence number. Its parameters are the server's current
// session, the lowest sequence number that the server can still send, and the sequence number of
// the next new message.
//
// Decide returns the sequence number at which to start sending. If it returns false, the caller
// rejects the login with SessionNotAvailable. That happens for another session, and for a message
// that is no longer kept. It also happens if the client is ahead of this server.
func (l *Login) Decide(active Session, first, next uint64) (number uint64, ok bool) {
	if !l.Session.Blank() && l.Session != active {
		return 0, false
	}
	if l.Number == 0 {
		return next, true
	}
	return l.Number, l.Number >= first && l.Number <= next
}

func appendAccepted(dst []byte, session Session, next uint64) []byte {
	dst = appendHeader(dst, LoginAccepted, acceptedPayload)
	dst = appendRight(dst, trim(session[:]), sessionLen)
	return appendNumber(dst, next)
}

func parseAccepted(payload []byte) (session Session, next uint64, err error) {
	if len(payload) != acceptedPayload {
		return session, 0, fmt.Errorf("%w: login accepted of %d bytes instead of %d", ErrPacket, len(payload),
			acceptedPayload)
	}
	if next, err = parseNumber(payload[sessionLen:]); err == nil && next == 0 {
		err = fmt.Errorf("%w: next number 0 in login accepted; the first message is number 1", ErrPacket)
	}
	return sessionOf(payload[:sessionLen]), next, err
}

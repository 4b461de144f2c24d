package soupbin

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// PacketType is the third byte of a packet.
type PacketType byte

const (
	Debug           PacketType = '+' // free text that either end may send; it has no effect
	LoginRequest    PacketType = 'L'
	LoginAccepted   PacketType = 'A'
	LoginRejected   PacketType = 'J'
	Sequenced       PacketType = 'S'
	Unsequenced     PacketType = 'U'
	ServerHeartbeat PacketType = 'H'
	ClientHeartbeat PacketType = 'R'
	EndOfSession    PacketType = 'Z'
	LogoutRequest   PacketType = 'O'
)

// Reason says why a login was rejected.
type Reason byte

const (
	NotAuthorized       Reason = 'A'
	SessionNotAvailable Reason = 'S'
)

func (r Reason) String() string {
	switch r {
	case NotAuthorized:
		return "not authorized: unknown user or wrong password"
	case SessionNotAvailable:
		return "session not available: unknown session, or a number that cannot be served"
	}
	return fmt.Sprintf("reason %q", byte(r))
}

const (
	// HeaderLen is the size of a packet's header: 2 bytes of length and 1 byte of type.
	HeaderLen = 3
	// MaxPayload is the longest payload that the 2-byte length allows.
	MaxPayload = 1<<16 - 2

	usernameLen     = 6
	passwordLen     = 10
	sessionLen      = 10
	numberLen       = 20
	timeoutLen      = 5
	loginPayload    = usernameLen + passwordLen + sessionLen + numberLen
	loginPayload41  = loginPayload + timeoutLen
	acceptedPayload = sessionLen + numberLen
	rejectedPayload = 1
	maxDigits       = 20
)

var (
	// ErrPacket is wrapped by every error about input that violates SoupBinTCP. The caller must
	// close the connection after such an error.
	ErrPacket = errors.New("not a SoupBinTCP packet")
	// ErrTooLong means that a packet's payload exceeds the receiver's limit. It wraps ErrPacket.
	ErrTooLong = fmt.Errorf("%w: longer than this end accepts", ErrPacket)
)

// Packet is one decoded packet. Payload points into the buffer that was passed to Next.
type Packet struct {
	Type    PacketType
	Payload []byte
}

// Next decodes the first packet of in. n is the packet's length in bytes, or 0 if the packet is
// incomplete. If the payload is longer than max bytes, Next returns ErrTooLong as soon as it has
// read the length field.
func Next(in []byte, max int) (p Packet, n int, err error) {
	if len(in) < 2 {
		return Packet{}, 0, nil
	}
	length := int(binary.BigEndian.Uint16(in))
	if length == 0 {
		return Packet{}, 0, fmt.Errorf("%w: length 0, but a packet has at least its type", ErrPacket)
	}
	if length-1 > max {
		return Packet{}, 0, fmt.Errorf("%w: %d bytes of payload, at most %d", ErrTooLong, length-1, max)
	}
	if len(in) < 2+length {
		return Packet{}, 0, nil
	}
	return Packet{Type: PacketType(in[2]), Payload: in[HeaderLen : 2+length : 2+length]}, 2 + length, nil
}

// AppendPacket appends a packet to dst. It panics if the payload is longer than MaxPayload.
func AppendPacket(dst []byte, t PacketType, payload []byte) []byte {
	dst = appendHeader(dst, t, len(payload))
	return append(dst, payload...)
}

func appendHeader(dst []byte, t PacketType, payload int) []byte {
	if uint(payload) > MaxPayload {
		panic(fmt.Sprintf("soupbin: payload of %d bytes, at most %d fit a packet", payload, MaxPayload))
	}
	return append(dst, byte((payload+1)>>8), byte(payload+1), byte(t))
}

// Session is a session id. It is always left-aligned and padded with spaces, so that ids can be
// compared with ==. In a login, a blank id means the server's current session.
type Session [sessionLen]byte

// MakeSession returns the session id for name, which must have 1 to 10 letters and digits.
func MakeSession(name string) (Session, error) {
	var s Session
	if len(name) == 0 || len(name) > sessionLen {
		return s, fmt.Errorf("session %q: 1 to %d letters and digits are needed", name, sessionLen)
	}
	for i := range len(name) {
		if c := name[i]; !(c >= '0' && c <= '9' || c >= 'A' && c <= 'Z' || c >= 'a' && c <= 'z') {
			return s, fmt.Errorf("session %q: only letters and digits may be in it", name)
		}
	}
	return sessionOf([]byte(name)), nil
}

// sessionOf decodes a session id, which may be padded on either side with spaces or zero bytes.
func sessionOf(b []byte) (s Session) {
	b = trim(b)
	n := copy(s[:], b)
	for ; n < len(s); n++ {
		s[n] = ' '
	}
	return s
}

// Blank reports whether the session id is empty.
func (s Session) Blank() bool { return len(trim(s[:])) == 0 }

func (s Session) String() string { return string(trim(s[:])) }

func pad(c byte) bool { return c == ' ' || c == 0 }

func trim(b []byte) []byte {
	for len(b) > 0 && pad(b[0]) {
		b = b[1:]
	}
	for len(b) > 0 && pad(b[len(b)-1]) {
		b = b[:len(b)-1]
	}
	return b
}

// appendLeft appends text to dst, left-aligned in a field of n bytes. Longer text is truncated.
func appendLeft[T string | []byte](dst []byte, text T, n int) []byte {
	dst = append(dst, text[:min(len(text), n)]...)
	for range n - len(text) {
		dst = append(dst, ' ')
	}
	return dst
}

// appendRight appends text to dst, right-aligned in a field of n bytes.
func appendRight(dst []byte, text []byte, n int) []byte {
	for range n - len(text) {
		dst = append(dst, ' ')
	}
	return append(dst, text...)
}

func appendNumber(dst []byte, number uint64) []byte {
	var digits [maxDigits]byte
	at := len(digits)
	for {
		at--
		digits[at] = byte('0' + number%10)
		number /= 10
		if number == 0 {
			break
		}
	}
	return appendRight(dst, digits[at:], numberLen)
}

// parseNumber decodes a decimal number, which may be padded on either side with spaces or zero
// bytes. A field with only padding has the value 0.
func parseNumber(b []byte) (uint64, error) {
	var number uint64
	for _, c := range trim(b) {
		digit := uint64(c - '0')
		if c < '0' || c > '9' || number > (1<<64-1-digit)/10 {
			return 0, fmt.Errorf("%w: %q is not a number", ErrPacket, b)
		}
		number = number*10 + digit
	}
	return number, nil
}

// AppendRefusal appends the answer for a connection that the server refuses before it has read the
// login. The answer is a debug packet with the given text, followed by Login Rejected.
func AppendRefusal(dst []byte, reason Reason, why string) []byte {
	return AppendPacket(AppendPacket(dst, Debug, []byte(why)), LoginRejected, []byte{byte(reason)})
}

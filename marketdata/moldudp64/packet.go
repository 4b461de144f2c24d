package moldudp64

import (
	"encoding/binary"
	"errors"
	"fmt"

	"exchange/ouch/soupbin"
)

const (
	// HeaderLen is the length of a packet's header in bytes. A request has the same length.
	HeaderLen = 20
	// BlockLen is the size in bytes of the length field before each message.
	BlockLen = 2
	// MaxCount is the highest number of messages in one packet or one request.
	MaxCount = 1<<16 - 2
	// DefaultMaxPacket leaves room for tunnel headers in an Ethernet frame. LargestPacket fills the
	// whole frame.
	DefaultMaxPacket = 1400
	LargestPacket    = 1472

	heartbeatCount    = 0
	endOfSessionCount = 1<<16 - 1
)

// ErrPacket is wrapped by every error about a malformed packet or request.
var ErrPacket = errors.New("not a MoldUDP64 packet")

// Session is the id of a feed session. On the wire it is padded with spaces on the right.
type Session = soupbin.Session

// AppendHeader appends the header of a packet with count messages. number is the feed number of the
// first message.
func AppendHeader(dst []byte, session Session, number uint64, count uint16) []byte {
	dst = append(dst, session[:]...)
	dst = binary.BigEndian.AppendUint64(dst, number)
	return binary.BigEndian.AppendUint16(dst, count)
}

// AppendMessage appends a message block: the message's length, and then its bytes.
func AppendMessage(dst, message []byte) []byte {
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(message)))
	return append(dst, message...)
}

// AppendHeartbeat appends a heartbeat packet. next is the feed number of the next message.
func AppendHeartbeat(dst []byte, session Session, next uint64) []byte {
	return AppendHeader(dst, session, next, heartbeatCount)
}

// AppendEndOfSession appends an End of Session packet. next is the feed number after the session's
// last message.
func AppendEndOfSession(dst []byte, session Session, next uint64) []byte {
	return AppendHeader(dst, session, next, endOfSessionCount)
}

// Packet is a parsed datagram. Its messages point into the datagram's buffer.
type Packet struct {
	Session Session
	// Number is the feed number of the first message. If the packet has no message, it is the feed
	// number of the next message to come.
	Number uint64
	// Count is the number of messages. It is 0 for a heartbeat and for End of Session.
	Count uint16
	// End is true for an End of Session packet.
	End    bool
	blocks []byte
}

// Parse parses a whole datagram. It checks that the message blocks fill the datagram exactly.
func Parse(b []byte) (p Packet, err error) {
	if len(b) < HeaderLen {
		return p, fmt.Errorf("%w: %d bytes, a header has %d", ErrPacket, len(b), HeaderLen)
	}
	p = Packet{Session: Session(b[:10]), Number: binary.BigEndian.Uint64(b[10:]),
		Count: binary.BigEndian.Uint16(b[18:]), blocks: b[HeaderLen:]}
	if p.Count == endOfSessionCount {
		p.Count, p.End = 0, true
	}
	if p.Number == 0 || p.Number+uint64(p.Count) < p.Number {
		return p, fmt.Errorf("%w: %d messages from number %d on", ErrPacket, p.Count, p.Number)
	}
	rest := p.blocks
	for i := range p.Count {
		if len(rest) < BlockLen || len(rest)-BlockLen < int(binary.BigEndian.Uint16(rest)) {
			return p, fmt.Errorf("%w: cut in block %d of %d", ErrPacket, i+1, p.Count)
		}
		rest = rest[BlockLen+int(binary.BigEndian.Uint16(rest)):]
	}
	if len(rest) != 0 {
		return p, fmt.Errorf("%w: %d bytes follow the last block", ErrPacket, len(rest))
	}
	return p, nil
}

// Next removes and returns the packet's first message, and updates Number and Count. It returns
// false if no message is left.
func (p *Packet) Next() ([]byte, bool) {
	if p.Count == 0 {
		return nil, false
	}
	n := BlockLen + int(binary.BigEndian.Uint16(p.blocks))
	message := p.blocks[BlockLen:n:n]
	p.blocks = p.blocks[n:]
	p.Number++
	p.Count--
	return message, true
}

// Request asks a request server for Count messages, starting at the feed number Number. The answer
// is one packet with as many of those messages as fit.
type Request struct {
	Session Session
	Number  uint64
	Count   uint16
}

// AppendTo appends the encoded request to dst.
func (r *Request) AppendTo(dst []byte) []byte { return AppendHeader(dst, r.Session, r.Number, r.Count) }

// ParseRequest parses a request. A feed number or count of 0 is an error.
func ParseRequest(b []byte) (r Request, err error) {
	if len(b) != HeaderLen {
		return r, fmt.Errorf("%w: a request of %d bytes instead of %d", ErrPacket, len(b), HeaderLen)
	}
	r = Request{Session: Session(b[:10]), Number: binary.BigEndian.Uint64(b[10:]),
		Count: binary.BigEndian.Uint16(b[18:])}
	if r.Number == 0 || r.Count == 0 {
		return r, fmt.Errorf("%w: a request of %d messages from number %d on", ErrPacket, r.Count, r.Number)
	}
	return r, nil
}

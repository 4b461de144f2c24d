package moldudp64

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// A Receiver delivers messages in these steps:
//
//  1. Receive drops the messages of a packet that were already delivered.
//  2. If the packet continues the stream, Next reads its messages without copying them. If the
//     packet comes after a gap, Receive copies its messages into the window, a ring buffer that is
//     indexed by feed number.
//  3. When the gap is filled, Next continues with the messages in the window.
//  4. If no packet fills the gap in time, Request asks for the missing messages (rerequest.go).

// ReceiverConfig holds the settings of a Receiver. A zero field selects its default.
type ReceiverConfig struct {
	// Session is the feed session to receive. If it is blank, the first packet sets the session.
	Session Session
	// From is the feed number of the first message to deliver. If it is 0, delivery starts with the
	// first packet.
	From uint64
	// Window is how many messages after a gap the receiver can buffer (default 1,048,576). The
	// memory is allocated as needed. Messages beyond the window are dropped, and requested later.
	Window int
	// RequestAfter is how long the receiver waits for a redundant copy of the feed (another line)
	// to fill a gap (default 2 ms). RequestAgain is how long it waits for an answer before it
	// repeats a request (default 100 ms).
	RequestAfter, RequestAgain time.Duration
}

const (
	defaultWindow = 1 << 20
	// firstWindow is the initial size, in messages, of the buffer for messages after a gap
	// (Receiver.window). A smaller ReceiverConfig.Window overrides it.
	firstWindow = 1 << 12
	// largestIdle is the largest size that Receiver.window keeps when it becomes empty. A larger
	// buffer shrinks back to firstWindow.
	largestIdle         = 1 << 16
	defaultRequestAfter = 2 * time.Millisecond
	defaultRequestAgain = 100 * time.Millisecond
)

// ErrSession means that a packet belongs to a different session than the receiver.
var ErrSession = errors.New("packet of another session")

// ReceiverStatus holds the counters of a Receiver.
type ReceiverStatus struct {
	Packets    uint64 // accepted packets, from all lines and request servers
	Delivered  uint64
	Duplicates uint64 // messages that were already delivered or buffered
	Early      uint64 // messages that arrived after a gap and were buffered
	TooEarly   uint64 // messages that were dropped because they were beyond ReceiverConfig.Window
	Gaps       uint64 // how often delivery stopped at a missing message
	Requests   uint64 // requests returned by Request, including repeats
	Repeated   uint64 // requests that were repeated because no answer came
}

// Receiver merges any number of lines (redundant copies of the feed) into one stream, in which each
// message comes once and in order. The caller passes datagrams to Receive, takes messages from
// Next, and sends the requests that Request returns. A Receiver has no socket and no clock, and is
// not safe for concurrent use.
type Receiver struct {
	config  ReceiverConfig
	session Session
	next    uint64 // feed number of the next message to deliver, or 0 if not yet known
	seen    uint64 // all messages below this feed number are known to exist
	end     uint64 // feed number in the End of Session packet, or 0 before that packet

	packet Packet // the rest of the last packet, which Next delivers before the window
	window []early
	kept   int // number of messages in window

	gapSince int64
	inGap    bool
	asking   requestState

	status ReceiverStatus
}

// early is a slot of Receiver.window, for a message that arrived after a gap. The field
// number is the feed number, or 0 if the slot is free. The slot's buffer is reused.
type early struct {
	number  uint64
	message []byte
}

// NewReceiver returns a receiver with the given settings.
func NewReceiver(config ReceiverConfig) *Receiver {
	config.Window = cmp.Or(max(config.Window, 0), defaultWindow)
	config.RequestAfter = cmp.Or(max(config.RequestAfter, 0), defaultRequestAfter)
	config.RequestAgain = cmp.Or(max(config.RequestAgain, 0), defaultRequestAgain)
	return &Receiver{config: config, session: config.Session, next: config.From, seen: config.From,
		window: make([]early, min(config.Window, firstWindow))}
}

// Session returns the id of the feed session, which is blank until it is known.
func (r *Receiver) Session() Session { return r.session }

// NextNumber returns the feed number of the next message to deliver, or 0 if it is not yet known.
func (r *Receiver) NextNumber() uint64 { return r.next }

// Ended reports whether the session has ended and all its messages have been delivered.
func (r *Receiver) Ended() bool { return r.end != 0 && r.next >= r.end }

// Status returns the receiver's counters.
func (r *Receiver) Status() ReceiverStatus { return r.status }

// Receive takes a datagram from any line or from a request server. The caller must then call Next
// until it returns false, before it reuses the datagram's buffer or calls Receive again. If Receive
// returns an error (ErrPacket or ErrSession), the receiver is unchanged.
func (r *Receiver) Receive(datagram []byte, now int64) error {
	if r.packet.Count > 0 {
		panic("moldudp64: Receive before Next gave everything")
	}
	p, err := Parse(datagram)
	if err != nil {
		return err
	}
	if r.session.Blank() {
		r.session = p.Session
	}
	if p.Session != r.session {
		return fmt.Errorf("%w: %s instead of %s", ErrSession, p.Session, r.session)
	}
	r.status.Packets++
	if r.next == 0 {
		r.next, r.seen = p.Number, p.Number
	}
	r.seen = max(r.seen, p.Number+uint64(p.Count))
	if p.End {
		r.end = max(r.end, p.Number)
	}
	if p.Count > 0 {
		r.asking.answered(&p, r.far())
	}
	for p.Count > 0 && p.Number < r.next {
		p.Next()
		r.status.Duplicates++
	}
	if p.Number == r.next {
		r.packet = p
	} else {
		r.keep(p)
	}
	r.watchGap(now)
	return nil
}

// keep copies the messages of a packet that arrived after a gap into the window.
func (r *Receiver) keep(p Packet) {
	for p.Count > 0 {
		number := p.Number
		message, _ := p.Next()
		if number-r.next >= uint64(len(r.window)) && len(r.window) < r.config.Window {
			r.widen(number - r.next + 1)
		}
		slot := &r.window[number%uint64(len(r.window))]
		switch {
		case number-r.next >= uint64(len(r.window)):
			r.status.TooEarly++
		case slot.number == number:
			r.status.Duplicates++
		default:
			slot.number, slot.message = number, append(slot.message[:0], message...)
			r.kept++
			r.status.Early++
		}
	}
}

// widen grows the window to hold at least the given number of messages, but not beyond
// ReceiverConfig.Window.
func (r *Receiver) widen(messages uint64) {
	old := r.window
	r.window = make([]early, min(uint64(r.config.Window), max(messages, 2*uint64(len(old)))))
	for _, e := range old {
		if e.number != 0 {
			r.window[e.number%uint64(len(r.window))] = e
		}
	}
}

// Next returns the next message and its feed number, or false if that message has not arrived. The
// message is valid until the caller reuses the datagram's buffer or calls Receive again.
func (r *Receiver) Next() (number uint64, message []byte, ok bool) {
	if r.packet.Count > 0 {
		number = r.next
		message, _ = r.packet.Next()
		if r.kept > 0 {
			r.freeSlot(number)
		}
	} else if r.kept > 0 && r.held(r.next) {
		number = r.next
		message = r.window[number%uint64(len(r.window))].message
		r.freeSlot(number)
	} else {
		return 0, nil, false
	}
	r.next++
	r.status.Delivered++
	return number, message, true
}

// freeSlot frees the window's slot for a delivered message, if the message is in the window.
func (r *Receiver) freeSlot(number uint64) {
	if slot := &r.window[number%uint64(len(r.window))]; slot.number == number {
		slot.number = 0
		r.kept--
		if r.kept == 0 && len(r.window) > largestIdle {
			r.window = make([]early, firstWindow) // free the memory that catching up needed
		}
	}
}

// held reports whether the message with this feed number is in the window.
func (r *Receiver) held(number uint64) bool {
	return r.window[number%uint64(len(r.window))].number == number
}

// watchGap records the time at which a gap begins. There is a gap if the next message is known to
// exist, but has not arrived.
func (r *Receiver) watchGap(now int64) {
	missing := r.packet.Count == 0 && r.next < r.seen && !r.held(r.next)
	if missing && !r.inGap {
		r.gapSince = now
		r.status.Gaps++
	}
	r.inGap = missing
}

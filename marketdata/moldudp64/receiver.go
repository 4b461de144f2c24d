package moldudp64

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// ReceiverConfig holds the settings of a Receiver; zero means the default.
type ReceiverConfig struct {
	// Session wanted; blank: that of the first packet.
	Session Session
	// From is the number of the first message wanted; 0: whatever the first packet has.
	From uint64
	// Window is how many messages behind a gap are kept for later (default 1,048,576); memory is
	// taken as they come. What is further on is dropped and asked for in its turn.
	Window int
	// RequestAfter is how long a gap may wait for another line to fill it (default 2 ms),
	// RequestAgain how long an answer may take before it is asked for again (default 100 ms).
	RequestAfter, RequestAgain time.Duration
}

const (
	defaultWindow = 1 << 20
	// firstWindow is how much of the window a receiver begins with, and goes back to.
	firstWindow = 1 << 12
	// largestIdle is how wide the window may stay when nothing is kept in it.
	largestIdle         = 1 << 16
	defaultRequestAfter = 2 * time.Millisecond
	defaultRequestAgain = 100 * time.Millisecond
)

// ErrSession is a packet of another session than the receiver's.
var ErrSession = errors.New("packet of another session")

// ReceiverStatus counts what a receiver saw, in messages if nothing else is said.
type ReceiverStatus struct {
	Packets    uint64 // taken, of all lines
	Delivered  uint64
	Duplicates uint64 // already delivered or kept
	Early      uint64 // came before their turn and were kept
	TooEarly   uint64 // beyond the window, dropped
	Gaps       uint64 // times that a hole opened before the next message
	Requests   uint64 // sent
	Repeated   uint64 // requests that were sent again because no answer came
}

// Receiver makes one stream of any number of lines: every message in order and once. Datagrams go
// in with Receive, messages come out with Next, requests for what is lost with Request. It has no
// socket and no clock, and is not safe for concurrent use.
type Receiver struct {
	config  ReceiverConfig
	session Session
	next    uint64 // number of the next message to deliver; 0: not known yet
	seen    uint64 // the lowest number that no line has spoken of yet
	end     uint64 // number that will never come, once the end was seen; 0 before

	packet Packet // what Next takes from first
	window []early
	kept   int // elements of window that are full

	gapSince int64
	inGap    bool
	asking   asking

	status ReceiverStatus
}

// early is a message that came before its turn. Its buffer is used again.
type early struct {
	number  uint64
	message []byte
}

// NewReceiver makes a receiver.
func NewReceiver(config ReceiverConfig) *Receiver {
	config.Window = cmp.Or(max(config.Window, 0), defaultWindow)
	config.RequestAfter = cmp.Or(max(config.RequestAfter, 0), defaultRequestAfter)
	config.RequestAgain = cmp.Or(max(config.RequestAgain, 0), defaultRequestAgain)
	return &Receiver{config: config, session: config.Session, next: config.From, seen: config.From,
		window: make([]early, min(config.Window, firstWindow))}
}

// Session of the stream, blank until it is known.
func (r *Receiver) Session() Session { return r.session }

// NextNumber is the number of the next message to deliver; 0: not known yet.
func (r *Receiver) NextNumber() uint64 { return r.next }

// Ended tells that every message of the session has been delivered.
func (r *Receiver) Ended() bool { return r.end != 0 && r.next >= r.end }

// Status counts what was seen.
func (r *Receiver) Status() ReceiverStatus { return r.status }

// Receive takes a datagram of any line, or an answer. The messages are to be taken with Next before
// the next Receive; they may lie in the datagram. An error (ErrPacket, ErrSession) has changed
// nothing.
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

// keep stores messages whose turn has not come.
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

// widen makes the window hold so many messages, as far as it may.
func (r *Receiver) widen(messages uint64) {
	old := r.window
	r.window = make([]early, min(uint64(r.config.Window), max(messages, 2*uint64(len(old)))))
	for _, e := range old {
		if e.number != 0 {
			r.window[e.number%uint64(len(r.window))] = e
		}
	}
}

// Next gives the next message of the stream, if it is there: valid until the following call of
// Receive.
func (r *Receiver) Next() (number uint64, message []byte, ok bool) {
	if r.packet.Count > 0 {
		number = r.next
		message, _ = r.packet.Next()
		if r.kept > 0 {
			r.give(number)
		}
	} else if r.kept > 0 && r.held(r.next) {
		number = r.next
		message = r.window[number%uint64(len(r.window))].message
		r.give(number)
	} else {
		return 0, nil, false
	}
	r.next++
	r.status.Delivered++
	return number, message, true
}

// give frees the slot of a number that is delivered.
func (r *Receiver) give(number uint64) {
	if slot := &r.window[number%uint64(len(r.window))]; slot.number == number {
		slot.number = 0
		r.kept--
		if r.kept == 0 && len(r.window) > largestIdle {
			r.window = make([]early, firstWindow) // what was needed to catch up is given back
		}
	}
}

// held tells whether the number waits in the window.
func (r *Receiver) held(number uint64) bool {
	return r.window[number%uint64(len(r.window))].number == number
}

// watchGap notes since when the next message is missing though later ones are known to exist.
func (r *Receiver) watchGap(now int64) {
	missing := r.packet.Count == 0 && r.next < r.seen && !r.held(r.next)
	if missing && !r.inGap {
		r.gapSince = now
		r.status.Gaps++
	}
	r.inGap = missing
}

package fix

import (
	"strings"

	"exchange/book"
)

// InitiatorConfig is a client's settings. Zero values mean the defaults given.
type InitiatorConfig struct {
	// Sender is our CompID (49), Target the venue's (56).
	Sender, Target string
	// Username and Password (553, 554) are sent unless they are empty.
	Username, Password string
	// Version spoken; nil: FIX44.
	Version *Version
	// HeartBtInt in seconds. 0: 30. NoHeartbeats asks for 108=0.
	HeartBtInt   uint16
	NoHeartbeats bool
	// ResetOnLogon resets the numbers (141=Y) with every Logon.
	ResetOnLogon bool
	// SendNextExpected puts 789 into the Logon and relies on the venue to send what is missing from
	// there.
	SendNextExpected bool
	// AdoptNumbers is for a client that has lost its numbers: when a Logon is refused with
	// "MsgSeqNum too low, expecting N", it takes N, and the refusal's own number, so that the next
	// Connect goes on from there. When the venue says that it has reset them, it begins at 1.
	AdoptNumbers bool
	// Silence is how long the venue may send nothing before the connection counts as lost, in ns: a
	// host that vanishes says nothing. After half of it the venue is asked for a sign of life.
	// Default 1.6 s; negative: 2.4 x HeartBtInt, after a question at 1.2 x. Without heartbeats
	// there is no bound.
	Silence int64
	// Precision of our times.
	Precision TimePrecision
	// LogonTimeout and LogoutTimeout in ns. Defaults 10 s and 5 s.
	LogonTimeout, LogoutTimeout int64
	// SentMessages and SentBytes bound what is kept for sending again. Defaults 16,384 and 4 MiB.
	SentMessages, SentBytes int
}

const (
	defaultHeartBtInt   = 30
	defaultSilence      = 1600 * nanosPerSecond / 1000
	defaultSentMessages = 16 << 10
	defaultSentBytes    = 4 << 20
)

type initiatorState uint8

const (
	initiatorDown initiatorState = iota
	initiatorLogonSent
	initiatorActive
	initiatorLogoutSent
)

// Initiator is the client's side of a session, over any number of connections one after another:
// Connect when a connection is up, Hangup when it is gone. Numbers go on from one to the next. All
// its methods are called by one goroutine at a time; after each call the caller takes Bytes,
// Received and Closed.
//
// An application message may be sent at any time. Without a session it gets its number and waits:
// it is sent with the next Logon, or when the venue asks for it.
type Initiator struct {
	cfg InitiatorConfig

	state   initiatorState
	reason  string
	nextIn  uint64
	nextOut uint64
	// logonSeq is the number of the present connection's Logon, answerSeq of the venue's.
	logonSeq, answerSeq uint64
	// resetting: the venue was asked to reset the numbers, and has not answered. nextOut is of the
	// new numbers then, nextIn still of the old ones.
	resetting bool
	sent      sentStore
	gap       gap
	timers    timers

	framer   framer
	msg      Message
	out      []byte
	scratch  []byte
	ctx      EncodeContext
	received []Received
	garbled  uint64
	decimals map[string]book.Decimals // by symbol
}

// NewInitiator makes a client whose numbers both start at 1.
func NewInitiator(cfg InitiatorConfig) *Initiator {
	if cfg.Version == nil {
		cfg.Version = FIX44
	}
	if cfg.HeartBtInt == 0 && !cfg.NoHeartbeats {
		cfg.HeartBtInt = defaultHeartBtInt
	}
	if cfg.Silence == 0 {
		cfg.Silence = defaultSilence
	}
	if cfg.LogonTimeout == 0 {
		cfg.LogonTimeout = defaultLogonTimeout
	}
	if cfg.LogoutTimeout == 0 {
		cfg.LogoutTimeout = defaultLogoutTimeout
	}
	if cfg.SentMessages == 0 {
		cfg.SentMessages = defaultSentMessages
	}
	if cfg.SentBytes == 0 {
		cfg.SentBytes = defaultSentBytes
	}
	return &Initiator{
		cfg: cfg, nextIn: 1, nextOut: 1, sent: newSentStore(cfg.SentMessages, cfg.SentBytes),
		framer: newFramer(MaxFrame, framerBuffer),
		reason: "not connected", ctx: EncodeContext{Version: cfg.Version, Sender: cfg.Sender, Target: cfg.Target,
			Precision: cfg.Precision},
	}
}

// Numbers are the next number expected from the venue and the next one given out.
func (i *Initiator) Numbers() (nextIn, nextOut uint64) { return i.nextIn, i.nextOut }

// SetNumbers sets both numbers, between connections; what was kept for sending again is forgotten.
func (i *Initiator) SetNumbers(nextIn, nextOut uint64) {
	i.nextIn, i.nextOut = max(nextIn, 1), max(nextOut, 1)
	i.resetting = false
	i.sent.clear()
}

// Active tells that the session is logged on.
func (i *Initiator) Active() bool { return i.state == initiatorActive }

// Closed tells that there is no session and the connection, if there is one, is to be closed after
// Bytes have been sent, and why.
func (i *Initiator) Closed() (bool, string) { return i.state == initiatorDown, i.reason }

// GapOpen tells that messages of the venue are missing and have been asked for.
func (i *Initiator) GapOpen() bool { return i.gap.open }

// Garbled counts frames dropped.
func (i *Initiator) Garbled() uint64 { return i.garbled }

// Bytes are what is to be sent, valid until the next call; Sent tells how many of them were.
func (i *Initiator) Bytes() []byte { return i.out }

// Sent forgets the first n of Bytes.
func (i *Initiator) Sent(n int) { i.out = i.out[:copy(i.out, i.out[n:])] }

// Received gives what came in, in the order it was taken, and forgets it; valid until the next
// call.
func (i *Initiator) Received() []Received {
	r := i.received
	i.received = i.received[:0]
	return r
}

// Connect starts the session on a connection that is up: it sends the Logon.
func (i *Initiator) Connect(now int64) {
	i.framer.drop()
	i.gap.clear()
	i.out = i.out[:0]
	i.timers = timers{started: now, lastIn: now, lastOut: now, heartbeat: int64(i.cfg.HeartBtInt) * nanosPerSecond}
	if i.cfg.ResetOnLogon {
		i.SetNumbers(1, 1)
	} else if i.resetting {
		i.giveUpSent(1)
	}
	i.state, i.reason = initiatorLogonSent, ""
	i.logon(now, i.cfg.ResetOnLogon || i.resetting)
}

// ResetNumbers asks the venue to set both sequence numbers to 1 inside the session (141=Y); without
// a session it does nothing. It is for a client without unanswered requests: those sent before
// cannot be sent again, nor those sent before the answer if the connection is lost. What the venue
// sent before its answer still comes under the old numbers.
//
// If the connection is lost before the answer, nobody knows whether the numbers were reset. The
// next Connect asks for it again. Reports may be missing then, and the client has to ask for its
// orders. A venue that does not let this client reset its numbers ends the session; the next one
// goes on with the old numbers.
func (i *Initiator) ResetNumbers(now int64) {
	if i.state != initiatorActive || i.resetting {
		return
	}
	i.resetting = true
	i.giveUpSent(1)
	i.timers.started = now
	i.logon(now, true)
}

// resetRefused takes the text of a Logout. If it says that the venue has kept the numbers, the
// client does so too: it would ask in vain for ever.
func (i *Initiator) resetRefused(text string) {
	if expected, ok := expectedIn(text); ok && i.resetting {
		i.resetting = false
		i.giveUpSent(expected)
	}
}

// giveUpSent forgets what was sent, and goes on under another number.
func (i *Initiator) giveUpSent(nextOut uint64) {
	i.nextOut = nextOut
	i.sent.clear()
}

// logon sends a Logon under the next number.
func (i *Initiator) logon(now int64, reset bool) {
	i.logonSeq = i.nextOut
	nextIn := i.nextIn
	if reset {
		nextIn = 1
	}
	i.admin(now, "A", func(e *encoder) {
		e.char(tagEncryptMethod, '0')
		e.uint(tagHeartBtInt, uint64(i.cfg.HeartBtInt))
		if reset {
			e.char(tagResetSeqNumFlag, 'Y')
		}
		if i.cfg.Username != "" {
			e.text(tagUsername, i.cfg.Username)
		}
		if i.cfg.Password != "" {
			e.text(tagPassword, i.cfg.Password)
		}
		if i.cfg.SendNextExpected {
			e.uint(tagNextExpectedMsgSeqNum, nextIn)
		}
		if i.cfg.Version.ApplVerID != "" {
			e.text(tagDefaultApplVerID, i.cfg.Version.ApplVerID)
		}
	})
}

// Logout ends the session in order: the venue's answer, or the time-out, closes.
func (i *Initiator) Logout(now int64) {
	if i.state != initiatorActive {
		i.close("logged out")
		return
	}
	i.sendLogout(now, "")
	i.reason = "logged out"
}

// Hangup tells that the connection is gone.
func (i *Initiator) Hangup(int64) { i.close("connection lost") }

func (i *Initiator) close(reason string) {
	if i.state == initiatorDown {
		return
	}
	i.state = initiatorDown
	if i.reason == "" {
		i.reason = reason
	}
	i.gap.clear()
	i.framer.drop()
}

// Tick lets time pass: at least five times a second if a vanished venue is to be noticed in time.
func (i *Initiator) Tick(now int64) {
	t := &i.timers
	switch i.state {
	case initiatorLogonSent:
		if now-t.started >= i.cfg.LogonTimeout {
			i.close("Logon not answered in time")
		}
	case initiatorLogoutSent:
		if now >= t.logoutBy {
			i.close("Logout not answered in time")
		}
	case initiatorActive:
		if i.resetting && now-t.started >= i.cfg.LogonTimeout {
			i.close("reset of the numbers not answered in time")
			return
		}
		if i.gap.stuck(now, i.nextIn, t.heartbeat) {
			i.askAgain(now)
		}
		if t.heartbeat == 0 || i.state != initiatorActive {
			return
		}
		if i.silent(now) {
			return
		}
		if now-t.lastOut >= t.heartbeat {
			i.admin(now, "0", func(*encoder) {})
		}
	}
}

// silent asks a venue that has sent nothing for a while for a sign of life, and ends the connection
// if none comes; then it is true.
func (i *Initiator) silent(now int64) bool {
	t := &i.timers
	ask, end, why := i.cfg.Silence/2, i.cfg.Silence, "the venue has sent nothing, though it was asked: it is gone"
	if i.cfg.Silence < 0 || end > t.heartbeat*12/5 {
		ask, end, why = t.heartbeat*6/5, t.heartbeat*12/5, "nothing received for 2.4 x HeartBtInt"
	}
	silence := now - t.lastIn
	switch {
	case !t.testing && silence >= ask:
		t.testing, t.asked = true, now
		i.admin(now, "1", func(e *encoder) { e.text(tagTestReqID, "TEST") })
	case t.testing && silence >= end && now-t.asked >= ask:
		// whoever did not get to ask in time has to wait for the answer
		i.close(why)
		return true
	}
	return false
}

func (i *Initiator) context(now int64, possDup bool) *EncodeContext {
	i.ctx.SendingTime, i.ctx.PossDup = now, possDup
	return &i.ctx
}

// admin sends a session message under the next number. Session messages are not kept.
func (i *Initiator) admin(now int64, msgType string, body func(*encoder)) {
	e := encoderOn(i.out)
	header(&e, i.context(now, false), msgType, i.nextOut, 0, nil)
	body(&e)
	i.out = e.finish()
	i.nextOut++
	i.timers.lastOut = now
}

// Send sends an application message and gives its number. body is its fields after the header, each
// tag=value SOH.
func (i *Initiator) Send(now int64, msgType string, body []byte) uint64 {
	seq := i.nextOut
	i.nextOut++
	i.sent.add(seq, now, msgType, body)
	if i.state == initiatorActive {
		i.transmit(now, seq, msgType, body, false, 0)
	}
	return seq
}

// transmit writes an application message, as new or as sent again.
func (i *Initiator) transmit(now int64, seq uint64, msgType string, body []byte, possDup bool, origTime int64) {
	e := encoderOn(i.out)
	// the clock may have been set back
	header(&e, i.context(max(now, origTime), possDup), msgType, seq, origTime, nil)
	e.fields(body)
	i.out = e.finish()
	i.timers.lastOut = now
}

// resend sends begin to end again: what is kept with 43=Y and 122, the rest filled over.
func (i *Initiator) resend(now int64, begin, end uint64) {
	if end == 0 || end >= i.nextOut {
		end = i.nextOut - 1
	}
	next := max(begin, 1)
	for k := i.sent.from(next); k < i.sent.count; k++ {
		r := i.sent.at(k)
		if r.seq > end {
			break
		}
		if r.seq > next {
			i.out = encodeGapFill(i.out, next, r.seq, i.context(now, true))
		}
		i.transmit(now, r.seq, string(trimNULs(r.msgType[:])), i.sent.body(r), true, r.time)
		next = r.seq + 1
	}
	if next <= end {
		i.out = encodeGapFill(i.out, next, end+1, i.context(now, true))
	}
	i.timers.lastOut = now
}

func (i *Initiator) sendLogout(now int64, text string) {
	i.admin(now, "5", func(e *encoder) {
		if text != "" {
			e.text(tagText, text)
		}
	})
	i.state = initiatorLogoutSent
	i.timers.logoutBy = now + i.cfg.LogoutTimeout
}

// expectedIn reads N from "MsgSeqNum too low, expecting N but received M".
func expectedIn(text string) (uint64, bool) {
	rest, ok := strings.CutPrefix(text, "MsgSeqNum too low, expecting ")
	if !ok {
		return 0, false
	}
	number, _, _ := strings.Cut(rest, " ")
	return parseUint([]byte(number))
}

package connect

import (
	"cmp"
	"errors"

	"exchange/fix"
	"exchange/ouch"
)

// protocol drives an initiator over one connection at a time. The session's lock is held in each
// call. Times are ns since the Unix epoch.
type protocol interface {
	// connect begins a connection with the logon.
	connect(now int64)
	// receive takes the result of one read, and passes its messages to the options' callback. An
	// error ends the connection; reason is then what a user who was logged on is shown.
	receive(now int64, b []byte, readErr error) (reason string, err error)
	loggedOn() bool
	// tick and logout return false if the connection has to be closed now.
	tick(now int64) (open bool)
	logout(now int64) (open bool)
	// Bytes are to be sent; Sent forgets the first n of them.
	Bytes() []byte
	Sent(n int)
}

// NewFIX returns a FIX session that is not connected yet. Run connects it. Unlike with FIX, the
// caller can first restore the initiator's saved state.
func NewFIX(o Options) *Session[*fix.Initiator] {
	i := fix.NewInitiator(fix.InitiatorConfig{
		Sender: o.Sender, Target: o.Target, Username: o.Username, Password: o.Password, Version: o.Version,
		HeartBtInt: o.HeartBtInt, AdoptNumbers: o.AdoptNumbers, LogonTimeout: int64(logonTimeout),
		SentMessages: o.SentMessages, SentBytes: 256 * o.SentMessages, Silence: int64(o.Silence),
	})
	return &Session[*fix.Initiator]{o: o, Initiator: i, protocol: fixProtocol{i, o.OnReceived}}
}

type fixProtocol struct {
	*fix.Initiator
	onReceived func(*fix.Initiator, *fix.Received, int64)
}

func (p fixProtocol) connect(now int64) { p.Connect(now) }
func (p fixProtocol) loggedOn() bool    { return p.Active() }
func (p fixProtocol) tick(now int64) bool {
	p.Tick(now)
	return p.open()
}
func (p fixProtocol) logout(now int64) bool {
	p.Logout(now)
	return p.open()
}

func (p fixProtocol) open() bool {
	closed, _ := p.Closed()
	return !closed
}

func (p fixProtocol) receive(now int64, b []byte, readErr error) (string, error) {
	if len(b) > 0 {
		p.Receive(now, b)
	}
	if readErr != nil {
		p.Hangup(now)
	}
	if received := p.Received(); p.onReceived != nil {
		for i := range received {
			p.onReceived(p.Initiator, &received[i], now)
		}
	}
	if closed, reason := p.Closed(); closed {
		return reason, cmp.Or(readErr, errors.New(reason))
	}
	return "", nil
}

// NewOUCH returns an OUCH session that is not connected yet. Run connects it.
func NewOUCH(o Options) *Session[*ouch.Initiator] {
	p := new(ouchProtocol)
	cfg := ouch.InitiatorConfig{Username: o.Username, Password: o.Password, Number: o.Number, OnText: o.OnText,
		OnSessionEnd: o.OnSessionEnd, Silence: int64(o.Silence)}
	if o.OnReport != nil {
		cfg.OnReport = func(number uint64, r *ouch.Report) { o.OnReport(p.Initiator, number, r, p.now) }
	}
	p.Initiator = ouch.NewInitiator(cfg)
	return &Session[*ouch.Initiator]{o: o, Initiator: p.Initiator, protocol: p}
}

type ouchProtocol struct {
	*ouch.Initiator
	now int64 // of the read whose messages are being passed on
}

func (p *ouchProtocol) connect(now int64)   { p.Connected(now) }
func (p *ouchProtocol) loggedOn() bool      { return p.Ready() }
func (p *ouchProtocol) tick(now int64) bool { return p.Tick(now) == nil }
func (p *ouchProtocol) logout(now int64) bool {
	p.Logout(now)
	return false
}

func (p *ouchProtocol) receive(now int64, b []byte, readErr error) (string, error) {
	p.now = now
	if err := cmp.Or(p.Receive(now, b), readErr); err != nil {
		return err.Error(), err
	}
	return "", nil
}

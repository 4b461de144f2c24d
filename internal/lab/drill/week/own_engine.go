package week

import (
	"context"
	"fmt"
	"time"

	"exchange/fix"
	"exchange/internal/client"
	"exchange/internal/cluster"
)

// ownEngineName is how the report calls the clients of this program.
const ownEngineName = "built-in"

// background runs a session of package client between connect and disconnect.
type background struct {
	stop  context.CancelFunc // nil: it does not run
	ended chan struct{}
}

func (b *background) start(run func(context.Context)) {
	ctx, stop := context.WithCancel(context.Background())
	b.stop, b.ended = stop, make(chan struct{})
	go func() {
		defer close(b.ended)
		run(ctx)
	}()
}

func (b *background) disconnect() {
	if b.stop != nil {
		b.stop()
		<-b.ended
		b.stop = nil
	}
}

// sessionOptions are those that FIX and OUCH have in common.
func (t *trader) sessionOptions(address func(cluster.Replica) string) client.Options {
	file := t.w.cluster.Describe()
	return client.Options{
		Credentials: client.Credentials{Sender: t.name, Target: cluster.Target, Username: t.name, Password: t.password},
		Addresses:   file.Addresses(address), TLS: t.w.clientTLS, Clock: t.w.now,
		OnDown: func(reason string) {
			t.locked(func() { t.trouble = reason })
		},
	}
}

// ownEngine is this program's FIX engine.
type ownEngine struct {
	background
	c       *fixClient
	session *client.Client // nil before the first connect
	stored  []stored       // since the reset
}

// stored is an application message as it was first sent.
type stored struct {
	at            time.Time
	msgType, body string
}

func newOwnEngine(c *fixClient) engine { return &ownEngine{c: c} }

func (e *ownEngine) newSession() {
	o, t := e.c.t.sessionOptions(cluster.Replica.FIXAddress), e.c.t
	o.OnRefused = func(string, error) { t.locked(func() { e.c.attempts++ }) }
	o.OnReceived = func(_ *fix.Initiator, r *fix.Received, _ int64) {
		if r.Duplicate {
			return
		}
		e.c.received(string(r.Raw))
		if r.Is("A") {
			e.c.accepted()
		}
	}
	e.session = client.New(o)
}

func (e *ownEngine) connect() error {
	if e.session == nil {
		e.newSession()
	}
	e.start(e.session.Run)
	return nil
}

func (e *ownEngine) up() bool     { return e.session.Up() }
func (e *ownEngine) clockWasSet() {}

func (e *ownEngine) resetNumbers() error {
	e.session, e.stored = nil, nil
	return nil
}

func (e *ownEngine) send(msgType, body string) {
	e.session.Do(func(i *fix.Initiator, now int64) {
		number := i.Send(now, msgType, []byte(body))
		e.c.sent(fmt.Sprint("35=", msgType, soh, "34=", number, soh, body))
		if e.c.t.habit == replays && msgType == "D" {
			e.stored = append(e.stored, stored{time.Unix(0, now), msgType, body})
		}
	})
}

// forgetReceived makes the engine expect number 1. Its store keeps the orders, with their times.
func (e *ownEngine) forgetReceived() {
	e.newSession()
	for _, m := range e.stored {
		e.session.Initiator.Send(m.at.UnixNano(), m.msgType, []byte(m.body))
	}
}

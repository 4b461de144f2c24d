package redis

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"exchange/internal/consensus/thread"
)

// How redis-server changes its role when the replica's changes:
//
//  1. The replica leads. It waits until redis-server has executed the whole decided stream, and
//     makes it a master. The stream continues at the same offset (effects.go), and clients are
//     admitted.
//  2. The lead ends. Clients' connections are closed, and redis-server becomes a replica of this
//     process again (feed.go).

// lead is one lead of this replica. The loop ends it.
type lead struct {
	context.Context
	end context.CancelFunc
}

func newLead() *lead {
	ctx, end := context.WithCancel(context.Background())
	return &lead{ctx, end}
}

const (
	// roleEvery is how often redis-server is asked whether it has executed the stream, quickTries
	// times. This is part of the time in which clients get no answers.
	roleEvery  = 50 * time.Microsecond
	quickTries = 40
	// followPatience bounds the wait for redis-server to connect to this process.
	followPatience = 10 * time.Second
)

// serveLeads changes redis-server's role whenever the loop says so.
func (a *Application) serveLeads() {
	for l := range a.leads {
		if l.Err() != nil {
			continue
		}
		life := a.server.Life()
		if err := a.serveLead(l); err != nil {
			a.server.Discard(life, err)
		}
	}
}

func (a *Application) serveLead(l *lead) error {
	a.yieldToOlder(l)
	c, err := a.server.connect()
	if err != nil {
		return err
	}
	defer c.Close()
	at, ok, err := a.caughtUp(l, c)
	if err != nil || !ok {
		return err
	}
	if _, err := c.ask("REPLICAOF", "NO", "ONE"); err != nil {
		return fmt.Errorf("make redis-server a master: %w", err)
	}
	err = a.serveClients(l, c, at)
	a.clients.Dismiss()
	if err != nil {
		return err
	}
	return a.follow()
}

// caughtUp waits until redis-server has everything that was decided; false: the lead ended first.
func (a *Application) caughtUp(l *lead, c *connection) (at uint64, ok bool, err error) {
	for tries := 0; l.Err() == nil; tries++ {
		if tries > quickTries {
			time.Sleep(time.Millisecond)
		} else if tries > 0 {
			thread.Nap(roleEvery) // Go's own sleep would take a millisecond
		}
		at, _, connected, err := c.offset()
		var refused errReply
		if errors.As(err, &refused) {
			continue // it loads a state
		}
		if err != nil {
			return 0, false, err
		}
		if err := a.server.Discarded(); err != nil {
			return 0, false, err
		}
		if !connected || !a.feed.reached(at) {
			continue
		}
		if err := c.checkApplied(); err != nil {
			return 0, false, err
		}
		if a.feed.leave(l, at) {
			return at, true, nil
		}
	}
	return 0, false, nil
}

// serveClients admits clients until the lead ends.
func (a *Application) serveClients(l *lead, fences *connection, at uint64) error {
	stream, err := a.server.connect()
	if err != nil {
		return err
	}
	defer stream.Close()
	if err := stream.followFrom(at); err != nil {
		return err
	}
	failed := make(chan error, 2)
	source, err := newSource(stream, a.effects, failed)
	if err != nil {
		return err
	}
	defer source.close()
	if !a.effects.begin(l, at, source) {
		return nil
	}
	go func() { failed <- a.effects.place(fences) }()
	a.defines.wait()
	a.admits.Store(l)
	a.clients.Admit()
	select {
	case <-l.Done():
		return nil
	case err := <-failed:
		if l.Err() != nil {
			return nil
		}
		return err
	}
}

// followFrom asks for the replication stream behind the offset.
func (c *connection) followFrom(at uint64) error {
	answer, err := c.ask("INFO", "replication")
	if err != nil {
		return err
	}
	text, _ := answer.(string)
	id := infoField(text, "master_replid")
	// Without an address redis-server would ask the kernel for one at every ROLE.
	if _, err := c.ask("REPLCONF", "capa", "psync2", "ip-address", "127.0.0.1"); err != nil {
		return err
	}
	answer, err = c.ask("PSYNC", id, strconv.FormatUint(at+1, 10))
	if err != nil {
		return err
	}
	if text, _ := answer.(string); len(text) < 8 || text[:8] != "CONTINUE" {
		return fmt.Errorf("redis-server does not continue its replication stream at offset %d: %v", at, answer)
	}
	return c.SetDeadline(time.Time{})
}

// follow makes redis-server a replica of this process.
func (a *Application) follow() error {
	c, err := a.server.connect()
	if err != nil {
		return err
	}
	defer c.Close()
	a.feed.follow()
	for until := time.Now().Add(askTimeout); ; time.Sleep(busyPause) {
		_, err := c.askOnce(until, "REPLICAOF", "127.0.0.1", a.port)
		if isRefusal(err, "BUSY") {
			err = c.killScript(until)
		} else if err == nil {
			return nil
		}
		if err != nil && !isRefusal(err, "LOADING") {
			return fmt.Errorf("make redis-server a replica: %w", err)
		}
	}
}

// killScript ends a script or function whose client has gone with the lead. One that has written
// cannot be ended, and its writes will never be decided.
func (c *connection) killScript(deadline time.Time) error {
	for _, kind := range []string{"SCRIPT", "FUNCTION"} {
		_, err := c.askOnce(deadline, kind, "KILL")
		if isRefusal(err, "UNKILLABLE") {
			return errors.New("a script has written and does not end")
		}
		if err != nil && !isRefusal(err, "BUSY") && !isRefusal(err, "NOTBUSY") {
			return err
		}
	}
	return nil
}

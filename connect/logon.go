package connect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"exchange/fix"
	"exchange/ouch"
)

// firstLogonTimeout limits the wait for the first logon if the caller's context has no deadline.
const firstLogonTimeout = 10 * time.Second

var errNoAddress = errors.New("connect: Options.Addresses is empty; list the replicas' ports as HOST:PORT")

// FIX returns a FIX session that is logged on, and that reconnects until Close is called. The
// context limits only the wait for the first logon. Without a deadline, that limit is 10 s. The
// error then says what happened at each address.
//
// If the session was used before, FIX continues with the exchange's sequence numbers, and does not
// ask for earlier reports. A program that needs the reports from while it was not running saves
// its state with fix.Initiator.AppendState, and uses NewFIX.
func FIX(ctx context.Context, o Options) (*Session[*fix.Initiator], error) {
	if o.Sender == "" || o.Target == "" {
		return nil, errors.New("connect: a FIX session needs Sender and Target")
	}
	if o.Number != 0 || o.OnReport != nil || o.OnText != nil || o.OnSessionEnd != nil {
		return nil, errors.New("connect: Number, OnReport, OnText and OnSessionEnd are only for OUCH")
	}
	o.AdoptNumbers = true
	return logOn(ctx, o, NewFIX)
}

// OUCH returns an OUCH session that is logged in, and that reconnects until Close is called. It
// uses the context as FIX does.
func OUCH(ctx context.Context, o Options) (*Session[*ouch.Initiator], error) {
	if o.Sender != "" || o.Target != "" || o.Version != nil || o.HeartBtInt != 0 || o.AdoptNumbers ||
		o.SentMessages != 0 || o.OnReceived != nil {
		return nil, errors.New("connect: Sender, Target, Version, HeartBtInt, AdoptNumbers, SentMessages and " +
			"OnReceived are only for FIX")
	}
	return logOn(ctx, o, NewOUCH)
}

// Close logs out a session from FIX or OUCH, and returns when its last callback has ended. An
// unanswered request may or may not have been executed, so wait for the answers first. Close does
// nothing for a session from NewFIX or NewOUCH, which ends with the context of Run.
func (s *Session[I]) Close() {
	if s.stop != nil {
		s.stop()
	}
}

// logOn runs a new session in a goroutine, and waits for its first logon.
func logOn[I any](ctx context.Context, o Options, create func(Options) *Session[I]) (*Session[I], error) {
	if len(o.Addresses) == 0 {
		return nil, errNoAddress
	}
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, firstLogonTimeout)
		defer cancel()
	}
	life, end := context.WithCancel(context.Background())
	up := make(chan struct{})
	noteUp := sync.OnceFunc(func() { close(up) })
	refusals := map[string]error{} // Only the session's goroutine uses it until Close has returned.
	watched := o
	watched.OnUp = func(address string) {
		if o.OnUp != nil {
			o.OnUp(address)
		}
		noteUp()
	}
	watched.OnRefused = func(address string, err error) {
		if life.Err() != nil {
			return // Close has ended this attempt.
		}
		refusals[address] = err
		if o.OnRefused != nil {
			o.OnRefused(address, err)
		}
	}
	s := create(watched)
	var running sync.WaitGroup
	s.stop = func() {
		end()
		running.Wait()
	}
	running.Go(func() { s.Run(life) })
	select {
	case <-up:
		return s, nil
	case <-ctx.Done():
		s.Close()
		return nil, logonError(ctx.Err(), o.Addresses, refusals)
	}
}

// logonError lists the last refusal of each address.
func logonError(cause error, addresses []string, refusals map[string]error) error {
	all := []error{fmt.Errorf("connect: no replica has accepted the logon: %w", cause)}
	for _, address := range addresses {
		err := refusals[address]
		switch {
		case err == nil, errors.Is(err, net.ErrClosed): // The session closes a silent connection itself.
			err = errors.New("no answer")
		case errors.Is(err, io.EOF):
			err = errors.New("closed without an answer; check the credentials, or read the reason in the replica's log")
		}
		all = append(all, fmt.Errorf("%s: %w", address, err))
	}
	return errors.Join(all...)
}

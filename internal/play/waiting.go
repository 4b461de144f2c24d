package play

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// Run's goroutine waits for reports, for the reader and for the time of a step. During each of
// these waits it keeps the market's book equal to the player's.

// locked calls f under the session's lock. f may send requests.
func (p *player) locked(f func()) {
	p.session.Locked(func(now int64) {
		p.now = now
		f()
	})
}

// settle waits for all reports.
func (p *player) settle(ctx context.Context) error {
	return p.await(ctx, func() bool {
		if p.unasked || len(p.matching) > 0 {
			p.ask()
			return false
		}
		return !p.asking && len(p.changed) == 0 && p.session.Initiator.Unanswered() == 0
	})
}

// await calls done under the session's lock, and again after each report, until it returns true.
func (p *player) await(ctx context.Context, done func() bool) error {
	for finished := false; ; {
		p.locked(func() {
			p.reconcile()
			finished = done()
		})
		if finished {
			return context.Cause(ctx)
		}
		var timeout <-chan time.Time
		if p.Timeout > 0 {
			timeout = time.After(p.Timeout)
		}
		select {
		case <-p.wake:
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-timeout:
			return p.timedOut()
		}
	}
}

func (p *player) timedOut() error {
	why := ""
	if refusal := p.refusal.Load(); refusal != nil && !p.session.Up() {
		why = fmt.Sprintf(" (%v)", *refusal)
	}
	return fmt.Errorf("no answer within %v from %s%s; `exchange status` shows whether there is a leader",
		p.Timeout, strings.Join(p.Session.Addresses, ", "), why)
}

// nextStep waits for the reader. more is false at the flow's end, and with an error.
func (p *player) nextStep(ctx context.Context, steps <-chan step) (s step, more bool, err error) {
	for err == nil {
		select {
		case s, more = <-steps:
			return s, more, nil
		case <-p.wake:
		case <-p.tend():
			err = p.restore(ctx)
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	return s, false, err
}

// idleUntil waits for a time.
func (p *player) idleUntil(ctx context.Context, t time.Time) error {
	for ctx.Err() == nil && time.Until(t) > 0 {
		select {
		case <-time.After(time.Until(t)):
		case <-p.wake:
		case <-p.tend():
			if err := p.restore(ctx); err != nil {
				return err
			}
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

// tend reconciles the book. It returns a channel that says when to call restore, or nil if the
// market lacks nothing.
func (p *player) tend() (retry <-chan time.Time) {
	p.locked(func() {
		p.reconcile()
		if p.countMissing() > 0 {
			retry = time.After(time.Until(p.retryAt))
		}
	})
	return retry
}

func sleepUntil(ctx context.Context, t time.Time) error {
	if wait := time.Until(t); wait > 0 {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

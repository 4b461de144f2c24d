package play

import (
	"cmp"
	"container/list"
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/client"
	"exchange/internal/lab/orderflow"
	"exchange/ouch"
)

// Options of Run.
type Options struct {
	// Session has the OUCH account, the addresses and TLS. Run sets the rest.
	Session client.Options
	// Speed is a factor on the recorded pace, or Max.
	Speed float64
	// Loop cancels the flow's orders at its end, and begins again.
	Loop bool
	// Timeout bounds each wait for the exchange; 0: nothing does.
	Timeout time.Duration
	// Opened is called once, when the market has executed the steps that are due at the start. At
	// speed Max without Loop that is all steps. The flow's time runs from its return; may be nil.
	Opened func()
	// Progress is called every second; it may be nil.
	Progress func(Progress)
	// MoveBackstops puts the backstops of a flow at prices, by side. It returns the prices at which
	// the book has backstops afterwards, even with an error; 0 stands for none. All are in units.
	MoveBackstops func(ctx context.Context, prices [2]int64, qty int64) (standing [2]int64, err error)
	// OnBackstopsRefused is called once if the moves keep failing in an open market; it may be nil.
	OnBackstopsRefused func(error)
}

// Progress is how far a player has come.
type Progress struct {
	Result
	// Time is the recorded time of day of the last step.
	Time string
	// Lag is how far the steps are behind their times. It means nothing at speed Max.
	Lag time.Duration
	// Done is the part of the file that has been read, 0 to 1; negative: its size is unknown.
	Done float64
}

const (
	// window bounds the requests that are under way, so that other traders' orders do not queue
	// behind many of the flow's.
	window = 128
	// readAhead bounds the steps that are read and not yet sent.
	readAhead     = 1024
	progressEvery = time.Second
)

type player struct {
	Options
	flow        *Flow
	instruments []Instrument
	session     *client.OUCHClient
	fail        context.CancelCauseFunc
	wake        chan struct{} // a report has come
	// mark is the ClOrdID of all orders of this run.
	mark    ouch.ClOrdID
	refusal atomic.Pointer[error] // of the last connection that failed
	// The step with the time origin is due at the time began. Only Run's goroutine uses them.
	began  time.Time
	origin time.Duration
	// Only Run's goroutine uses the backstops.
	backstops backstops
	// retryAt is the time of the next attempt to enter the missing offers. retried is set if there
	// was an attempt for the step that waits. Only Run's goroutine uses them.
	retryAt time.Time
	retried bool

	// The session's lock guards the rest.
	now      int64 // the session's time, for requests
	offers   map[uint64]*offer
	byNumber map[uint32]*order
	// changed has the offers whose orders may differ from their due quantity. missing has, by
	// instrument, the offers that wait for the market to accept orders again.
	changed []*offer
	missing []list.List
	// matching has the orders that may still trade with any of the flow's orders on their entry.
	matching []*order
	result   Result
	hash     orderflow.TradeHash
	// reached has the highest bid and the lowest offer of the flow that the market has accepted.
	// hadReject is set once the market has rejected a request. See full_speed.go.
	reached   map[bookSide]int64
	hadReject bool
	// half is the last execution, until the report of the trade's other side has come.
	half struct {
		match uint64
		offer *offer
	}
	// asking is set while an Account Query is in flight, and unasked if a request has followed the
	// last query.
	asking, unasked bool
	// cleared is the UserRefNum of this run's last Mass Cancel; 0: none was sent yet.
	cleared uint32
	alone   bool          // all reports from now on answer this run
	last    time.Duration // the time of the last step
	lag     time.Duration // how late it was sent
	overdue time.Time     // when the waiting step was due; zero: none waits
}

// Run plays a flow until its end, or until the context ends, whose error it then returns. It first
// cancels the account's orders in the flow's instruments. The flow's open orders stay at the end.
func Run(ctx context.Context, flow *Flow, o Options) (result Result, err error) {
	if o.Loop && flow.rewind == nil {
		return result, errors.New("a loop needs a file: standard input and pipes cannot be read again")
	}
	ctx, fail := context.WithCancelCause(ctx)
	p := &player{Options: o, flow: flow, fail: fail, wake: make(chan struct{}, 1), instruments: flow.instruments,
		offers: map[uint64]*offer{}, byNumber: map[uint32]*order{}, missing: make([]list.List, len(flow.instruments)),
		hash: orderflow.NewTradeHash(), result: Result{RejectedFor: map[string]int{}},
		mark: ouch.MakeClOrdID("play " + rand.Text()), reached: map[bookSide]int64{}}
	o.Session.OnReport, o.Session.OnRefused, o.Session.OnSessionEnd = p.report, p.refused, p.sessionEnded
	o.Session.OnUp = func(string) { p.notify() }
	o.Session.OnDown = func(string) { p.result.Reconnected++ }
	p.session = client.NewOUCH(o.Session)
	var running sync.WaitGroup
	running.Go(func() { p.session.Run(ctx) })
	if o.Progress != nil {
		running.Go(func() { p.showProgress(ctx) })
	}
	start := time.Now()
	err = p.run(ctx)
	p.session.Locked(func(int64) { result = p.snapshot() })
	result.Seconds = time.Since(start).Seconds()
	fail(nil)
	running.Wait()
	result.Warnings = result.warnings()
	for _, warning := range result.Warnings {
		if flow.notice != nil {
			flow.notice("warning: " + warning)
		}
	}
	return result, err
}

func (p *player) run(ctx context.Context) error {
	if err := p.await(ctx, p.session.Initiator.Ready); err != nil {
		return err
	}
	if err := p.clear(ctx); err != nil {
		return err
	}
	p.session.Locked(func(int64) { p.alone = true })
	steps, readErr := make(chan step, readAhead), error(nil)
	go func() { // nobody waits for it, since it may be blocked on standard input
		defer close(steps)
		readErr = p.read(ctx, steps)
	}()
	if err := p.play(ctx, steps); err != nil {
		return err
	}
	if err := cmp.Or(p.restore(ctx), readErr); err != nil {
		return err
	}
	return p.open(ctx)
}

func (p *player) read(ctx context.Context, steps chan<- step) error {
	emit := func(s step) error {
		select {
		case steps <- s:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	for {
		if err := p.flow.read(emit); err != nil || !p.Loop {
			return err
		}
		if err := cmp.Or(emit(step{op: opRewind}), p.flow.rewind()); err != nil {
			return err
		}
	}
}

// shortestLoop keeps a file whose steps all have one time from being played without a pause.
const shortestLoop = time.Second

// play sends each step when it is due.
func (p *player) play(ctx context.Context, steps <-chan step) error {
	for {
		s, more, err := p.nextStep(ctx, steps)
		if !more {
			return err
		}
		for next := true; next; {
			if s.op == opRewind {
				next, err = false, p.rewind(ctx)
			} else if err = p.awaitTime(ctx, &s); err == nil {
				next, err = p.playDue(ctx, &s, steps)
			}
			if err != nil {
				return err
			}
		}
	}
}

// playDue plays a step that is due. It returns true if it has left a further step in s.
func (p *player) playDue(ctx context.Context, s *step, steps <-chan step) (next bool, err error) {
	if !p.flow.hasBackstops {
		return p.sendBatch(ctx, s, steps)
	}
	if !p.followBackstops(ctx, s) {
		return false, nil
	}
	return p.sendBatch(ctx, s, nil) // there is no batch, because each step must pass followBackstops
}

func (p *player) rewind(ctx context.Context) error {
	err := p.open(ctx)
	if err == nil && p.Speed != Max {
		err = p.idleUntil(ctx, p.began.Add(shortestLoop))
	}
	err = cmp.Or(err, p.clear(ctx))
	p.began = time.Time{}
	p.session.Locked(func(int64) { p.result.Loops++ })
	return err
}

// due returns when a step is to be sent.
func (p *player) due(s *step) time.Time {
	return p.began.Add(time.Duration(float64(s.time-p.origin) / p.Speed))
}

func (p *player) awaitTime(ctx context.Context, s *step) error {
	if p.began.IsZero() {
		p.began, p.origin = time.Now(), s.time
	}
	if p.opens(s) {
		if err := p.open(ctx); err != nil {
			return err
		}
	}
	return p.idleUntil(ctx, p.due(s))
}

// opens reports whether Opened has to be called before a step.
func (p *player) opens(s *step) bool {
	return p.Opened != nil && s.time > p.origin && (p.Speed != Max || p.Loop)
}

func (p *player) open(ctx context.Context) error {
	if p.Opened == nil {
		return nil
	}
	if err := p.settle(ctx); err != nil {
		return err
	}
	p.Opened()
	p.Opened, p.began = nil, time.Now()
	return nil
}

// sendBatch sends a step, and those after it that are read and due. It returns true if it has left
// a step in s that is still to be sent.
func (p *player) sendBatch(ctx context.Context, s *step, steps <-chan step) (next bool, err error) {
	restores := false
	err = p.await(ctx, func() bool {
		for clock, batch := time.Now(), 0; ; batch++ {
			restores = p.restoresBefore(s, clock)
			if restores || !p.hasRoom() || !p.send(s) {
				p.overdue = p.due(s)
				return restores
			}
			p.last, p.lag, p.overdue, p.retried = s.time, clock.Sub(p.due(s)), time.Time{}, false
			select {
			case *s, next = <-steps:
			default:
				next = false
			}
			if !next || batch >= readAhead || s.op == opRewind || p.opens(s) || p.due(s).After(clock) {
				return true
			}
		}
	})
	if err == nil && restores {
		p.retried = true
		return true, p.restore(ctx)
	}
	return next, err
}

// clear cancels the account's orders in the flow's instruments. The market may still be removing
// them afterwards. The flow's orders then wait there, and inDoubt keeps its cancels behind them.
func (p *player) clear(ctx context.Context) error {
	if err := p.settle(ctx); err != nil {
		return err
	}
	p.locked(func() {
		for _, f := range p.offers {
			f.shown = false
			p.unlist(f)
		}
		clear(p.offers)
		for _, o := range p.byNumber {
			o.total, o.offer.shown = 0, false
		}
	})
	for _, in := range p.instruments {
		p.locked(func() {
			p.cleared = p.request(&ouch.Request{Type: ouch.MassCancel, Firm: ouch.MakeFirm(""),
				Symbol: ouch.MakeSymbol(in.FeedSymbol)})
		})
		if err := p.settle(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (p *player) showProgress(ctx context.Context) {
	for sleepUntil(ctx, time.Now().Add(progressEvery)) == nil {
		now := Progress{Done: -1}
		p.session.Locked(func(int64) {
			now.Result, now.Time, now.Lag = p.snapshot(), formatTime(p.last), p.lag
			if !p.overdue.IsZero() {
				now.Lag = time.Since(p.overdue)
			}
		})
		if p.flow.done != nil {
			now.Done = p.flow.done()
		}
		p.Progress(now)
	}
}

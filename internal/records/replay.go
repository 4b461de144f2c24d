package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"exchange/book"
	"exchange/consensus/journal"
	"exchange/internal/config"
	"exchange/internal/state"
)

// Span selects commands. All fields that are set must hold. The zero Span is all days.
type Span struct {
	Session     string    // of the feed, as the market knows it
	From, To    time.Time // From <= the market's time < To
	First, Last uint64    // entries
}

// Step is a command and what followed from it. It is valid only during the call that gets it. The
// command that changes the day is two steps, one of each day. A command with very many events is
// several steps (book.Market.ApplyInParts).
type Step struct {
	Entry   uint64
	Session string
	// History is when the cluster last continued from a backup or a chosen replica; zero: never.
	History time.Time
	Command *book.Command
	Events  []book.Event
	Market  *book.Market // after the command
}

// Visitor gets what Replay finds. Each function may be nil. io.EOF ends the replay early.
type Visitor struct {
	// Step gets the commands of the span, Before those between a snapshot and the span.
	Step, Before func(*Step) error
	// Loaded gets the market of a snapshot: at the start, and behind each gap.
	Loaded func(*book.Market)
	// Progress is told now and then how many entries were replayed, of about how many.
	Progress func(done, total int64)
}

// Result says what was read of a span.
type Result struct {
	Missing []Gap // empty: the span is whole
	// First and Last are the entries that were given, From and To their times. Last 0: none.
	First, Last uint64
	From, To    time.Time
	// Market is where Replay stopped; nil: no snapshot was loaded.
	Market *book.Market
	// Earlier says that the history began before the oldest record.
	Earlier bool
	// Open says that the span reaches the last entry of a day that goes on.
	Open bool
}

func (r *Result) note(entry uint64, ns int64) {
	at := timeOf(ns)
	if r.Last == 0 {
		r.First, r.From = entry, at
	}
	r.Last = entry
	if at.After(r.To) {
		r.To = at
	}
}

func (r *Reader) earlier() bool { return len(r.shelf.bases) == 0 || r.shelf.bases[0].at.Index > 0 }

// Newest returns the market behind the last entry, or before the gap nearest to it.
func (r *Reader) Newest(ctx context.Context) (*book.Market, error) {
	result, err := r.Replay(ctx, Span{First: max(r.end, 1)}, Visitor{})
	if err == nil && result.Market == nil {
		if len(result.Missing) == 0 {
			return book.NewMarket(r.limits(new(base))), nil
		}
		err = errors.New(result.Missing[0].String())
	}
	return result.Market, err
}

// limits are large enough for every day: a replay goes on from one day into the next, and the
// operator may have lowered or raised the limits since a day was written.
func (r *Reader) limits(b *base) book.Limits {
	cfg := config.Default()
	limits := cfg.BookLimits()
	if known := cmp.Or(r.o.Limits, b.limits); known != nil && known.Orders > 0 {
		limits = *known
	}
	for _, p := range r.shelf.parts {
		limits = atLeast(limits, p.Limits)
	}
	return limits
}

// atLeast makes the tables of l as large as those of other. That changes no result: the limits in
// force are in the log, or under the first rules in Earlier.
func atLeast(l, other book.Limits) book.Limits {
	raise := func(size, earlier *int, to int) {
		if to > *size {
			*size, *earlier = to, cmp.Or(*earlier, *size)
		}
	}
	raise(&l.Orders, &l.Earlier.Orders, other.Orders)
	raise(&l.ClientIDs, &l.Earlier.ClientIDs, other.ClientIDs)
	raise(&l.PriceNodes, &l.Earlier.PriceNodes, other.PriceNodes)
	return l
}

// Replay executes the commands of a span again, in the memory of one market. Behind a gap it goes
// on with the next snapshot. The error is the visitor's, or says that this program cannot execute
// the commands.
func (r *Reader) Replay(ctx context.Context, span Span, v Visitor) (result Result, err error) {
	p := &replay{Reader: r, Visitor: v, span: span, failed: map[string]bool{}, result: Result{Earlier: r.earlier()}}
	defer func() {
		if p.applying {
			result, err = p.result, p.panicError(recover())
		}
	}()
	if !p.bound() {
		return p.result, nil
	}
	if err = p.run(ctx); err == nil && (span.Last == 0 || span.Last > r.end) {
		r.reachEnd(&p.result, span)
	}
	if err = ignoreEOF(err); err == nil && v.Progress != nil {
		v.Progress(p.total, p.total)
	}
	return p.result, err
}

// replay is one call of Replay.
type replay struct {
	*Reader
	Visitor
	span   Span
	result Result

	next, last uint64 // entries that are still to be given, or to be reported as missing
	day        *Day   // of the span's session
	opening    string // if the span begins with a day: its session
	to         int64  // span.To, ns
	// returns is the last entry that has set the time back to before span.To; 0: none has.
	returns uint64

	floor  uint64          // bases before this entry lead to a gap
	failed map[string]bool // bases that cannot be loaded

	step        Step
	applying    bool
	executor    state.Executor
	stopped     error // of a step of the present entry
	done, total int64
}

// panicError describes a panic of the market.
func (p *replay) panicError(cause any) error {
	return fmt.Errorf("entry %d: %v; use the program and the limits (-c FILE) of the replica that wrote it", p.step.Entry, cause)
}

// bound finds the entries that the span can have. false: there are none.
func (p *replay) bound() bool {
	span := &p.span
	p.next, p.last, p.to = max(span.First, 1), min(cmp.Or(span.Last, p.end), p.end), 1<<63-1
	if span.Session != "" {
		i := slices.IndexFunc(p.days, func(d Day) bool { return d.Session == span.Session })
		if i < 0 {
			p.result.Missing = []Gap{p.shelf.missingDay(span.Session)}
			return false
		}
		p.day, p.next = &p.days[i], max(p.next, p.firstOf(i))
	} else if span.First == 0 && span.From.IsZero() {
		p.next = p.start()
		if len(p.days) > 0 && p.days[0].begins && p.days[0].First == p.next {
			p.opening = p.days[0].Session
		}
	}
	expected := p.last
	if p.day != nil {
		expected = min(expected, p.day.Last)
	}
	skippable := p.noteSetBacks()
	for _, b := range p.shelf.bases {
		if b.time.Before(span.From) && b.at.Index < skippable {
			p.next = max(p.next, b.at.Index+1)
		}
		if !span.To.IsZero() && !b.time.Before(span.To) && b.at.Index >= p.returns {
			expected = min(expected, b.at.Index)
		}
	}
	if span.To.Before(time.Unix(0, p.to)) && !span.To.IsZero() {
		p.to = max(span.To.Unix(), 0)*1e9 + int64(span.To.Nanosecond())
	}
	if b := p.shelf.baseFor(p.next, p.usable); b != nil && expected > b.at.Index {
		p.total = int64(expected - b.at.Index)
	}
	return true
}

// noteSetBacks looks where the market's time has gone back across an end of the span. From the
// entry that it returns on, a base before the span's beginning may follow entries of the span.
func (p *replay) noteSetBacks() (skippable uint64) {
	skippable = math.MaxUint64
	for _, s := range p.shelf.stretches {
		back := s.SetBack
		if back.Entry != 0 && back.To.Before(p.span.To) {
			p.returns = max(p.returns, back.Entry)
		}
		if back.Entry != 0 && back.To.Before(p.span.From) && !back.From.Before(p.span.From) {
			skippable = min(skippable, s.First)
		}
	}
	return skippable
}

func (s *shelf) missingDay(session string) Gap {
	for _, g := range slices.Backward(s.gone) {
		if g.Session == session {
			return Gap{From: g.Began, To: g.Until, Why: g.String()}
		}
	}
	return Gap{Why: "there is no day " + session + " in the directories that were named; exchange records lists the days"}
}

func (p *replay) usable(b *base) bool { return b.at.Index >= p.floor && !p.failed[b.name] }

// run replays from one base after the other. It returns io.EOF behind the end of the span.
func (p *replay) run(ctx context.Context) error {
	var failure error
	for p.next <= p.last {
		b := p.shelf.baseFor(p.next, p.usable)
		if b == nil || b.at.Index >= p.next {
			if err := p.skipTo(b, failure); err != nil {
				return err
			}
			failure = nil
			continue
		}
		if err := p.load(b); err != nil {
			p.failed[b.name], failure = true, fmt.Errorf("%s: %w", b.name, err)
			if hasVanished(err) {
				p.reload()
			}
			continue
		}
		c := cursor{at: b.at, exact: true}
		if err := p.follow(ctx, &c, p.last, p.apply); err != nil {
			return err
		}
		p.floor, p.next, failure = c.at.Index+1, max(p.next, c.at.Index+1), c.failure
	}
	return nil
}

// skipTo reports the entries up to a base as missing; nil: all that are left.
func (p *replay) skipTo(b *base, failure error) error {
	g := Gap{First: p.next, Last: p.last}
	if m := p.result.Market; m != nil {
		g.From = timeOf(m.Time())
	}
	if b != nil && b.at.Index <= p.last {
		g.Last, g.To = b.at.Index, b.time
	}
	if p.day != nil && !p.day.Ended.IsZero() && g.First <= p.day.Last && p.day.Last < g.Last {
		g.Last, g.To = p.day.Last, p.day.Ended
	}
	p.result.Missing = append(p.result.Missing, p.shelf.explain(g, failure))
	p.next = g.Last + 1
	if !g.To.IsZero() && g.To.UnixNano() >= p.to || p.day != nil && p.day != &p.days[len(p.days)-1] && g.Last >= p.day.Last {
		return io.EOF
	}
	return nil
}

func (p *replay) load(b *base) error {
	m, err := b.load(p.limits(b))
	if err != nil {
		return err
	}
	p.begin(m, b)
	if p.Loaded != nil {
		p.Loaded(m)
	}
	return nil
}

// begin lets the replay go on with the market of a base.
func (p *replay) begin(m *book.Market, b *base) {
	p.result.Market = m
	p.step = Step{Market: m, History: HistoryAt(b.histories, m.Index())}
	p.nameSession()
}

// nameSession also names the first commands of a cluster, before which the market has no session.
func (p *replay) nameSession() {
	p.step.Session = p.step.Market.FeedSession()
	if p.step.Session == "" && len(p.days) > 0 && p.days[0].First == 1 {
		p.step.Session = p.days[0].Session
	}
}

// progressEvery is after how many entries the progress is told.
const progressEvery = 1024

// apply executes an entry, and passes its steps on.
func (p *replay) apply(e *journal.Record) error {
	p.done++
	if p.Progress != nil && p.done%progressEvery == 0 {
		p.Progress(min(p.done, p.total), p.total)
	}
	if p.executor.Before == nil {
		p.executor.Before = p.beforeCommand
	}
	p.step.Entry, p.stopped = e.After.Index, nil
	err := p.executor.Execute(p.step.Market, state.Payload(e.Payload), func(c *book.Command, events []book.Event) {
		p.applying = false
		if p.stopped == nil {
			p.stopped = p.makeSteps(c, events)
		}
	})
	return cmp.Or(p.stopped, explainDecoding(e, err))
}

// beforeCommand ends an entry after a step that has failed, and at the end of the span.
func (p *replay) beforeCommand(c *book.Command) error {
	if p.stopped != nil {
		return p.stopped
	}
	if max(c.Time, p.step.Market.Time()) >= p.to && p.step.Entry > p.returns {
		return io.EOF
	}
	p.applying = true
	return nil
}

// makeSteps makes steps of a command's events.
func (p *replay) makeSteps(c *book.Command, events []book.Event) error {
	s := &p.step
	s.Command = c
	if state.MarksHistory(c) {
		s.History = timeOf(int64(state.HistoryBegan(c)))
	} else if c.Kind == book.RaiseBehaviour {
		p.nameSession()
	}
	rest := events
	for i := range events {
		if e := &events[i]; e.Kind == book.SystemEventOccurred && e.FeedSeq == 1 && e.ClientID != (book.ClientID{}) {
			if err := p.give(events[:i]); err != nil {
				return err
			}
			if s.Session == p.span.Session && p.day != nil {
				return io.EOF
			}
			rest, s.Session = events[i:], s.Market.FeedSession()
			break
		}
	}
	return p.give(rest)
}

// give passes a step on, as one of the span or as one before it.
func (p *replay) give(events []book.Event) error {
	s, visit := &p.step, p.Before
	s.Events = events
	if s.Session == p.opening || len(p.result.Missing) > 0 {
		p.opening = ""
	}
	now := s.Market.Time()
	inTime := !time.Unix(0, now).Before(p.span.From) && now < p.to
	if s.Entry >= p.next && p.opening == "" && (p.day == nil || s.Session == p.day.Session) && inTime {
		p.result.note(s.Entry, now)
		visit = p.Step
	}
	if visit == nil {
		return nil
	}
	return visit(s)
}

// reachEnd is called when a span goes on behind the last entry. A replica's directory has all that
// has happened, as far as that replica knows. A copy lacks what came after it.
func (r *Reader) reachEnd(result *Result, span Span) {
	result.Missing = append(result.Missing, r.brokenEnds()...)
	if len(r.days) == 0 {
		return
	}
	day := &r.days[len(r.days)-1]
	result.Open = day.Ended.IsZero()
	beyond := max(span.First, span.Last) > r.end || span.From.After(day.until) || span.To.After(day.until)
	if !r.shelf.replica && beyond && (span.Session == "" || result.Open) {
		result.Missing = append(result.Missing, r.shelf.explain(Gap{First: r.end + 1, From: day.until}, nil))
	}
}

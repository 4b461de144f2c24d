package week

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"exchange/internal/config"
)

// life is a week whose plan a seed has drawn. It is played like this:
//
//  1. The clients trade during each step of an action.
//  2. After the step, their answers are judged, and the readers poll.
//  3. In the evening, all views are compared at each replica.
//  4. The night begins the next day.
//
// A finding does not end the week. The seed fixes the plan, but not how the processes interleave.
type life struct {
	*week
	plan   [][]action
	report *Report

	customer customer
	watcher  watcher
	office   office
	logins   logins
	stream   stream
	// unmounted is the replica whose archive is away this evening, or 0.
	unmounted int
	// remounts counts how often the archive of replica 1 has got a new path.
	remounts int
	// compared has the facts of the last evening.
	compared *facts
	// unrepaired is true once a view has refused to the end. The drill then waits for no other.
	unrepaired bool

	findings []Finding
	shapes   map[string]bool // of the findings
}

const (
	// calmHeartbeat keeps the stalls of a busy machine from replacing the leader all the time.
	calmHeartbeat = 50 * time.Millisecond
	// stepsPerDay is about how many steps share a client's requests of a day.
	stepsPerDay = 5
	deepOrders  = 3000
)

// newLife draws the plan, and exchanges the clients that need the fixed plan for market makers.
func newLife(w *week) *life {
	rng := rand.New(rand.NewPCG(w.o.Seed, math.MaxUint64))
	w.venue = drawVenue(rng)
	w.o.Requests /= stepsPerDay
	w.castMakers()
	w.traders = slices.DeleteFunc(w.traders, func(t *trader) bool { return t.habit != staysOn || t.resets == weekly })
	return &life{week: w, plan: drawPlan(rng, w.venue, w.o.Cluster.Replicas, w.o.From != ""),
		customer: customer{rng: rng, accounts: map[string]string{}}, office: office{standing: map[string]string{}},
		shapes: map[string]bool{}, compared: new(facts)}
}

func (l *life) configure(c *config.Config) {
	l.week.configure(c)
	l.configureMakers(c)
	c.Participants = append(c.Participants, guest, customerName)
	for n := range idleCustomers {
		c.Participants = append(c.Participants, idleCustomer(n))
	}
	// A day is finished at the next snapshot, and these days take seconds.
	c.Journal.SnapshotEvery = config.Duration(8 * time.Second)
	// Idle replicas leave the processors to other runs.
	c.Spin, c.FollowerNap, c.KeepAwake = "park", config.Duration(2*time.Millisecond), false
	c.Funds.RequireCover = false // The operator decides.
	c.Limits.Orders, c.Limits.ClientIDs = 1<<14+64*l.o.Requests, 1<<16+512*l.o.Requests
	if l.venue.smallTables {
		c.Limits.Orders, c.Journal.IDsInMemory, c.Limits.ReportsPerSession = 64*(8+l.o.Requests), 1<<10, 1<<10
	}
	if l.venue.unscheduled {
		c.Day.BeginsAt = ""
	}
}

// play plays the plan, and completes the report.
func (l *life) play(ctx context.Context, report *Report) (err error) {
	l.report, report.Venue = report, l.venue.String()
	defer l.stream.close()
	err = l.open(ctx)
	for err == nil && l.today < drawnDays {
		err = l.playDay(ctx)
	}
	if err == nil {
		err = l.evening(ctx)
	}
	l.keepFindings()
	if err != nil {
		report.Findings = append(report.Findings, l.findings...)
		return err
	}
	report.complete(l.compared, drawnChecks, l.findings)
	return nil
}

// open funds the participants, and lets the clients in.
func (l *life) open(ctx context.Context) error {
	leader, err := l.createMarket(ctx)
	if err != nil {
		return err
	}
	l.days = []tradingDay{{leader.FeedSession, l.begins(1)}}
	for _, do := range []func(context.Context) error{l.fundAll, l.admitCustomer, l.admitOmnibus,
		l.admitRemoteOperator, l.saveFile} {
		if err := do(ctx); err != nil {
			return err
		}
	}
	return l.everybody(ctx, (*trader).arrive)
}

func (l *life) playDay(ctx context.Context) error {
	day, last := l.today, len(l.plan[l.today])-1
	daily := action{steps: "deposit participant=" + customerName}
	for _, a := range append([]action{daily}, l.plan[day][:last]...) {
		if err := l.act(ctx, a); err != nil {
			return err
		}
	}
	if err := l.evening(ctx); err != nil {
		return err
	}
	if err := l.act(ctx, l.plan[day][last]); err != nil {
		return err
	}
	l.keepFindings()
	l.reportDay(ctx, l.report, day, l.plan[day][last].name, l.findings)
	return nil
}

// act plays the steps of an action.
func (l *life) act(ctx context.Context, a action) error {
	for text := range strings.SplitSeq(a.steps, "; ") {
		l.beginStep(text)
		day := l.today
		err := l.playStep(ctx, parseStep(text))
		if err == nil && l.today > day {
			err = l.everybody(ctx, (*trader).wake)
		}
		if err == nil {
			err = l.judgeAnswers(ctx, a.excuses)
		}
		if err == nil {
			err = l.poll(ctx)
			l.resumeWatcher(ctx)
		}
		if err != nil {
			return fmt.Errorf("step %d, %s: %w", len(l.report.Steps), text, err)
		}
	}
	return nil
}

func (l *life) beginStep(what string) {
	l.keepFindings()
	l.report.Steps = append(l.report.Steps, Step{len(l.report.Steps) + 1, l.weekday().String(), what})
}

// errNothingToDo marks a step that has found nothing to act on, such as a finished day.
var errNothingToDo = errors.New("there was nothing to do")

// playStep carries out a step while the clients trade.
func (l *life) playStep(ctx context.Context, r request) error {
	if do := clientVerbs[r.verb]; do != nil {
		return do(l, ctx)
	}
	done := make(chan error)
	go func() { done <- l.trade(ctx) }()
	go func() { done <- l.shop(ctx) }()
	var err error
	if do := verbs[r.verb]; do != nil {
		err = do(l, ctx, r)
	} else {
		_, err = l.post(ctx, r)
	}
	if errors.As(err, new(refusal)) {
		l.incident(checkAnswers, "the operator was refused: %v", err)
		err = nil
	} else if errors.Is(err, errNothingToDo) {
		l.report.Steps[len(l.report.Steps)-1].What += ": " + err.Error()
		err = nil
	}
	return errors.Join(err, <-done, <-done)
}

// wake begins a client's morning. A FIX client then recovers from its store.
func (t *trader) wake(ctx context.Context) error {
	err := t.beginMorning(ctx)
	c, isFIX := t.line.(*fixClient)
	if err != nil || !isFIX || t.engine != ownEngineName {
		return err
	}
	if t.maker == nil {
		c.resend()
	} else if !t.maker.throttled {
		t.maker.pullWithDailyID(c)
	}
	return nil
}

// deepBook lets an OUCH client rest many orders in front of the market makers' bids.
func (l *life) deepBook(ctx context.Context) error {
	return l.traders[slices.IndexFunc(l.traders, func(t *trader) bool { return t.ouch })].rest(ctx, deepOrders)
}

// particulars matches what differs between two findings of one fault: numbers, examples and the
// names of the busy instruments.
var particulars = regexp.MustCompile(`\[.*\]|[\w.-]*\d[\w.-]*|ABC|DEF`)

// keepFindings moves the incidents to the findings of the present step. One fault often shows in
// hundreds of orders and on each later day, so only the first finding of each shape is kept.
func (l *life) keepFindings() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.incidents {
		if shape := f.Check + particulars.ReplaceAllString(f.Text, ""); !l.shapes[shape] {
			l.shapes[shape] = true
			l.findings = append(l.findings, Finding{f.Check, fmt.Sprintf("step %d: %s", len(l.report.Steps), f.Text)})
		}
	}
	l.incidents = nil
}

// agree notes a finding if two views have different items, and reports whether they have the same.
func (l *life) agree(check, view string, has []string, other string, want []string) bool {
	text := difference(view, has, other, want)
	if text != "" {
		l.incident(check, "%s", text)
	}
	return text == ""
}

package week

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/lab/drill"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"
)

// Short describes the drill in one line.
const Short = "seven trading days with resets, a restart and a killed leader: all records must agree"

// Options of the drill.
type Options struct {
	Cluster cluster.Options
	Stock   []Stock
	// Drawn lets the seed draw the plan. Otherwise the fixed plan is played.
	Drawn bool
	// From is the last release's program. A drawn plan then begins with it, and has an upgrade.
	From string
	// Requests is how many each client sends on a day.
	Requests int
	Seed     uint64
	// Patience bounds each wait.
	Patience time.Duration
	// Progress is told of each day that has ended.
	Progress func(done int, day Day)
}

// week is one run of the drill.
type week struct {
	o         Options
	venue     venue
	program   string // runs the operator's commands
	cluster   *cluster.Cluster
	traders   []*trader
	feed      subscribers
	scratch   string // the directory of the stock engines' stores, archives, backups and the bridge's stream
	currency  string
	abandoned <-chan struct{} // closed when nothing is worth waiting for any more

	clientTLS   *tls.Config
	operatorTLS *tls.Config // has the key of replica 1, like a command with its file

	first time.Time    // midnight before the first day, in the market's zone
	ahead atomic.Int64 // how far all clocks are ahead of the host's, ns

	// These change only while no trader's goroutine runs.
	today   int
	night   bool      // the day is changing
	morning time.Time // the market's time when the drill saw that today had begun
	days    []tradingDay
	moved   []movement
	absent  int // the replica that is away; 0: none
	// killedMidway: the next leader had to finish the change of day in which one was killed.
	killedMidway bool
	// ofFinishedDays has the findings up to the last finished day. An interrupted week reports only
	// these, because the interruption itself makes requests fail.
	ofFinishedDays []Finding

	mu        sync.Mutex
	incidents []Finding
}

// Run plays the week. A week that cannot be played to its end has a report too, which says why. The
// error is for a drill that could not begin.
func Run(ctx context.Context, o Options) (_ *Report, err error) {
	began := time.Now()
	playing, abandon := context.WithCancel(ctx)
	defer abandon()
	w := &week{o: o, first: nextWednesday(began), abandoned: playing.Done()}
	w.feed = subscribers{w: w, sessions: map[string][][]byte{}}
	self, err := os.Executable()
	if err != nil {
		return nil, cluster.StartError{Err: err}
	}
	w.o.Cluster.Binary = cmp.Or(o.Cluster.Binary, self)
	w.program = cmp.Or(o.From, w.o.Cluster.Binary)
	w.cast()
	configure, play := w.configure, w.playFixed
	if o.Drawn {
		l := newLife(w)
		configure, play = l.configure, l.play
		o.Cluster.Heartbeat = cmp.Or(o.Cluster.Heartbeat, calmHeartbeat)
	}
	w.ahead.Store(int64(time.Until(w.first.Add(opening))))
	o.Cluster.Market, o.Cluster.ClocksAhead = configure, time.Duration(w.ahead.Load())
	o.Cluster.Installed, o.Cluster.OwnAddresses, o.Cluster.Binary = true, true, w.program
	w.cluster, err = cluster.Start(o.Cluster)
	if err != nil {
		return nil, err
	}
	defer w.cluster.Stop()
	if err := w.loadCertificates(); err != nil {
		return nil, cluster.StartError{Err: err}
	}
	w.scratch, err = os.MkdirTemp("", "week-")
	if err != nil {
		return nil, cluster.StartError{Err: err}
	}
	defer os.RemoveAll(w.scratch)
	var running sync.WaitGroup
	for _, m := range w.cluster.Members() {
		running.Go(func() { w.feed.follow(playing, m.ITCHTLS) })
	}
	report := w.newReport()
	err = play(playing, report)
	abandon()
	for _, t := range w.traders {
		running.Go(t.line.disconnect)
	}
	running.Wait()
	if ctx.Err() != nil {
		report.Checks, report.Findings = []Check{}, []Finding{}
		report.giveUp(fmt.Errorf("%s: interrupted after %d of %d days", w.weekday(), len(report.Days), o.Days()),
			w.ofFinishedDays)
	} else if err != nil {
		report.giveUp(fmt.Errorf("%s: %w", w.weekday(), drill.WithHostLimit(w.cluster, err)), w.incidentsSoFar())
	}
	report.Took, report.KilledMidway = int64(time.Since(began)), w.killedMidway
	return report, nil
}

// incident notes a finding that the facts will not show. Any goroutine may call it.
func (w *week) incident(check, format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	// A subscriber may read a wrong message again and again.
	if f := (Finding{check, fmt.Sprintf(format, args...)}); !slices.Contains(w.incidents, f) {
		w.incidents = append(w.incidents, f)
	}
}

func (w *week) incidentsSoFar() []Finding {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.incidents)
}

// lookEvery is how often a wait looks at its condition.
const lookEvery = 10 * time.Millisecond

// wait waits until ok says yes.
func (w *week) wait(ctx context.Context, what string, ok func() bool) error {
	for end := time.Now().Add(w.o.Patience); !ok(); wait.Sleep(ctx, lookEvery) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if time.Now().After(end) {
			return fmt.Errorf("waited %v for %s", w.o.Patience, what)
		}
	}
	return nil
}

// each has the chosen clients do something, all at once. The first error ends the others.
func (w *week) each(ctx context.Context, chosen func(*trader) bool, do func(*trader, context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var work sync.WaitGroup
	for _, t := range w.traders {
		if chosen(t) {
			work.Go(func() {
				if err := do(t, ctx); err != nil {
					cancel(err)
				}
			})
		}
	}
	work.Wait()
	return context.Cause(ctx)
}

// everybody is each for the clients that are not away.
func (w *week) everybody(ctx context.Context, do func(*trader, context.Context) error) error {
	return w.each(ctx, func(t *trader) bool { return !t.away }, do)
}

// surveyEvery is how often the replicas are asked, beyond lookEvery.
const surveyEvery = 30 * time.Millisecond

// awaitLeader waits for a leader that takes orders, in a cluster that is ok.
func (w *week) awaitLeader(ctx context.Context, what string,
	ok func(*replicaapi.Status, cluster.Survey) bool) (*replicaapi.Status, error) {
	var leader *replicaapi.Status
	var died error
	err := w.wait(ctx, what, func() bool {
		if died = w.deadReplica(); died != nil {
			return true
		}
		survey := w.cluster.Client().Look(w.cluster.HTTP(), false)
		leader = survey.Status(survey.Leader)
		if leader != nil && leader.Serving && ok(leader, survey) {
			return true
		}
		wait.Sleep(ctx, surveyEvery)
		return false
	})
	if died != nil {
		return nil, died
	}
	return leader, err
}

// deadReplica returns an error if a replica has ended that the drill has not stopped.
func (w *week) deadReplica() error {
	for _, m := range w.cluster.Members() {
		if !w.cluster.Process(m.ID).Alive() && !w.cluster.Held(m.ID) {
			return fmt.Errorf("replica %d has ended: %s", m.ID, w.cluster.LastWords(m.ID))
		}
	}
	return nil
}

// whole waits until all replicas vote, except the one that is away.
func (w *week) whole(ctx context.Context) (*replicaapi.Status, error) {
	voters := w.o.Cluster.Replicas - min(w.absent, 1)
	return w.awaitLeader(ctx, fmt.Sprintf("a leader and %d voters", voters),
		func(_ *replicaapi.Status, s cluster.Survey) bool { return s.Voters() == voters })
}

// awaitFeed waits until the subscribers have a session up to the number.
func (w *week) awaitFeed(ctx context.Context, session string, number uint64) error {
	return w.wait(ctx, fmt.Sprintf("message %d of the feed's session %s", number, session),
		func() bool { return w.feed.has(session, number) })
}

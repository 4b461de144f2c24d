package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"exchange/internal/cluster"
)

// Running is a cluster that the drill has not started. Others may trade there, so the drill checks
// its own orders and numbers, the feed from now on and the state hashes, but not the market's
// rules.
type Running struct {
	*cluster.Attached
	// Sessions and Symbol are for the drill alone.
	Sessions []cluster.Session
	Symbol   string
}

// withSignals are the scenarios that need no more of a cluster than its processes.
var withSignals = []string{"leader-kill", "leader-stop", "follower-kill", "follower-slow"}

// SuitsRunning tells whether a scenario can be done in a cluster that others have started.
func (s Scenario) SuitsRunning() bool {
	return s.Name == handoverScenario || slices.Contains(withSignals, s.Name)
}

// fits says why a scenario cannot be done there; nil: it can.
func (r *Running) fits(s Scenario) error {
	if s.Name == handoverScenario {
		return nil
	}
	if !s.SuitsRunning() {
		return fmt.Errorf("it needs a cluster of its own; with --cluster choose %s or %s",
			strings.Join(withSignals, ", "), handoverScenario)
	}
	for _, replica := range r.File.Replicas {
		if _, err := r.Process(replica.ID); err != nil {
			return fmt.Errorf("it sends signals: %w; %s needs none", err, handoverScenario)
		}
	}
	return nil
}

// Attach chooses the drill's instrument and sessions in a running cluster. For a demo, symbol and
// senders may be empty: the drill then takes its last instrument, and so many of its last traders.
// password is for sessions of which the cluster's description has none.
func Attach(c *cluster.Attached, symbol string, senders []string, traders int, password string) (*Running, error) {
	r := &Running{Attached: c, Symbol: symbol}
	names := slices.Compact(slices.Sorted(slices.Values(senders)))
	if c.File.Demo {
		r.Symbol = cmp.Or(symbol, cluster.IdleSymbols[len(cluster.IdleSymbols)-1])
		for i := 0; senders == nil && i < min(traders, cluster.SampleTraders); i++ {
			names = append(names, fmt.Sprint("TRADER", cluster.SampleTraders-i))
		}
	}
	if r.Symbol == "" || len(names) == 0 {
		return nil, errors.New("name an instrument and FIX sessions that nobody else uses, with --symbol and --sessions")
	}
	for _, name := range names {
		at := slices.IndexFunc(c.File.FIXSessions, func(s cluster.Session) bool { return s.Sender == name })
		if at < 0 {
			return nil, fmt.Errorf("there is no FIX session with the SenderCompID %q", name)
		}
		session := c.File.FIXSessions[at]
		session.Password = cmp.Or(session.Password, password)
		if session.Username != "" && session.Password == "" {
			return nil, fmt.Errorf("session %s needs a password; give it by --password-file or EXCHANGE_PASSWORD", name)
		}
		r.Sessions = append(r.Sessions, session)
	}
	return r, r.check()
}

// check says why the drill's clients cannot trade there.
func (r *Running) check() error {
	if len(r.File.Replicas) < 3 {
		return errors.New("a drill needs at least three replicas")
	}
	if slices.ContainsFunc(r.File.Replicas, func(m cluster.Replica) bool { return m.FIX == "" || m.ITCH == "" }) {
		return errors.New("the drill's clients use no TLS: each member needs the ports fix and itch")
	}
	at := slices.Index(r.File.Symbols(), r.Symbol)
	if at < 0 {
		return fmt.Errorf("there is no instrument %q", r.Symbol)
	}
	in := r.File.Instruments[at]
	if t, err := in.Terms(); err != nil || !t.Plain() || loadTick%t.Tick != 0 || t.Lot != 1 {
		return fmt.Errorf("%s has tick %s and lot %v; choose an instrument with 0.01 and 1", r.Symbol, in.Tick, in.Lot)
	}
	has, err := r.HasOrders(r.Symbol)
	if has {
		return fmt.Errorf("%s has open orders, with which the drill would trade; choose an unused instrument", r.Symbol)
	}
	return err
}

// logonPatience bounds the wait for a session's first Logon.
const logonPatience = 5 * time.Second

// runAt is Run for such a cluster. However it ends, no replica stays stopped, and the drill's
// orders are cancelled.
func runAt(ctx context.Context, r *Running, scenario Scenario, o Options) (*Report, error) {
	o.Cluster = cluster.Options{Replicas: len(r.Addresses), Provider: r.File.Provider, Durability: r.File.Durability}
	o.Clients, o.OUCH, o.REST, o.Light = len(r.Sessions), 0, 0, false
	s := newScene(scenario, o, 0)
	s.cluster, s.report.Cluster, s.report.Symbol = r, r.File.Cluster, r.Symbol
	starting, cancel := context.WithTimeout(ctx, o.Patience)
	defer cancel()
	survey, err := r.WaitServing(starting)
	if err != nil {
		return nil, err
	}
	s.report.Serve = ServeAll
	for _, status := range survey.Answers() {
		if status.Serve != ServeAll {
			s.report.Serve = ServeLeader
		}
	}
	running, end := context.WithCancel(context.WithoutCancel(ctx))
	defer func() {
		end()
		s.work.Wait()
	}()
	s.followFeeds(running, survey.Status(survey.Leader).FeedNumber)
	for i, session := range r.Sessions {
		l := newFIXLoad(session, s.addressesFor(i, cluster.Replica.FIXAddress), []string{r.Symbol}, o, i)
		s.loads = append(s.loads, l.load)
		l.send(false) // no order before all are logged on
		l.start(running, &s.work)
		// Each try with a wrong password delays the next logons of this address.
		logon, cancel := context.WithTimeout(starting, logonPatience)
		err := s.wait(logon, l.Up, "no Logon")
		cancel()
		if err != nil {
			return nil, fmt.Errorf("session %s cannot log on: its password is wrong, or it is in use; "+
				"a replica's server log has the reason", session.Sender)
		}
	}
	for _, l := range s.loads {
		l.send(true)
	}
	err = errors.Join(s.repeat(ctx), r.Undo())
	if left := s.settle(running); left != nil {
		return nil, errors.Join(err, leftOrders{fmt.Errorf("the drill's orders in %s may still be open: %w; "+
			"see `exchange admin cancel-orders --help`", r.Symbol, left)})
	}
	if err != nil {
		return nil, err
	}
	s.judge()
	return s.result(), nil
}

// leftOrders says that a drill could not cancel its orders in a running cluster.
type leftOrders struct{ error }

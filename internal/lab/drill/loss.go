package drill

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/fix"
	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/internal/config"
)

// With durability memory a power cut of all replicas may cost the orders of the last moment. Then
// sessions go on from numbers that their clients have seen already, and clients of the time before
// cannot be compared with the state after it. So each run has a cluster and clients of its own:
//
//  1. All replicas are cut off under load. The clients end, and keep the reports that they got.
//  2. The replicas start, and the cluster continues from the one whose journal goes furthest, as an
//     operator does it.
//  3. Each session says which of its messages the exchange knows. An order whose acknowledgement
//     came later is lost. The first one must have come within what the policy allows before the
//     cut.
//  4. The operator has resumed the market, and a new client trades.

// loses tells whether the scenario may cost acknowledged orders.
func (s *Scenario) loses(durability string) bool {
	return s.disks && s.whole && !s.durable && (durability == replica.DurabilityMemory || durability == replica.DurabilityNone)
}

// Loss is what power cuts cost.
type Loss struct {
	// Allowed is for how long before a cut orders may be lost, ns; Oldest is how long before it the
	// first lost acknowledgement came.
	Allowed int64 `json:"allowed_ns"`
	Oldest  int64 `json:"oldest_ns"`
	Orders  []int `json:"orders"` // lost in each run
}

// runLosses runs a scenario that may cost orders.
func runLosses(ctx context.Context, scenario Scenario, o Options) (*Report, error) {
	if o.Cluster.Durability == replica.DurabilityNone {
		return nil, cluster.StartError{Err: errors.New("with durability none a power cut ends the cluster: there is nothing on disk")}
	}
	if o.Receivers {
		return nil, cluster.StartError{Err: fmt.Errorf("with durability %s the feed restarts after each power cut: leave --receivers out", o.Cluster.Durability)}
	}
	total := newReport(scenario, o)
	began := time.Now()
	total.Loss = &Loss{Allowed: int64(replica.DefaultMaxBehind), Orders: []int{}}
	var decided, outages []int64
	for run := 0; o.goesOn(run, began); run++ {
		s := newScene(scenario, o, uint64(run))
		s.report.Loss = total.Loss
		if err := s.lose(ctx, &total); err != nil {
			return nil, fmt.Errorf("run %d: %w", run+1, err)
		}
		decided, outages = append(decided, s.strikes...), append(outages, s.outages...)
		total.Runs = run + 1
		o.progress(total.Runs, began)
	}
	total.StartToFirstDecision, total.ClientOutage = distribution(decided), distribution(outages)
	total.Outages, total.Took = outages, int64(time.Since(began))
	total.Hold(o.Objectives)
	return &total, nil
}

// lose is one run.
func (s *scene) lose(ctx context.Context, total *Report) (err error) {
	s.own, err = cluster.Start(s.o.Cluster)
	if err != nil {
		return err
	}
	s.cluster = s.own
	defer s.own.Stop()
	defer func() {
		err = s.withHostLimit(err)
		if ctx.Err() == nil && (err != nil || !total.Safe()) {
			err = errors.Join(err, s.keepLogs())
		}
	}()
	whole, cancel := context.WithTimeout(ctx, 2*s.o.Patience)
	defer cancel()
	if _, err := s.cluster.WaitServing(whole); err != nil {
		return err
	}
	running, end := context.WithCancel(ctx)
	defer func() {
		end()
		s.work.Wait()
	}()
	if err := s.populate(running); err != nil {
		return err
	}
	if err := s.awaitFlow(whole); err != nil {
		return err
	}
	s.awaitStrike(ctx)
	cut := int64(0)
	at, err := s.restartAll(func(id int) error {
		end() // clients hear nothing that happened after the cut
		err := s.cut(id)
		cut = cluster.Monotonic()
		return err
	})
	if err != nil {
		return err
	}
	s.work.Wait()
	for _, l := range s.loads {
		closed, logons := l.takeClosed()
		total.Closed, total.Logons = total.Closed+len(closed), total.Logons+logons
	}
	if err := s.recover(whole); err != nil {
		return fmt.Errorf("continue after the power cut: %w", err)
	}
	if err := s.succession(whole, 0, at); err != nil {
		return err
	}
	leader, err := awaitLeader(whole, s.cluster, anyLeader)
	if err != nil {
		return err
	}
	// A market that has continued from one replica is halted.
	if _, err := (operator{s, whole}).perform("resume", url.Values{"operator": {"drill"}}); err != nil {
		return err
	}
	lost := 0
	for _, l := range s.loads {
		orders, err := l.lost(s.cluster.Describe(), leader.ID)
		if err != nil {
			return err
		}
		lost += len(orders)
		for _, o := range orders {
			total.Loss.Oldest = max(total.Loss.Oldest, cut-o.at)
			if cut-o.at <= total.Loss.Allowed {
				total.LostWithinBound++
			} else {
				total.Lost++
				if total.Lost == 1 {
					total.Faults = append(total.Faults, fmt.Sprintf("order %s is lost, which was acknowledged %v before the cut", client.Text(o.id), time.Duration(cut-o.at)))
				}
			}
		}
		acknowledged, rejected := l.counts()
		total.Acknowledged, total.Rejected = total.Acknowledged+acknowledged, total.Rejected+rejected
	}
	total.Loss.Orders = append(total.Loss.Orders, lost)
	if err := s.tradeAgain(whole, at); err != nil {
		return err
	}
	total.Turns = append(total.Turns, Turn{At: timeOfDay(at), Affected: s.all(), Decision: s.strikes[0], Outage: s.outages[0]})
	if _, err := s.cluster.WaitServing(whole); err != nil {
		return err
	}
	s.judgeReplicas(func(format string, args ...any) { total.Faults = append(total.Faults, fmt.Sprintf(format, args...)) })
	total.Diverged += s.report.Diverged
	total.FeedContradictions += s.report.FeedContradictions
	return nil
}

// recover does what an operator does with `exchange recover` when the replicas wait for one: the
// cluster continues from the replica whose journal goes furthest. It may also have continued by
// itself.
func (s *scene) recover(ctx context.Context) error {
	cfg, err := config.Load(s.own.Config(1))
	if err != nil {
		return err
	}
	on, err := cfg.Host()
	if err != nil {
		return err
	}
	for ordered := false; ; time.Sleep(recoverLook) {
		all, waiting, from := replica.Survey(ctx, &on), 0, replica.Standing{}
		best := replica.MostComplete(all)
		for _, m := range all {
			if m.Lives || ctx.Err() != nil {
				return ctx.Err()
			}
			if m.Waits != "" {
				waiting++
			}
			if m.ID == best {
				from = m
			}
		}
		if waiting < len(all) || ordered {
			continue
		}
		if err := replica.ContinueFrom(ctx, &on, from); err != nil {
			return err
		}
		ordered = true
	}
}

const recoverLook = 20 * time.Millisecond

// tradeAgain waits until a new client of the first session has an answer to an order.
func (s *scene) tradeAgain(ctx context.Context, at int64) error {
	file, answered := s.cluster.Describe(), atomic.Int64{}
	c := client.New(client.Options{
		Credentials:  client.Credentials(file.FIXSessions[0]),
		Addresses:    file.Addresses(cluster.Replica.FIXAddress),
		AdoptNumbers: true,
		OnReceived: func(_ *fix.Initiator, r *fix.Received, _ int64) {
			if r.Is("8") && client.Text(r.ClOrdID) == afterwards {
				answered.CompareAndSwap(0, cluster.Monotonic())
			}
		},
	})
	running, end := context.WithCancel(ctx)
	s.work.Go(func() { c.Run(running) })
	sent := false
	err := s.wait(ctx, func() bool {
		if !sent && c.Up() {
			sent = true
			c.Do(func(i *fix.Initiator, now int64) {
				i.NewOrderSingle(now, &fix.Order{ClOrdID: []byte(afterwards), Symbol: []byte(cluster.ActiveSymbols[0]), Side: book.Buy, Qty: 1, Price: loadMid})
			})
		}
		return answered.Load() != 0
	}, "no client gets an answer after the power cut")
	end()
	s.work.Wait()
	s.outages = append(s.outages, answered.Load()-at)
	return err
}

// afterwards is the id of the first order after the cut.
const afterwards = "AFTERWARDS"

const loginPatience = 5 * time.Second

// logIn sends a login, and passes what it reads to answered until that has the whole answer.
func logIn(address string, login []byte, answered func(more []byte) bool) error {
	conn, err := net.DialTimeout("tcp", address, loginPatience)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(loginPatience))
	_, err = conn.Write(login)
	for buf, n := make([]byte, 4096), 0; err == nil; {
		n, err = conn.Read(buf)
		if answered(buf[:n]) {
			return nil
		}
	}
	return fmt.Errorf("log in at %s: %w", address, err)
}

func addressOf(file cluster.File, id int, of func(cluster.Replica) string) string {
	for _, r := range file.Replicas {
		if r.ID == id {
			return of(r)
		}
	}
	return ""
}

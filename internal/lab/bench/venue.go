package bench

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/logon"
)

const (
	// MaxConnections is how many sessions of each protocol a benchmark can use.
	MaxConnections = 64
	// mostFirms is among how many firms the sessions are shared. Each firm has one drop copy.
	mostFirms = 32
	// mostRetries is how many rounds may be cut by a change of leader.
	mostRetries = 20
	// settleTime is how long followers get to finish a mass cancel before the next round.
	settleTime = 20 * time.Millisecond

	senderPrefix = "BENCH"
)

// symbols are the instruments of the market.
var symbols = slices.Concat(cluster.ActiveSymbols, cluster.IdleSymbols)

func fixSender(n int) string   { return fmt.Sprint(senderPrefix, n) }
func copySender(n int) string  { return fmt.Sprint("COPY", n) }
func ouchAccount(n int) string { return fmt.Sprint("B", n) }
func firmOf(session int) int   { return (session-1)%mostFirms + 1 }

// clients says who trades in a benchmark.
type clients struct {
	fix, ouch int  // sessions
	plain     bool // orders have no Account and no parties, and there are no drop copies
	ring      bool // the OUCH clients come through shared memory, and also cancel and trade
}

func (c clients) firms() int { return min(max(c.fix, c.ouch), mostFirms) }

func (c clients) dropCopies() int {
	if c.plain {
		return 0
	}
	return c.firms()
}

// describe says what the orders are.
func (c clients) describe() string {
	switch {
	case c.plain:
		return plainOrders
	case c.fix == 0:
		return "Each order is also reported to the FIX drop copy of its firm"
	}
	return "Each FIX order has an Account and three parties, which come back in its reports. " +
		"Each order is also reported to the drop copy of its firm"
}

const plainOrders = "Orders are plain: no Account, no parties, no drop copy"

// market is the demo's market with the clients' firms and sessions.
func (c clients) market(cfg *config.Config) {
	cluster.SampleMarket(cfg)
	cfg.Journal.IDsInMemory = config.Default().Journal.IDsInMemory // as a venue, not as a demo
	firm := func(session int) string { return fixSender(firmOf(session)) }
	addFIX := func(count int, sender func(int) string, dropCopy bool) {
		for n := 1; n <= count; n++ {
			cfg.FIXSessions = append(cfg.FIXSessions, config.FIXSession{Sender: sender(n), Target: cluster.Target,
				Participant: firm(n), MayReset: true, DropCopy: dropCopy})
		}
	}
	for n := 1; n <= c.firms(); n++ {
		cfg.Participants = append(cfg.Participants, firm(n))
	}
	addFIX(c.fix, fixSender, false)
	addFIX(c.dropCopies(), copySender, true)
	for n := 1; n <= c.ouch; n++ {
		cfg.OUCHAccounts = append(cfg.OUCHAccounts, config.OUCHAccount{Username: ouchAccount(n),
			Password: rand.Text()[:logon.OUCHPasswordLen], Participant: firm(n)})
	}
}

// clusterOptions are those of a cluster with a market.
func (s Setup) clusterOptions(replicas int, market func(*config.Config)) cluster.Options {
	return cluster.Options{Replicas: replicas, Provider: s.Provider, Durability: s.Durability, Binary: s.Binary,
		Serve: s.Serve, TLS: s.TLS, Market: func(c *config.Config) {
			market(c)
			if s.TLS {
				addPasswords(c.FIXSessions)
			}
			if s.Serve == logon.ServeAll {
				c.Timing.SuspectAfter = "off" // the clients' replica is to keep its role
			}
		}}
}

// addPasswords gives a password to each session that has none.
func addPasswords(sessions []config.FIXSession) {
	for i := range sessions {
		if s := &sessions[i]; s.Password == "" {
			s.Username, s.Password = s.Sender, rand.Text()
			s.PasswordHash = logon.HashPassword(s.Password, logon.PassingHashCost)
		}
	}
}

// atLeader calls dial when a replica leads, until it succeeds.
func atLeader(ctx context.Context, c *cluster.Cluster, dial func(*cluster.File) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		if _, err := c.WaitServing(ctx); err != nil {
			return err
		}
		file := c.Describe()
		if err = dial(&file); err == nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// venue is clients that are connected to a cluster's leader, or to a follower.
type venue struct {
	cluster    *cluster.Cluster
	atFollower bool
	clients
	traders, copies crowd
	copied          *atomic.Int64 // new orders that the drop copies have reported
	copiedBytes     atomic.Int64  // of all their reports
	copyLength      atomic.Int64  // of the last report of a new order
	retries         int
}

// connect logs all clients on anew, and cancels their orders.
func (v *venue) connect(ctx context.Context) error {
	return atLeader(ctx, v.cluster, func(file *cluster.File) (err error) {
		v.close()
		if v.atFollower {
			file.Leader = file.Leader%len(file.Replicas) + 1 // its addresses are tried first
		}
		copied := new(atomic.Int64)
		v.copied = copied
		v.copiedBytes.Store(0)
		v.copies, err = dialCrowd(v.dropCopies(), func(n int) (*pipeline, error) {
			return newFIXClient(copySender(n), 0).dial(file)
		})
		if err != nil {
			return err
		}
		for _, p := range v.copies {
			_ = p.conn.SetDeadline(time.Time{})
			go func() {
				for n, err := 0, error(nil); err == nil; copied.Add(int64(n)) {
					var used int
					n, used, err = p.receive(countFIX(v.isCopiedOrder))
					v.copiedBytes.Add(int64(used))
				}
			}()
		}
		v.traders, err = dialCrowd(v.fix+v.ouch, func(n int) (*pipeline, error) {
			if n <= v.fix {
				return v.fixClient(n).dial(file)
			}
			dial := dialOUCH
			if v.ring {
				dial = dialOUCHRing
			}
			c, err := dial(file, ouchAccount(n-v.fix))
			if err != nil {
				return nil, err
			}
			return c.pipeline, nil
		})
		if err != nil {
			return err
		}
		return v.cancelAll()
	})
}

func (v *venue) isCopiedOrder(m fixMessage) bool {
	if !isNewOrder(m) {
		return false
	}
	v.copyLength.Store(int64(len("8=FIX.4.4\x019=000\x0135=") + len(m)))
	return true
}

// fixClient returns the client of the FIX session with a number.
func (c clients) fixClient(n int) *fixClient {
	if c.plain {
		return newFIXClient(fixSender(n), 0)
	}
	return newFIXClient(fixSender(n), firmOf(n))
}

func (v *venue) close() {
	v.traders.close()
	v.copies.close()
}

// cancelAll cancels all orders, and lets the followers finish that.
func (v *venue) cancelAll() error {
	for _, p := range v.traders {
		if err := p.cancelAll(); err != nil {
			return fmt.Errorf("mass cancel: %w", err)
		}
	}
	time.Sleep(settleTime)
	return nil
}

// awaitCopies waits until the drop copies have reported every order.
func (v *venue) awaitCopies(ctx context.Context) error {
	var entered int64
	for _, p := range v.traders {
		entered += p.entered
	}
	return poll(ctx, "the drop copies", func() (bool, error) { return v.plain || v.copied.Load() >= entered, nil })
}

// echoSettings are those of an echo server that sends as many messages as the exchange has so far,
// of the same mean lengths. All requests must have been sent by pipeline.run.
func (v *venue) echoSettings() echoSettings {
	s, requests := echoSettings{Copies: v.dropCopies()}, 0
	for _, p := range v.traders {
		requests += p.requests
	}
	s.Request, s.Answer = v.traders.lengths()
	s.Copy = int(v.copiedBytes.Load()) / max(requests, 1)
	return s
}

// startBaseline starts a durable echo server on the file system of the cluster's journals, or the
// plain echo server if replicas is 0.
func (v *venue) startBaseline(s Setup, settings echoSettings, replicas int) (*echoServer, error) {
	if replicas == 0 {
		return startEcho(s, settings)
	}
	return startDurableEcho(s, settings, v.cluster.Dir(), replicas)
}

// round measures orders that rest, and cancels them afterwards.
func (v *venue) round(ctx context.Context, count, inFlight int) (*samples, error) {
	s, err := v.traders.round(count, inFlight)
	if err == nil {
		err = v.cancelAll()
	}
	if err == nil {
		err = v.awaitCopies(ctx)
	}
	return s, err
}

// retry calls round until it succeeds. On a machine with too much else to do another replica takes
// the lead: the clients follow it.
func (v *venue) retry(ctx context.Context, round func() error) error {
	for {
		err := round()
		if err == nil || ctx.Err() != nil {
			return err
		}
		v.retries++
		if v.retries > mostRetries {
			return fmt.Errorf("the leader changes again and again: %w; give the machine less else to do", err)
		}
		if err := v.connect(ctx); err != nil {
			return err
		}
	}
}

// inRounds cuts total operations into rounds of at most size. One more round comes first, which is
// not counted: it touches tables and buffers for the first time.
func inRounds(ctx context.Context, total, size int, round func(count int, counted bool) error) error {
	err := round(min(total, size), false)
	for done := 0; done < total && err == nil; done += size {
		if err = ctx.Err(); err == nil {
			err = round(min(size, total-done), true)
		}
	}
	return err
}

package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"exchange/internal/cluster"
	"exchange/ouch"
)

const (
	// probeEvery is the pause between the orders of a client that trades while a follower returns,
	// probeFor how long it trades before that.
	probeEvery = time.Millisecond
	probeFor   = 5 * time.Second
)

// dayRestarts kills a follower, the leader, and then all replicas, and measures how long they take
// to come back with the day's state.
func dayRestarts(ctx context.Context, c *cluster.Cluster, s cluster.Survey, o DayOptions, r *Report) error {
	restart := func(who string, ids ...int) (err error) {
		o.Progress("kills " + who)
		began := time.Now()
		for _, id := range ids {
			_, failed := c.Kill(id, true)
			err = errors.Join(err, failed)
		}
		for _, id := range ids {
			err = errors.Join(err, c.Restart(id))
		}
		if err != nil {
			return err
		}
		waiting, cancel := context.WithTimeout(ctx, dayPatience)
		defer cancel()
		s, err = c.Client().WaitFor(waiting, c.HTTP(), func(s cluster.Survey) bool {
			return s.Leader != 0 && s.Voters() == r.Replicas && s.Status(ids[0]).Resting == o.Open
		})
		r.Notes = append(r.Notes, fmt.Sprintf("%s killed and started at once: all vote again after %.1f s", who, time.Since(began).Seconds()))
		return err
	}
	calm, err := probe(ctx, c, func() error { // with as many requests for the status as during a restart
		began := time.Now()
		_, err := c.Client().WaitFor(ctx, c.HTTP(), func(cluster.Survey) bool { return time.Since(began) > probeFor })
		return err
	})
	if err != nil {
		return err
	}
	busy, err := probe(ctx, c, func() error { return restart("a follower", s.Leader%r.Replicas+1) })
	if err != nil {
		return err
	}
	before, during := calm.figure("single_order", nil), busy.figure("single_order_while_a_follower_returns", nil)
	r.Figures = append(r.Figures, before, during)
	r.ratio("while_a_follower_returns_p99", during.P99, before.P99, "While a follower returns", "at p99 an order", "before")
	if err := restart("the leader", s.Leader); err != nil {
		return err
	}
	if err := restart("all replicas", 1, 2, 3); err != nil {
		return err
	}
	_, err = daySettled(ctx, c, r.Replicas)
	return err
}

// probe measures orders that neither trade nor rest, one at a time, while a function runs.
func probe(ctx context.Context, c *cluster.Cluster, meanwhile func() error) (*samples, error) {
	var p *ouchClient
	if err := atLeader(ctx, c, func(file *cluster.File) (err error) {
		p, err = dialOUCH(file, "OUCH1")
		return err
	}); err != nil {
		return nil, err
	}
	defer p.conn.Close()
	p.request = func(dst []byte) []byte {
		return p.dayOrder(dst, symbols[0], dayOrder{cents: dayCents / 2, immediate: true})
	}
	p.answers = p.reports(ouch.Accepted, 0)
	done, s := make(chan error), newSamples()
	go func() { done <- meanwhile() }()
	for {
		if err := p.run(1, 1, s); err != nil {
			return nil, errors.Join(err, <-done)
		}
		select {
		case err := <-done:
			return s, err
		case <-time.After(probeEvery):
		}
	}
}

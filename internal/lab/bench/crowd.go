package bench

import (
	"cmp"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// crowd is connections that are used at the same time.
type crowd []*pipeline

// dialCrowd calls dial with the numbers 1 to n.
func dialCrowd(n int, dial func(number int) (*pipeline, error)) (c crowd, err error) {
	for len(c) < n {
		p, err := dial(len(c) + 1)
		if err != nil {
			c.close()
			return nil, err
		}
		c = append(c, p)
	}
	return c, nil
}

func (c crowd) close() {
	for _, p := range c {
		p.conn.Close()
	}
}

// keepAlive sends heartbeats until stop is called. Nothing else may be sent meanwhile.
func (c crowd) keepAlive() (stop func()) {
	stopped := make(chan struct{})
	go func() {
		for {
			select {
			case <-stopped:
				return
			case <-time.After(time.Second):
			}
			for _, p := range c {
				if p.heartbeat != nil {
					p.renewDeadline()
					_, _ = p.conn.Write(p.heartbeat) // the next load reports a broken connection
				}
			}
		}
	}()
	return func() { stopped <- struct{}{} }
}

// lengths returns the mean bytes of a request and of an answer so far.
func (c crowd) lengths() (request, answer int) {
	requests := 0
	for _, p := range c {
		requests, request, answer = requests+p.requests, request+p.requestBytes, answer+p.answerBytes
	}
	return request / max(requests, 1), answer / max(requests, 1)
}

// round shares count requests evenly among the connections.
func (c crowd) round(count, inFlight int) (*samples, error) {
	return together(len(c), func(i int, _ time.Time, s *samples) error {
		return c[i].run(max(count/len(c), 1), inFlight, s)
	})
}

// closedLoop keeps so many requests under way on each connection.
func (c crowd) closedLoop(inFlight int, d time.Duration) (*samples, error) {
	return together(len(c), func(i int, began time.Time, s *samples) error {
		for {
			if err := c[i].run(16*inFlight, inFlight, s); err != nil || time.Since(began) > d {
				return err
			}
		}
	})
}

// schedule says when requests are due. The connections take turns.
type schedule struct {
	interval    float64 // between two requests, ns
	connections int
	each        int // requests of a connection
}

// due is the time of a connection's request, after the start.
func (s *schedule) due(connection, request int) time.Duration {
	return time.Duration(float64(request*s.connections+connection) * s.interval)
}

// openLoop sends so many requests a second, whether answers come or not.
func (c crowd) openLoop(rate float64, d time.Duration) (_ *samples, err error) {
	plan := schedule{interval: 1e9 / rate, connections: len(c), each: max(int(rate*d.Seconds())/len(c), 1)}
	var responders []func() error
	for _, p := range c {
		_ = p.conn.SetDeadline(time.Now().Add(2*d + patience))
		respond, resume := p.postponeResponses()
		responders = append(responders, respond)
		defer func() { err = cmp.Or(err, resume()) }()
	}
	return together(len(c)+1, func(i int, start time.Time, s *samples) error {
		if i == len(c) {
			return c.send(&plan, start, responders)
		}
		for answered := 0; answered < plan.each; {
			n, _, err := c[i].receive(c[i].answers)
			if err != nil {
				return fmt.Errorf("%d of %d answered: %w", answered, plan.each, err)
			}
			for now := time.Since(start); n > 0; n-- {
				c[i].record(s, int64(now-plan.due(i, answered)))
				answered++
			}
		}
		return nil
	})
}

// send gives each connection in turn the requests that are due, in one write, and then its
// responses.
func (c crowd) send(plan *schedule, start time.Time, responders []func() error) error {
	sent := make([]int, len(c))
	for i, left := 0, plan.each*len(c); left > 0; i = (i + 1) % len(c) {
		if sent[i] == plan.each {
			continue
		}
		now := time.Since(start)
		for due := plan.due(i, sent[i]); now < due; now = time.Since(start) {
			wait := unix.NsecToTimeval(int64(due - now)) // time.Sleep may take a millisecond longer
			_, _ = unix.Select(0, nil, nil, nil, &wait)
		}
		r := c[i]
		for r.out = r.out[:0]; sent[i] < plan.each && plan.due(i, sent[i]) <= now; left-- {
			r.out = r.request(r.out)
			sent[i]++
		}
		if _, err := r.conn.Write(r.out); err != nil {
			return err
		}
		if err := responders[i](); err != nil {
			return err
		}
	}
	return nil
}

package client

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"exchange/marketdata"
	"exchange/marketdata/feed"
)

// countingListener counts the connections that it has accepted.
type countingListener struct {
	net.Listener
	accepted atomic.Int64
}

func (l *countingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	l.accepted.Add(1)
	return conn, err
}

// One replica is cut off on Monday night, and goes on naming that session. The operator uses the
// same id for the next Monday.
func TestALaggingReplicaDoesNotBringBackAFinishedSession(t *testing.T) {
	t.Parallel()
	days := []string{"MONDAY", "TUESDAY", "WEDNESDAY", "MONDAY"}
	current, lagging := newReplica(t, marketdata.ServerConfig{}), newReplica(t, marketdata.ServerConfig{})
	begin := func(r *replica, day int) {
		numbered := feed.Session{ID: session(t, days[day]), Day: uint64(day + 1)}
		r.server.SetOffer(&feed.Offer{Sessions: []feed.Offered{{Session: numbered, Store: r.store}}})
	}
	for _, r := range []*replica{current, lagging} {
		r.store.Append(1, newOrders().next())
		r.store.Publish()
		begin(r, 0)
		r.server.EndSession()
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	asked := &countingListener{Listener: l}
	go lagging.server.Serve(asked)

	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var followed []string
	m := Market{Soup: &Soup{Addresses: []string{current.address, l.Addr().String()}, Session: days[0],
		RetryAfter: time.Millisecond}}
	m.Ended = func() bool {
		followed = append(followed, m.Soup.Session)
		if len(followed) == len(days) || !slices.Equal(followed, days[:len(followed)]) {
			return false
		}
		// Each night lasts until the client has had several answers of the lagging replica.
		next, enough := len(followed), asked.accepted.Load()+5
		go func() {
			for asked.accepted.Load() < enough && ctx.Err() == nil {
				time.Sleep(time.Millisecond)
			}
			begin(current, next)
		}()
		return true
	}
	if err := m.Run(ctx); err != nil || !slices.Equal(followed, days) {
		t.Errorf("followed %v with %v, want %v", followed, err, days)
	}
}

// The subscriber's replica freezes, and the others no longer have its session. The subscriber must
// notice that while they still serve the next day, even if that day is short.
func TestAFrozenReplicaIsLeftWhenItsSessionIsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(2)
		s := Soup{Addresses: []string{addressOf(0, feedPort), addressOf(1, feedPort), addressOf(2, feedPort)}}
		var frozenAt time.Time
		err := s.Run(context.WithValue(t.Context(), networkKey{}, w), func(number uint64, _ []byte) error {
			w.mu.Lock()
			defer w.mu.Unlock()
			if number == 1 {
				w.replicas[0].fault, frozenAt = frozen, time.Now()
				w.begin(0, 2)
				for _, r := range w.replicas[1:] {
					r.catchUp(true)
					r.currentAt = frozenAt.Add(time.Hour)
				}
			}
			return nil
		})
		if took := time.Since(frozenAt); !errors.Is(err, ErrNewSession) || took > lingersFor/2 {
			t.Errorf("after %v of simulated time, Run returns: %v", took, err)
		}
	})
}

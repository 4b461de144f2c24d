package client

import (
	"context"
	"net"
	"slices"
	"sync/atomic"
	"testing"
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

package gateway

import (
	"errors"
	"fmt"
	"net"
	"testing"
	"time"

	"exchange/internal/gateway/admission"
)

// waiting is a connection that has said nothing, or something.
type waiting struct {
	address   string
	since     int64
	sentLogon bool
	ended     bool
}

func (w *waiting) mayEvict() (int64, bool) { return w.since, !w.sentLogon }
func (w *waiting) evict()                  { w.ended = true }
func (w *waiting) remote() net.Addr {
	return &net.TCPAddr{IP: net.ParseIP(w.address), Port: int(w.since)}
}

// A connection gives way to a new one only if that lets the new one in.
func TestWhoGivesWay(t *testing.T) {
	const newcomer, other = "10.0.0.1", "10.0.0.2"
	limiter := admission.New(admission.Limits{Connections: 1, PerSecond: 2})
	now := time.Now()
	from := &net.TCPAddr{IP: net.ParseIP(newcomer)}
	if err := limiter.Enter(from, now); err != nil {
		t.Fatal(err)
	}
	defer limiter.Leave(from)
	itsOwn := limiter.Enter(from, now)
	fast := admission.New(admission.Limits{PerSecond: 1})
	if err := fast.Enter(from, now); err != nil {
		t.Fatal(err)
	}
	defer fast.Leave(from)
	tooFast := fast.Enter(from, now)
	full := admission.Full{Reason: "gateway.max_connections"}
	for _, c := range []struct {
		why   error
		conns []*waiting
		ends  int // which of them, from 1; 0: none
	}{
		{full, []*waiting{{other, 2, false, false}, {other, 1, false, false}, {other, 0, true, false}}, 2},
		{full, []*waiting{{other, 1, false, false}, {newcomer, 2, false, false}}, 2},
		{full, []*waiting{{newcomer, 1, false, false}, {other, 3, false, false}, {other, 2, false, false}, {other, 4, false, false}}, 3},
		{full, []*waiting{{other, 1, true, false}}, 0},
		{itsOwn, []*waiting{{other, 1, false, false}, {newcomer, 2, false, false}}, 2},
		{itsOwn, []*waiting{{other, 1, false, false}, {newcomer, 2, true, false}}, 0},
		{tooFast, []*waiting{{other, 1, false, false}, {newcomer, 2, false, false}}, 0},
		{errNeedsCertificate, []*waiting{{other, 1, false, false}, {newcomer, 2, false, false}}, 0},
		{fmt.Errorf("wrapped: %w", full), []*waiting{{other, 1, false, false}}, 1},
		{errors.New("anything else"), []*waiting{{newcomer, 1, false, false}}, 0},
	} {
		conns := map[*waiting]struct{}{}
		for _, w := range c.conns {
			conns[w] = struct{}{}
		}
		if made := makeRoom(conns, from, c.why); made != (c.ends > 0) {
			t.Errorf("%v: %v", c.why, made)
		}
		for i, w := range c.conns {
			if w.ended != (i+1 == c.ends) {
				t.Errorf("%v: connection %d ended: %v", c.why, i+1, w.ended)
			}
		}
	}
}

package replica

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"
)

// A member that is suspended, or whose host has lost its power, closes no connection. Whoever asks
// it for something would wait for as long as that lasts, although another member has the same. So
// it is first asked whether it is there, and a transfer ends when nothing comes any more.

const (
	// thereTimeout is how long a member may take to say that it is there.
	thereTimeout = 2 * time.Second
	// silentAfter is how long a transfer may stand still.
	silentAfter = 10 * time.Second
)

var errSilent = errors.New("the other replica has stopped sending")

// answers asks a member whether it is there, and whether it is the one that is meant.
func (r *Replica) answers(m Member) error {
	client := r.cfg.httpClient(thereTimeout, 0)
	defer client.CloseIdleConnections()
	_, err := r.askMember(client, m)
	return err
}

// transfer is what another member sends. Only the time in Read counts: its reader may be slow.
type transfer struct {
	io.ReadCloser
	end      context.CancelFunc // of the request
	patience time.Duration
	timer    *time.Timer
	silent   atomic.Bool
}

func newTransfer(body io.ReadCloser, end context.CancelFunc) *transfer {
	t := &transfer{ReadCloser: body, end: end, patience: silentAfter}
	t.timer = time.AfterFunc(silentAfter, func() {
		t.silent.Store(true)
		end()
	})
	t.timer.Stop()
	return t
}

func (t *transfer) Read(b []byte) (int, error) {
	t.timer.Reset(t.patience)
	n, err := t.ReadCloser.Read(b)
	t.timer.Stop()
	if err != nil && err != io.EOF && t.silent.Load() {
		err = errSilent
	}
	return n, err
}

func (t *transfer) Close() error {
	defer t.end()
	return t.ReadCloser.Close()
}

// untilStopped is a context for requests that end with the replica, also while its loop does not
// run.
func (s *storage) untilStopped() (context.Context, context.CancelFunc) {
	life, end := context.WithCancel(context.Background())
	go func() {
		for !s.r.stopping.Load() {
			select {
			case <-s.ended:
				end()
				return
			case <-life.Done():
				return
			case <-time.After(tickEvery):
			}
		}
		end()
	}()
	return life, end
}

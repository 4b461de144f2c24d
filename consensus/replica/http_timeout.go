package replica

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"time"
)

// withTimeout is a transport that bounds each request with its answer. A member at another site
// gets longer, but only once there is a connection: a lost host delays nobody by more than limit.
type withTimeout struct {
	http.RoundTripper
	limit     time.Duration
	allowance func(net.Conn) time.Duration
}

func (t withTimeout) RoundTrip(q *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(q.Context())
	began, timer := time.Now(), time.AfterFunc(t.limit, func() { cancel(context.DeadlineExceeded) })
	end := func() {
		timer.Stop()
		cancel(nil)
	}
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
		if more := t.allowance(got.Conn); more > 0 {
			timer.Reset(t.limit + more - time.Since(began))
		}
	}})
	answer, err := t.RoundTripper.RoundTrip(q.WithContext(ctx))
	if err != nil {
		end()
		return nil, err
	}
	answer.Body = timedBody{answer.Body, end}
	return answer, nil
}

// CloseIdleConnections is called by the method of http.Client with this name.
func (t withTimeout) CloseIdleConnections() {
	(&http.Client{Transport: t.RoundTripper}).CloseIdleConnections()
}

// timedBody ends the timer of its request when it is closed.
type timedBody struct {
	io.ReadCloser
	end func()
}

func (b timedBody) Close() error {
	defer b.end()
	return b.ReadCloser.Close()
}

package replica

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"
)

// Handler answers the HTTP requests of other replicas, on this replica's Member.State address. It
// serves the paths below /v1/state (state_source.go), and the Status at /v1/replica. A program with
// its own HTTP server calls Answer instead.
func (r *Replica) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/state/", r.answer)
	mux.HandleFunc("GET /v1/state", r.answer)
	mux.HandleFunc("GET /v1/replica", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(r.Status())
	})
	return r.Guard(mux)
}

func (r *Replica) answer(w http.ResponseWriter, q *http.Request) {
	switch a, err := r.Answer(q.URL.RequestURI()); {
	case err == nil:
		_, _ = a.WriteTo(w) // the receiver detects an incomplete answer by its checksum
	case errors.Is(err, ErrRequest):
		http.Error(w, err.Error(), http.StatusBadRequest)
	case errors.Is(err, ErrGone):
		http.Error(w, err.Error(), http.StatusGone)
	default:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
}

const (
	// When a client is forwarded to the leader, dialTimeout limits the time to connect, and
	// separately the time for the HTTP upgrade. After leaderTimeout, no new attempt begins.
	dialTimeout   = time.Second
	leaderTimeout = 5 * time.Second
	leaderPause   = time.Millisecond
)

// errLeadsHere means that this replica became the leader while it was looking for the leader.
var errLeadsHere = errors.New("this replica leads")

// forward connects a client to the leader through the leader's HTTP port. Only a leader accepts
// such a connection, so a client is never forwarded twice.
func (r *Replica) forward(client net.Conn) error {
	var err error
	for until := time.Now().Add(leaderTimeout); time.Now().Before(until) && !r.stopping.Load(); time.Sleep(leaderPause) {
		m, known := r.Members().Member(r.Status().Leader)
		if m.ID == r.cfg.ID && r.Status().Current {
			return errLeadsHere
		}
		if !known || m.ID == r.cfg.ID {
			err = ErrNotLeader
			continue
		}
		var leader net.Conn
		var rest io.Reader
		if leader, err = r.forwarded.dial(m); err != nil {
			continue
		}
		r.forwarded.add(leader, m.ID)
		if rest, err = upgrade(leader, &r.cfg); err == nil {
			splice(client, leader, rest)
		}
		r.forwarded.remove(leader)
		if err == nil {
			return nil
		}
	}
	return fmt.Errorf("no leader accepts the client: %w", err)
}

// upgrade turns an HTTP connection to the leader into a client's connection. The caller must read
// from the returned reader, which may have buffered the leader's first bytes. upgrade closes the
// connection if it fails.
func upgrade(c net.Conn, cfg *Config) (rest io.Reader, err error) {
	_ = c.SetDeadline(time.Now().Add(dialTimeout))
	in := bufio.NewReader(c)
	var answer *http.Response
	q := &http.Request{URL: &url.URL{Host: c.RemoteAddr().String(), Path: "/v1/client"},
		Header: http.Header{"Connection": {"Upgrade"}, "Upgrade": {"client"}}}
	cfg.Authorize(q.Header)
	if err = q.Write(c); err == nil {
		answer, err = http.ReadResponse(in, nil)
	}
	if err == nil && answer.StatusCode != http.StatusSwitchingProtocols {
		err = fmt.Errorf("%s", answer.Status)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	_ = c.SetDeadline(time.Time{})
	return in, nil
}

// splice copies data in both directions between a client and the leader. It returns when the
// leader's side ends, or a write to the client fails. If the client's side ends first, it only
// passes that end on to the leader.
func splice(client, leader net.Conn, rest io.Reader) {
	done := make(chan struct{})
	go func() {
		_, _ = io.Copy(leader, client)
		if half, ok := leader.(interface{ CloseWrite() error }); ok {
			_ = half.CloseWrite() // the leader may still send answers
		}
		close(done)
	}()
	_, _ = io.Copy(client, rest)
	client.Close()
	leader.Close()
	<-done
}

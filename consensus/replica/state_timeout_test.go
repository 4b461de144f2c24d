//go:build long

package replica

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"
)

// silent listens at the address and never answers, like a suspended process.
func silent(t *testing.T, address string) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
}

// A replica that returns without its disk fetches the leader's state, although the follower that it
// asks first does not answer.
func TestStateWhileAnotherMemberIsSilent(t *testing.T) {
	c := newTrio(t, nil)
	c.start(1, 2, 3)
	c.execute(50)
	leader := c.leader()
	away, other := leader%3+1, (leader+1)%3+1
	c.stop(away)
	if err := os.RemoveAll(c.journal(away)); err != nil {
		t.Fatal(err)
	}
	if err := c.servers[other].Close(); err != nil {
		t.Fatal(err)
	}
	silent(t, c.members[other-1].State)
	c.start(away)
	c.leader()
	c.equal()
}

// A transfer fails when its source stops sending, and its request is cancelled.
func TestATransferStandsStill(t *testing.T) {
	gone := make(chan struct{})
	source := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		_, _ = io.WriteString(w, "begun")
		_ = http.NewResponseController(w).Flush()
		<-q.Context().Done()
		close(gone)
	}))
	defer source.Close()
	body, err := httpGet(t.Context(), source.Client(), source.URL, "/")
	if err != nil {
		t.Fatal(err)
	}
	defer body.Close()
	text := make([]byte, len("begun"))
	if _, err := io.ReadFull(body, text); err != nil {
		t.Fatal(err)
	}
	body.(*transfer).timeout = time.Millisecond
	if _, err := body.Read(text); !errors.Is(err, errSilent) {
		t.Errorf("it ends with %v", err)
	}
	<-gone
}

// On a very busy host, every answer of another member takes longer than half a second. A new
// cluster without journals must still begin.
func TestMembersThatAnswerLate(t *testing.T) {
	c := newTrio(t, func(cfg *Config) { cfg.Durability, cfg.Journal = DurabilityNone, "" })
	c.late = time.Second
	c.start(1, 2, 3)
	c.execute(1)
	c.equal()
}

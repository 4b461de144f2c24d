package replica

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
)

func TestReplicaWaitsForItsRDMAPort(t *testing.T) {
	down := fmt.Errorf("port 1: %w", syscall.ENETDOWN)
	for _, c := range []struct {
		name, transport string
		results         []error // what the attempts to open the transport return
		stops           bool
		want            error
	}{
		{"address and link come", "verbs", []error{syscall.EADDRNOTAVAIL, down, nil}, false, nil},
		{"another error follows", "verbs", []error{down, syscall.ENOMEM}, false, syscall.ENOMEM},
		{"the replica is stopped", "verbs", []error{down}, true, ErrStopping},
		{"another transport", "tcp", []error{syscall.EADDRNOTAVAIL}, false, syscall.EADDRNOTAVAIL},
	} {
		r := &Replica{cfg: Config{Provider: Provider{Name: c.transport}}}
		r.stopping.Store(c.stops)
		logged, attempts := "", 0
		r.cfg.Waits = func(why string) { logged += why }
		err := r.awaitLink(func() error {
			attempts++
			return c.results[attempts-1]
		})
		if !errors.Is(err, c.want) || attempts != len(c.results) || r.waits.Load() != nil {
			t.Errorf("%s: %v after %d attempts, waits %v", c.name, err, attempts, r.waits.Load())
		}
		if strings.Contains(logged, "waits for its RDMA port") != (attempts > 1) {
			t.Errorf("%s: the log has %q", c.name, logged)
		}
	}
}

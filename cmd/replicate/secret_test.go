//go:build long

package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"exchange/internal/replicate/cluster"
	"exchange/internal/replicate/memcached"
)

// statusAt is the status of the answer at a member's port state.
func statusAt(t *testing.T, m cluster.Member, path string, h http.Header) int {
	t.Helper()
	q, err := http.NewRequest("GET", "http://"+m.State+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	q.Header = h
	answer, err := http.DefaultClient.Do(q)
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	return answer.StatusCode
}

// One replica after another gets a secret, and then another one. Clients are served at all replicas
// meanwhile, and a replica with a secret never gives its state without one.
func TestSecretOneReplicaAfterAnother(t *testing.T) {
	needs(t, "memcached", "apt install memcached")
	c, _ := start(t, cluster.Options{Application: "memcached"})
	var secret cluster.Config
	restart := func(m cluster.Member) {
		t.Helper()
		file := filepath.Join(c.Dir(), fmt.Sprintf("replica-%d.toml", m.ID))
		cfg, err := cluster.ReadConfig(file)
		must(t, err)
		cfg.Secret, cfg.PreviousSecret = secret.Secret, secret.PreviousSecret
		f, err := os.Create(file)
		must(t, err)
		must(t, cfg.Write(f))
		must(t, f.Close())
		c.Kill(m.ID)
		must(t, c.Restart(m.ID))
		ready(t, c)
		for _, at := range c.Members {
			client, err := memcached.Dial(at.Clients, patience)
			must(t, err)
			must(t, client.Set("key", "value"))
			client.Close()
		}
	}
	for _, secret = range []cluster.Config{{Secret: "one"}, {Secret: "two", PreviousSecret: "one"}} {
		for _, m := range c.Members {
			restart(m)
			if status := statusAt(t, m, "/v1/state", nil); status != 403 {
				t.Errorf("the state of replica %d without a secret: %d", m.ID, status)
			}
		}
	}
	equal(t, c)
	with := func(secret, header string) http.Header {
		on, err := (&cluster.Config{Cluster: "memcached", Secret: secret}).Replica()
		must(t, err)
		h := http.Header{header: {"203.0.113.7"}}
		on.Authorize(h)
		return h
	}
	for _, m := range c.Members {
		for _, path := range []string{"/v1/state", "/v1/state/members?standing", "/v1/state/entries", "/v1/client",
			"/v1/replica", "/v1/application?digest=1"} {
			for _, h := range []http.Header{nil, with("wrong", "Accept"), with("two", "X-Forwarded-For")} {
				if status := statusAt(t, m, path, h); status != 403 {
					t.Errorf("%s of replica %d with %v: %d", path, m.ID, h, status)
				}
			}
		}
	}
}

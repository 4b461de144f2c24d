package replica

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"exchange/internal/names"
	"exchange/internal/testnet"
	"exchange/rdmaio"
)

// A program that knows no cluster ids gives the same short answer to every request about members.
func TestAReplicaDoesNotStartBesideAnOlderProgram(t *testing.T) {
	for _, durability := range []string{DurabilityNone, DurabilityDisk} {
		t.Run(durability, func(t *testing.T) {
			var members []Member
			for id := 1; id <= 2; id++ {
				members = append(members,
					Member{ID: id, Replication: testnet.Address(t, "127.0.0.1"), State: testnet.Address(t, "127.0.0.1")})
			}
			l, err := names.Listen(members[1].State)
			if err != nil {
				t.Fatal(err)
			}
			older := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				fmt.Fprint(w, `{"cluster": "mixed", "id": 2, "begun": true}`)
			})}
			go func() { _ = older.Serve(l) }()
			defer older.Close()
			cfg := Config{Cluster: "mixed", ID: 1, Members: members, Dir: t.TempDir(), Durability: durability,
				Provider: Provider{Name: "tcp"}, Joined: func() { t.Error("the replica has joined") }}
			if durability != DurabilityNone {
				cfg.Journal = t.TempDir()
			}
			s, err := OpenMachine(cfg, new(history))
			if err != nil {
				t.Fatal(err)
			}
			if err := s.Run(); !errors.Is(err, rdmaio.ErrOlderPeer) || !strings.Contains(err.Error(), "beside replica 2") {
				t.Errorf("Run returns %v", err)
			}
		})
	}
}

// One wrong start must not stop a running cluster.
func TestARunningReplicaContinuesBesideAnOlderProgram(t *testing.T) {
	c := newTrio(t, nil)
	c.start(1, 2, 3)
	c.execute(1)
	r := c.services[c.leader()].Replica()
	c.wait("it has published its leadership", r.everLed.Load)
	r.refuseOlder(3)
	if err := r.Err(); err != nil {
		t.Error(err)
	}
}

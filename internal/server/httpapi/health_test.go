package httpapi

import (
	"testing"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/logon"
	"exchange/internal/replicaapi"
	"exchange/internal/server/peers"
	"exchange/internal/server/ports"
)

// A replica that has lost its majority and waits for the other replicas must pass /healthz.
// Otherwise a liveness probe would kill it.
func TestAReplicaThatWaitsForOthersIsHealthy(t *testing.T) {
	r := &Replica{loop: new(replica.Replica), Published: func() int64 { return 1 }}
	if fault := r.stuck(int64(time.Hour)); fault != "" {
		t.Error(fault)
	}
}

func TestThePublicPortDoesNotSayWhyAReplicaIsNotReady(t *testing.T) {
	h := startingServer()
	h.r.loop = inMajority{}
	for port, want := range map[*ports.Page]string{&ports.PlainPage: "starting\n", &ports.PublicPage: "not ready\n"} {
		c := asked("GET", readyPath, "venue.example", "127.0.0.1")
		h.public(*port)(c)
		if c.Response.StatusCode() != 503 || string(c.Response.Body()) != want {
			t.Errorf("%d %q, want %q", c.Response.StatusCode(), c.Response.Body(), want)
		}
	}
}

func TestAHungDiskIsAProblemOnlyIfOtherReplicasContinue(t *testing.T) {
	const long = 6 * time.Second
	for _, c := range []struct {
		name    string
		on      replica.Status
		problem bool
	}{
		{"all disks pause", replica.Status{Applied: 9, Durable: 7, Held: "entry 8", HeldFor: time.Second}, false},
		{"all disks hang", replica.Status{Applied: 9, Durable: 7, HeldFor: long, DiskHung: long}, false},
		{"all disks hang, and a journal is gone", replica.Status{Applied: 9, HeldFor: long, JournalDamage: "gone"}, true},
		{"only this disk hangs", replica.Status{Applied: 9, Durable: 8, DiskHung: long}, true},
		{"and its buffer is full", replica.Status{Applied: 9, Durable: 20, HeldFor: long, DiskHung: long}, true},
	} {
		if got := diskProblem(c.on); (got != "") != c.problem {
			t.Errorf("%s: the problem is %q", c.name, got)
		}
	}
}

func TestAReplicaWithoutStatementsIsReadyIfOnlyTheLeaderServes(t *testing.T) {
	h := startingServer()
	h.r.Peers = peers.New(peers.Replica{Config: h.r.Config, MakesStatements: func() bool { return true }})
	for serve, ready := range map[string]bool{logon.ServeAll: false, logon.ServeLeader: true} {
		h.r.Status = func() *replicaapi.Status { return &replicaapi.Status{Serve: serve} }
		if problem := h.r.listsProblem(); (problem == "") != ready {
			t.Errorf("serve = %s: the problem is %q", serve, problem)
		}
	}
}

package server

import (
	"testing"
	"time"

	"exchange/consensus/replica"
)

// A liveness probe would kill a replica that has left its epoch and waits for the others.
func TestAReplicaThatWaitsForOthersIsHealthy(t *testing.T) {
	r := &Replica{loop: new(replica.Replica)}
	r.turned.Store(1)
	if fault := r.stuck(int64(time.Hour)); fault != "" {
		t.Error(fault)
	}
}

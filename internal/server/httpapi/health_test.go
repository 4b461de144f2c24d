package httpapi

import (
	"testing"
	"time"

	"exchange/consensus/replica"
)

// A liveness probe would kill a replica that has left its epoch and waits for the others.
func TestAReplicaThatWaitsForOthersIsHealthy(t *testing.T) {
	r := &Replica{loop: new(replica.Replica), Published: func() int64 { return 1 }}
	if fault := r.stuck(int64(time.Hour)); fault != "" {
		t.Error(fault)
	}
}

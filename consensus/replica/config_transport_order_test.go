package replica

import (
	"testing"

	"exchange/rdmaio"
	"exchange/rdmaio/shm"
	"exchange/rdmaio/tcp"
	"exchange/rdmaio/verbs"
)

// An early commit is unsafe on cards, which may reorder WRITEs, and gains nothing on shared memory.
func TestOnlyTCPCommitsEarly(t *testing.T) {
	for name, p := range map[string]any{"tcp": new(tcp.Provider), "shm": new(shm.Provider), "verbs": new(verbs.Provider)} {
		ordered, ok := p.(rdmaio.Ordered)
		if early := ok && ordered.WritesInOrder(); early != (name == "tcp") {
			t.Errorf("%s keeps WRITEs in order: %v", name, early)
		}
	}
}

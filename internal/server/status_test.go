package server

import (
	"testing"

	"exchange/internal/replicaapi"
)

// wokenLoop is a loop that calls a function when it is woken.
type wokenLoop struct {
	loop
	turn func()
}

func (l wokenLoop) Wake() { l.turn() }

func TestFreshStatus(t *testing.T) {
	r, stands := new(Replica), false
	r.status.Store(&replicaapi.Status{Resting: 0})
	r.loop = wokenLoop{turn: func() {
		if !stands && r.statusWanted.Swap(false) {
			r.status.Store(&replicaapi.Status{Resting: 1})
		}
	}}
	if s := r.freshStatus(); s.Resting != 1 {
		t.Error("the status is from before the question")
	}
	stands = true
	if r.freshStatus().Resting != 1 {
		t.Error("a loop that stands still has lost its last status")
	}
}

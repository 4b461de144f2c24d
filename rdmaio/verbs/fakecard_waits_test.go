//go:build verbs && fakecard && linux && cgo

package verbs

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"exchange/rdmaio"
)

// While the key of a grant is on its way, a pair refuses more WRITEs than it can hold. It must not
// post them with the read-only key.
func TestWritesWaitForTheirKeyInAFullLane(t *testing.T) {
	useDriver(t, forcesWrite)
	w, o, _ := openTwo(t, Config{Batch: true, UnreachableAfter: time.Minute}, Config{})
	meet(t, w, o)
	notices := &o.peers[1].inbound.write
	notices.Lock()
	o.set(t, readWrite)
	posted := 0
	for ; posted < SendQueueDepth; posted++ {
		write := rdmaio.WorkRequest{ID: uint64(posted), Opcode: rdmaio.Write, RemoteOffset: 64, Local: []byte("granted!")}
		if w.pairs[0].PostSend(&write) != nil {
			break
		}
	}
	notices.Unlock()
	if got := w.outcomes(t, posted); got[:4] != "0:0 " {
		t.Errorf("of %d WRITEs: %.30s", posted, got)
	}
}

// The address of a configured GID index may come after the start, so the caller must know to wait.
func TestAnEmptyGIDEntryIsAMissingLink(t *testing.T) {
	describePort(t, 0, 1, fakePort{})
	_, err := Open(Config{
		Cluster: t.Name(), Local: 1, Incarnation: 1, Listen: "127.0.0.1:0", Device: "fakecard0", Port: 1, GIDIndex: 1,
	})
	if !errors.Is(err, syscall.ENETDOWN) {
		t.Errorf("the replica would exit: %v", err)
	}
}

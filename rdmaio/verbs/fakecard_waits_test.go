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
	for ; posted < sendQueueDepth; posted++ {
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

// A reconnection looks up Ethernet addresses at both ends. The owner loops must not wait for that.
// The gate's end makes two lookups, one to resolve and one to connect. The other end's follow.
func TestTheLoopDoesNotWaitForARP(t *testing.T) {
	for _, passed := range []int{0, 2} {
		writer, owner := twoProcesses(t, false)
		holdARP(true, passed)
		rescue := time.AfterFunc(time.Minute, func() { holdARP(false, 0) })
		if err := writer.pairs[0].Reset(); err != nil {
			t.Fatal(err)
		}
		await(t, "a lookup waits", func() bool { return writer.pairs[0].State() == rdmaio.StateInit && awaitsARP() })
		owner.set(t, readWrite)
		writer.set(t, readWrite)
		if !rescue.Stop() {
			t.Fatalf("after %d lookups, a loop has waited for the next one", passed)
		}
		holdARP(false, 0)
		meet(t, writer, owner)
		writer.post(t, 1, 0, "written")
		if got := writer.outcomes(t, 1); got != "1:0 " {
			t.Errorf("the WRITE after the reconnection: %s", got)
		}
	}
}

//go:build linux && (amd64 || arm64)

package shm

import (
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

// TestStoreOfAnEarlierGrant checks a memory store that began before write permission was revoked.
// The store must be denied even after a new grant, until the writer has acknowledged the
// revocation. A WRITE that is posted meanwhile must wait and then succeed. The test simulates the
// interrupted store by calling the method store directly, without PostSend.
func TestStoreOfAnEarlierGrant(t *testing.T) {
	for name, window := range map[string]int{"whole region": 0, "window": windowParts * pageSize} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			writer, errW := newEndWithWindow(dir, 1, 1, 2, window)
			owner, errO := newEndWithWindow(dir, 2, 1, 1, window)
			if errW != nil || errO != nil {
				t.Fatal(errW, errO)
			}
			defer writer.Close()
			defer owner.Close()
			until(t, "the pair is ready", func() bool {
				x, y := writer.pair.State(), owner.pair.State()
				return x == rdmaio.StateReady && y == rdmaio.StateReady
			})
			goesOn := func() bool {
				return writer.pair.(*queuePair).target.store(8, []byte("earlier!")) == rdmaio.Success
			}
			owner.setAccess(t, rdmaio.RemoteWrite)
			if !goesOn() {
				t.Fatal("denied under its grant")
			}
			clear(owner.mem[8:16])
			for range 3 {
				owner.setAccess(t, 0)
				owner.setAccess(t, rdmaio.RemoteWrite)
				for range 10 {
					owner.PollAsync(nil)
					if goesOn() || !zero(owner.mem[8:16]) {
						t.Fatal("a store of an earlier grant was let through")
					}
				}
			}
			writer.post(t, 7, rdmaio.Write, 0, 0, []byte("new"))
			got := ""
			until(t, "the new write is done", func() bool {
				got += writer.outcomes()
				return got != ""
			})
			if got != "7:0 " || string(owner.mem[:3]) != "new" {
				t.Errorf("outcomes %q, memory %q", got, owner.mem[:3])
			}
			owner.setAccess(t, 0)
			writer.PollAsync(nil) // the writer acknowledges the revocation
			owner.setAccess(t, rdmaio.RemoteWrite)
			writer.post(t, 8, rdmaio.Write, 0, 0, []byte("now"))
			if got := writer.outcomes(); got != "8:0 " {
				t.Errorf("a write that has to wait for nothing: %q", got)
			}
		})
	}
}

// TestHeardOfAnEarlierOwner checks that a writer's acknowledgements of revocations do not count if
// they were meant for another incarnation of the region's owner. After a revocation and a new
// grant, the writer's store must still be denied.
func TestHeardOfAnEarlierOwner(t *testing.T) {
	writer, owner := twoEnds(t)
	atomic.StoreUint64(&writer.life.ackedIncarnation[2], 99)
	atomic.StoreUint64(&writer.life.acked[2], 1000)
	owner.setAccess(t, 0)
	owner.setAccess(t, rdmaio.RemoteWrite)
	owner.PollAsync(nil)
	if writer.pair.(*queuePair).target.store(8, []byte("earlier!")) == rdmaio.Success {
		t.Error("a store of an earlier grant was let through")
	}
}

// TestFenceOfAMappingThatIsOver checks that the addresses of a retired mapping are not reused, so
// that its userfaultfd cannot affect another mapping.
func TestFenceOfAMappingThatIsOver(t *testing.T) {
	a, _ := halfDenied(t)
	b, mem := halfDenied(t)
	memfd, err := unix.MemfdCreate("exchange-test", unix.MFD_CLOEXEC)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(memfd)
	if err := unix.Ftruncate(memfd, int64(len(mem))); err != nil {
		t.Fatal(err)
	}
	address, length := a.address(), uint64(len(a.mem))
	owners, err := unix.FcntlInt(uintptr(a.uffd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(owners)
	a.retire(false)
	// The cleanup of halfDenied closes a.uffd, so give it a descriptor to close.
	a.uffd, err = unix.Open("/dev/null", unix.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	for range 50 {
		next, err := arm(memfd, len(mem))
		if err != nil {
			t.Fatal(err)
		}
		defer next.disarm()
		if next.address() < address+length && address < next.address()+length {
			t.Fatal("its addresses are used again")
		}
	}
	for _, on := range []bool{true, false} {
		if err := protect(owners, address, length, on); err != unix.ENOENT {
			t.Errorf("protect %v: %v", on, err)
		}
	}
	if b.store(0, []byte{1}) != rdmaio.Success || b.store(uint64(pageSize), []byte{1}) == rdmaio.Success {
		t.Error("another mapping is not as it was")
	}
}

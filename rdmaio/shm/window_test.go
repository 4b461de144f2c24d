//go:build linux && (amd64 || arm64)

package shm

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

// TestPartsOfARegion checks which regions are made writable only a few parts at a time (the
// window), and the size of those parts.
func TestPartsOfARegion(t *testing.T) {
	for _, c := range []struct {
		size, window int
		huge         bool
		want         uint64
	}{
		{1 << 20, 0, false, 0},
		{WholeRegion, 0, false, 0},
		{WholeRegion + 1, 0, false, defaultWindow / windowParts},
		{16 << 20, 0, true, 0},
		{16 << 20, 4 << 20, false, 512 << 10},
		{16 << 20, 4 << 20, true, 0},
		{4 << 20, 4 << 20, false, 0},
		{1 << 20, 1, false, uint64(pageSize)},
	} {
		cfg := Config{Window: c.window}
		if got := cfg.partSize(&region{size: c.size, huge: c.huge}); got != c.want {
			t.Errorf("%+v: parts of %d bytes", c, got)
		}
	}
}

// TestWindowIsWhatItSays grants and revokes the write permission at random, and moves the window of
// writable parts. After each step, it tries to write to every part. A write must succeed exactly in
// the parts that f.open lists, because a revocation protects only those parts.
func TestWindowIsWhatItSays(t *testing.T) {
	const parts = 20
	length := parts*pageSize*2 - pageSize // the last part has half the size of the others
	fd, mem, err := newMemory("exchange-test", length, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	defer unix.Munmap(mem)
	if err := catchFaults(); err != nil {
		t.Fatal(err)
	}
	a, err := arm(fd, length)
	if err != nil {
		t.Fatal(err)
	}
	defer a.disarm()
	f := &fence{uffd: a.uffd, address: a.address(), length: uint64(length), part: uint64(2 * pageSize), written: new(atomic.Uint32), served: new(uint64)}
	random := rand.New(rand.NewPCG(1, 2))
	given := false
	for step := range 3000 {
		var what string
		switch n := random.IntN(20); {
		case n == 0:
			what, given = "take", false
			err = f.revoke(0)
		case n == 1:
			what, given = "give", true
			err = f.grant()
		default:
			part := uint32(random.IntN(parts + 2)) // the two highest values are outside the region
			want := uint64(step+1)<<32 | uint64(part)
			what = fmt.Sprint("slide to ", part)
			err = nil
			if f.slide(want, 0) != (given && part < parts) {
				t.Fatalf("step %d: slide to part %d, with the right given: %v", step, part, given)
			}
			if given && part < parts && (*f.served != want || !slices.Contains(f.open, part)) {
				t.Fatalf("step %d: slide to part %d: open %v", step, part, f.open)
			}
		}
		if err != nil {
			t.Fatalf("step %d: %s: %v", step, what, err)
		}
		if len(f.open) > windowParts || !given && len(f.open) > 0 {
			t.Fatalf("step %d: %s: open %v, with the right given: %v", step, what, f.open, given)
		}
		for part := range uint32(parts) {
			start, end := uint64(part)*f.part, min(uint64(part+1)*f.part, f.length)
			for _, at := range []uint64{start, end - 8} {
				passed := a.store(at, []byte("written!")) == rdmaio.Success
				if passed != slices.Contains(f.open, part) {
					t.Fatalf("step %d: %s: a write at %d of part %d passed: %v, open are %v", step, what, at, part, passed, f.open)
				}
			}
		}
	}
}

// TestWantsOutOfOrder sends requests to make a part of the region writable, out of order. An old
// request that arrives late must not replace a newer one as the last request served.
func TestWantsOutOfOrder(t *testing.T) {
	writer, owner := windowEnds(t)
	owner.hold(false)
	f := owner.pair.(*queuePair).fence
	shown := &owner.life.served[writer.Local()][0]
	for _, c := range []struct{ want, shown uint64 }{
		{5<<32 | 3, 5<<32 | 3}, {4<<32 | 7, 5<<32 | 3}, {5<<32 | 3, 5<<32 | 3}, {6 << 32, 6 << 32}, {0, 6 << 32},
		// In these cases, the request counter wraps around.
		{1<<31<<32 | 1, 1<<31<<32 | 1}, {math.MaxUint32 << 32, math.MaxUint32 << 32}, {2, 2}, {math.MaxUint32 << 32, 2},
	} {
		if !f.slide(c.want, 0) {
			t.Errorf("want %x is not served", c.want)
		}
		if got := atomic.LoadUint64(shown); got != c.shown {
			t.Errorf("after want %x the peer sees %x, expected %x", c.want, got, c.shown)
		}
	}
}

// TestPorterFarBehind fills the socket to a listener that does not read. The connection must stay
// usable. A request to make a part of the region writable must be sent when there is room again.
func TestPorterFarBehind(t *testing.T) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(ends[0])
	defer unix.Close(ends[1])
	c := &caller{p: &Provider{life: new(lifePage)}, peer: 2}
	l := &link{socket: ends[0]}
	for asked := 0; !l.full; asked++ {
		l.more[1].Store(true)
		if asked == 1e6 {
			t.Fatal("the queue has no end")
		}
		if !c.askForMore(l) {
			t.Fatalf("the connection counts as broken after %d messages", asked)
		}
	}
	for err == nil {
		_, _, err = receive(ends[1])
	}
	c.p.life.wants[2][1] = 77
	if !c.askForMore(l) || l.full {
		t.Fatal("it does not go on")
	}
	if m, _, err := receive(ends[1]); err != nil || m.kind != msgMore || m.pd != 1 || m.address != 77 {
		t.Errorf("told afterwards: %+v, %v", m, err)
	}
}

// windowEnds returns two connected ends in this process. The writer has write permission for the
// owner's region, of which only a few parts (the window) are writable at a time. The window does
// not move until the test calls owner.hold(false).
func windowEnds(t *testing.T) (writer, owner *end) {
	t.Helper()
	dir := t.TempDir()
	var ends [3]*end
	for id := rdmaio.NodeID(1); id <= 2; id++ {
		e, err := newEndWithWindow(dir, id, 1, 3-id, windowParts*pageSize)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { e.Close() })
		ends[id] = e
	}
	writer, owner = ends[1], ends[2]
	until(t, "the pair is ready", func() bool {
		x, y := writer.pair.State(), owner.pair.State()
		return x == rdmaio.StateReady && y == rdmaio.StateReady
	})
	owner.setAccess(t, rdmaio.RemoteRead|rdmaio.RemoteWrite)
	owner.hold(true)
	return writer, owner
}

// hold stops the window of writable parts from moving if the argument is true, and otherwise lets
// it move again.
func (e *end) hold(on bool) {
	f := e.pair.(*queuePair).fence
	f.mu.Lock()
	f.granted = !on
	f.mu.Unlock()
}

const farPart = 12 // this part of the region is still write-protected directly after a grant

func (e *end) post(t *testing.T, id uint64, op rdmaio.Opcode, flags rdmaio.SendFlags, offset int, local []byte) {
	t.Helper()
	if err := e.pair.PostSend(&rdmaio.WorkRequest{ID: id, Opcode: op, Flags: flags, RemoteOffset: uint64(offset), Local: local}); err != nil {
		t.Fatalf("post %d: %v", id, err)
	}
}

// outcomes polls once, and returns the completions as text in the form "id:status ".
func (e *end) outcomes() (text string) {
	var c [64]rdmaio.Completion
	for _, done := range c[:e.cq.Poll(c[:])] {
		text += fmt.Sprintf("%d:%d ", done.ID, done.Status)
	}
	return text
}

// TestWritesWaitInLine checks that a WRITE outside the window of writable parts waits, together
// with all later requests. When the window moves, they must take effect in the order of posting.
func TestWritesWaitInLine(t *testing.T) {
	writer, owner := windowEnds(t)
	local, err := writer.AllocLocal(testRegion)
	if err != nil {
		t.Fatal(err)
	}
	long := local[:9*pageSize] // longer than the window
	for i := range long {
		long[i] = byte(i%250) + 1
	}
	read := local[10*pageSize:][:8]
	inline := []byte("inline..")
	writer.post(t, 1, rdmaio.Write, 0, 0, []byte("near"))
	if got := writer.outcomes(); got != "1:0 " {
		t.Fatalf("within the window: %q", got)
	}
	writer.post(t, 2, rdmaio.Write, 0, farPart*pageSize, inline)
	copy(inline, "changed!") // PostSend must have copied the inline data
	writer.post(t, 3, rdmaio.Write, rdmaio.Unsignaled, 8, []byte("behind"))
	writer.post(t, 4, rdmaio.Read, 0, farPart*pageSize, read)
	writer.post(t, 5, rdmaio.Write, 0, 5*pageSize+100, long)
	for range 100 {
		owner.PollAsync(nil)
		if got := writer.outcomes(); got != "" {
			t.Fatalf("while the window stands: %q", got)
		}
	}
	if !zero(owner.mem[8:]) {
		t.Fatal("something was written that should wait")
	}
	owner.hold(false)
	var got string
	until(t, "all is done", func() bool {
		owner.PollAsync(nil)
		got += writer.outcomes()
		return len(got) == len("2:0 4:0 5:0 ")
	})
	if got != "2:0 4:0 5:0 " {
		t.Errorf("outcomes %q", got)
	}
	if string(read) != "inline.." {
		t.Errorf("read %q behind a write of it", read)
	}
	if string(owner.mem[8:14]) != "behind" || !bytes.Equal(owner.mem[5*pageSize+100:][:len(long)], long) {
		t.Error("the owner's memory is not what was written")
	}
}

// TestWhatWaitsIsBounded checks that the wait queue accepts only as many requests as the completion
// queue has room for, and that each of them gets a completion.
func TestWhatWaitsIsBounded(t *testing.T) {
	writer, owner := windowEnds(t)
	posted := uint64(0)
	var err error
	for ; err == nil; posted++ {
		err = writer.pair.PostSend(&rdmaio.WorkRequest{ID: posted, Opcode: rdmaio.Write, RemoteOffset: farPart * uint64(pageSize), Local: []byte{1}})
	}
	if err != rdmaio.ErrQueueFull || posted-1 != testQueue {
		t.Fatalf("%v after %d with a completion queue for %d", err, posted-1, testQueue)
	}
	owner.setAccess(t, 0)
	until(t, "it is told", func() bool { return writer.pair.State() == rdmaio.StateError || writer.cq.Poll(nil) > 0 })
	var c [2 * testQueue]rdmaio.Completion
	n := writer.cq.Poll(c[:])
	if n != testQueue || c[0].Status != rdmaio.RemoteAccessError || c[1].Status != rdmaio.Flushed || c[n-1].Status != rdmaio.Flushed {
		t.Errorf("%d completions: %+v", n, c[:n])
	}
}

// TestWhatWaitsEnds posts WRITEs that must wait, because the first is for a part of the region that
// is not writable yet. It checks their completions after the permission is revoked, the pair is
// reset, or the owner dies.
func TestWhatWaitsEnds(t *testing.T) {
	for _, c := range []struct {
		name, want string
		end        func(t *testing.T, writer, owner *end)
	}{
		{"the right is taken", "1:1 2:3 ", func(t *testing.T, _, owner *end) { owner.setAccess(t, 0) }},
		{"the right is taken and given again", "1:1 2:3 ", func(t *testing.T, _, owner *end) {
			owner.setAccess(t, 0)
			owner.setAccess(t, rdmaio.RemoteWrite)
			// The waiting WRITE has asked for its part of the region to be made writable. Let the
			// owner handle that.
			owner.PollAsync(nil)
		}},
		{"the pair is reset", "1:3 2:3 ", func(t *testing.T, writer, _ *end) {
			if err := writer.pair.Reset(); err != nil {
				t.Fatal(err)
			}
		}},
		{"the owner is gone", "1:2 2:3 ", func(_ *testing.T, _, owner *end) { owner.Close() }},
	} {
		t.Run(c.name, func(t *testing.T) {
			writer, owner := windowEnds(t)
			before := bytes.Clone(owner.mem)
			writer.post(t, 1, rdmaio.Write, 0, farPart*pageSize, []byte("late"))
			writer.post(t, 2, rdmaio.Write, 0, 0, []byte("behind"))
			if got := writer.outcomes(); got != "" {
				t.Fatalf("it did not wait: %q", got)
			}
			c.end(t, writer, owner)
			var got string
			until(t, "both have ended", func() bool {
				got += writer.outcomes()
				return len(got) >= len(c.want)
			})
			if got != c.want {
				t.Errorf("outcomes %q, want %q", got, c.want)
			}
			if c.want[2] != '2' && !bytes.Equal(before, owner.mem) {
				t.Error("it was placed")
			}
		})
	}
}

// TestWindowNeedsNoOwnerLoop checks that the listener goroutine moves the window of writable parts
// while the region's owner does not poll.
func TestWindowNeedsNoOwnerLoop(t *testing.T) {
	writer, owner := windowEnds(t)
	owner.hold(false)
	for part := range testRegion / pageSize {
		writer.post(t, uint64(part), rdmaio.Write, 0, part*pageSize+8, []byte{byte(part + 1)})
		var got string
		until(t, "it is done", func() bool {
			got += writer.outcomes()
			return got != ""
		})
		if want := fmt.Sprintf("%d:0 ", part); got != want || owner.mem[part*pageSize+8] != byte(part+1) {
			t.Fatalf("outcome %q, memory %d", got, owner.mem[part*pageSize+8])
		}
	}
}

// TestStoppedOwnerOfAWindow stops the process that owns the region. WRITEs to the parts that are
// already writable (the window) must succeed. Other WRITEs must wait until the owner resumes.
func TestStoppedOwnerOfAWindow(t *testing.T) {
	dir := t.TempDir()
	e := openEnd(t, dir, 1, 1, 2)
	owner := startChild(t, "window-member", dir, 2, 1, 1)
	e.untilReady(t)
	owner.says("granted")
	owner.stop()
	e.post(t, 1, rdmaio.Write, 0, pageSize, []byte("within"))
	if got := e.outcomes(); got != "1:0 " {
		t.Fatalf("within the window: %q", got)
	}
	value := []byte{77, 0, 0, 0, 0, 0, 0, 0}
	e.post(t, 2, rdmaio.Write, 0, farPart*pageSize, value)
	e.post(t, 3, rdmaio.Write, 0, 0, value)
	for range 100 {
		if got := e.outcomes(); got != "" {
			t.Fatalf("beyond the window of a stopped owner: %q", got)
		}
	}
	owner.resume()
	var got string
	until(t, "it is done", func() bool {
		got += e.outcomes()
		return len(got) >= len("2:0 3:0 ")
	})
	if got != "2:0 3:0 " {
		t.Fatalf("outcomes %q", got)
	}
	owner.says("saw 77")
}

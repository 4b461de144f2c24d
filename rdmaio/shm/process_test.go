//go:build linux && (amd64 || arm64)

package shm

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

// revocationsVariable is the environment variable that sets the number of rounds in the revocation
// tests.
const revocationsVariable = "EXCHANGE_REVOCATIONS"

// TestStaleWriter stops a writer at an arbitrary point, revokes its permission, and changes the
// memory. When the writer resumes, it must get RemoteAccessError and must not overwrite anything.
func TestStaleWriter(t *testing.T) {
	dir := t.TempDir()
	owner := openEnd(t, dir, 1, 1, 2)
	writer := startChild(t, "reporting-writer", dir, 2, 1, 1)
	owner.untilReady(t)
	decided := make([]byte, testRegion)
	for round := range 100 {
		owner.setAccess(t, rdmaio.RemoteWrite)
		owner.untilWritten(writer, 1)
		writer.stop()
		owner.setAccess(t, 0)
		for i := range decided {
			decided[i] = byte(round + i)
		}
		copy(owner.mem, decided)
		for len(writer.lines) > 0 {
			<-writer.lines // discard the denials from before the grant
		}
		writer.resume()
		writer.says("denied")
		if !bytes.Equal(owner.mem, decided) {
			t.Fatalf("round %d: the stale writer has overwritten what was decided", round)
		}
	}
}

// TestRevocationsAgainstATightLoop revokes a busy writer's permission, by default 10,000 times. No
// write may take effect after a revocation has returned.
func TestRevocationsAgainstATightLoop(t *testing.T) {
	dir := t.TempDir()
	owner := openEnd(t, dir, 1, 1, 2)
	owner.revokeAgainAndAgain(startChild(t, "writer", dir, 2, 1, 1), 10_000, 1)
}

// TestRevocationsOfAWindow is like TestRevocationsAgainstATightLoop, but the region is larger than
// the window, which is the part that a peer can write at one time. The writer cycles through the
// whole region. With 4 KiB pages, the region has 16 pages and the window has 8.
func TestRevocationsOfAWindow(t *testing.T) {
	dir := t.TempDir()
	owner, err := newEndWithWindow(dir, 1, 1, 2, windowParts*pageSize)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { owner.Close() })
	owner.revokeAgainAndAgain(startChild(t, "spread-writer", dir, 2, 1, 1), 3_000, spread/8)
}

// revokeAgainAndAgain repeatedly grants and revokes the permission of a running writer. After each
// revocation, it checks that the written words do not change. step is the distance between those
// words, in words.
func (e *end) revokeAgainAndAgain(writer *child, rounds, step int) {
	t := writer.t
	t.Helper()
	e.untilReady(t)
	var then [writtenWords]uint64
	late := 0
	if text := os.Getenv(revocationsVariable); text != "" {
		var err error
		if rounds, err = strconv.Atoi(text); err != nil {
			t.Fatal(err)
		}
	}
	for range rounds {
		e.setAccess(t, rdmaio.RemoteWrite)
		e.untilWritten(writer, step)
		e.setAccess(t, 0)
		for i := range then {
			then[i] = atomic.LoadUint64(e.word(i * step))
		}
		for range 10 {
			for i := range then {
				if atomic.LoadUint64(e.word(i*step)) != then[i] {
					late++
				}
			}
		}
	}
	if late > 0 {
		t.Errorf("%d words written after a revocation had returned", late)
	}
}

// TestKillNoticeAndRestart kills a writer in the middle of its loop and starts it again, several
// times.
func TestKillNoticeAndRestart(t *testing.T) {
	dir := t.TempDir()
	owner := openEnd(t, dir, 1, 1, 2)
	next := func(kind rdmaio.EventKind, incarnation uint64) {
		t.Helper()
		var ev [1]rdmaio.AsyncEvent
		until(t, "there is an event", func() bool { return owner.PollAsync(ev[:]) == 1 })
		if ev[0] != (rdmaio.AsyncEvent{Kind: kind, Peer: 2, Incarnation: incarnation}) {
			t.Fatalf("event %+v, want kind %d incarnation %d", ev[0], kind, incarnation)
		}
	}
	for incarnation := uint64(1); incarnation <= 8; incarnation++ {
		writer := startChild(t, "writer", dir, 2, incarnation, 1)
		next(rdmaio.PeerUp, incarnation)
		owner.untilReady(t)
		if owner.pair.PeerIncarnation() != incarnation || owner.pair.Access() != 0 {
			t.Fatalf("incarnation %d of %d with access %d", owner.pair.PeerIncarnation(), incarnation, owner.pair.Access())
		}
		owner.setAccess(t, rdmaio.RemoteWrite)
		owner.untilWritten(writer, 1)
		at := time.Now()
		if err := writer.cmd.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		if incarnation%2 == 0 {
			owner.setAccess(t, 0) // revoke from the dying process, before PeerDown is reported
		}
		next(rdmaio.PeerDown, incarnation)
		t.Logf("told dead after %v", time.Since(at))
		then := bytes.Clone(owner.mem)
		if owner.pair.State() != rdmaio.StateError {
			t.Fatalf("state %d", owner.pair.State())
		}
		writer.kill()
		if !bytes.Equal(then, owner.mem) {
			t.Fatal("the dead wrote after it was told dead")
		}
		if err := owner.pair.Reset(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestNoticeWithoutPidfd checks that the kernel marks the robust futex in the lifePage of a killed
// process, so that a peer can see the death without the pidfd.
func TestNoticeWithoutPidfd(t *testing.T) {
	dir := t.TempDir()
	owner := openEnd(t, dir, 1, 1, 2)
	member := startChild(t, "member", dir, 2, 1, 1)
	owner.untilReady(t)
	page := owner.peers[2].link.life
	if page.dead() {
		t.Fatal("marked dead while it lives")
	}
	if err := member.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	until(t, "the kernel has marked the life page", page.dead)
}

// TestStoppedPeerStaysUp checks that a stopped process is not reported as dead, and that WRITEs to
// its memory succeed.
func TestStoppedPeerStaysUp(t *testing.T) {
	dir := t.TempDir()
	e := openEnd(t, dir, 1, 1, 2)
	member := startChild(t, "member", dir, 2, 1, 1)
	e.untilReady(t)
	member.says("granted")
	member.stop()
	var ev [4]rdmaio.AsyncEvent
	for range 200 {
		for _, got := range ev[:e.PollAsync(ev[:])] {
			if got.Kind == rdmaio.PeerDown {
				t.Fatal("a stopped process was told dead")
			}
		}
		time.Sleep(time.Millisecond)
	}
	value := []byte{77, 0, 0, 0, 0, 0, 0, 0}
	if err := e.pair.PostSend(&rdmaio.WorkRequest{Opcode: rdmaio.Write, Local: value}); err != nil {
		t.Fatal(err)
	}
	var c [1]rdmaio.Completion
	if e.cq.Poll(c[:]) != 1 || c[0].Status != rdmaio.Success {
		t.Fatalf("completion %+v", c[0])
	}
	member.resume()
	member.says("saw 77")
}

// TestFenceOutlivesItsOwner checks that the write protection stays as it was when the owner dies,
// because the writer has its own copy of the userfaultfd.
func TestFenceOutlivesItsOwner(t *testing.T) {
	for _, granted := range []bool{false, true} {
		dir := t.TempDir()
		e := openEnd(t, dir, 1, 1, 2)
		role := "writer" // this role grants no permission
		if granted {
			role = "member"
		}
		owner := startChild(t, role, dir, 2, 1, 1)
		e.untilReady(t)
		if granted {
			owner.says("granted")
		}
		target := e.pair.(*queuePair).target
		owner.kill()
		if status := target.store(0, []byte("stale")); (status == rdmaio.Success) != granted {
			t.Errorf("granted %v: a store to the dead owner's memory: status %d", granted, status)
		}
		if err := e.pair.PostSend(&rdmaio.WorkRequest{Opcode: rdmaio.Write, Local: []byte("stale")}); err == nil {
			var c [1]rdmaio.Completion
			if e.cq.Poll(c[:]) != 1 || c[0].Status != rdmaio.RetryExceeded {
				t.Errorf("a write to the dead: %+v", c[0])
			}
		} else if err != rdmaio.ErrNotReady {
			t.Errorf("a write to the dead: %v", err)
		}
		if e.pair.State() != rdmaio.StateError {
			t.Errorf("state %d", e.pair.State())
		}
	}
}

// TestNothingIsLeft kills all processes, and checks that they leave no socket and no file.
func TestNothingIsLeft(t *testing.T) {
	dir := t.TempDir()
	cluster, err := openCluster(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.leave()
	one := startChild(t, "member", dir, 1, 1, 2)
	two := startChild(t, "member", dir, 2, 1, 1)
	one.says("granted")
	two.says("granted")
	name := strings.TrimSuffix(cluster.hash.name(1).Name, "1")
	if sockets, _ := os.ReadFile("/proc/net/unix"); !strings.Contains(string(sockets), name) {
		t.Fatalf("no socket %s while they run", name)
	}
	// Check each process's mappings. Counting the files in /dev/shm would not work, because other
	// programs use that directory too.
	for _, c := range []*child{one, two} {
		if maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", c.cmd.Process.Pid)); err != nil || strings.Contains(string(maps), " /dev/shm/") {
			t.Errorf("memory with a name in /dev/shm stays when its process is killed: %v\n%s", err, maps)
		}
	}
	one.kill()
	two.kill()
	if sockets, _ := os.ReadFile("/proc/net/unix"); strings.Contains(string(sockets), name) {
		t.Errorf("a socket %s is left", name)
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("%v is left in the cluster's directory", left)
	}
	openEnd(t, dir, 1, 2, 2)
}

func TestSecondProcessIsRefused(t *testing.T) {
	dir := t.TempDir()
	startChild(t, "member", dir, 2, 1, 1)
	first := openEnd(t, dir, 1, 1, 2)
	first.untilReady(t)
	_, err := Open(Config{Dir: dir, Local: 2, Peers: []rdmaio.NodeID{1}, Incarnation: 2})
	if err == nil || !strings.Contains(err.Error(), "already running") || !strings.Contains(err.Error(), dir) {
		t.Errorf("a second process 2: %v", err)
	}
	other := t.TempDir()
	p, err := Open(Config{Dir: other, Local: 2, Peers: []rdmaio.NodeID{1}, Incarnation: 2})
	if err != nil {
		t.Fatalf("process 2 of another cluster: %v", err)
	}
	p.Close()
}

func TestStrangerIsToldWhy(t *testing.T) {
	dir := t.TempDir()
	host, err := Open(Config{Dir: dir, Local: 1, Peers: []rdmaio.NodeID{2}, Incarnation: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer host.Close()
	stranger, err := Open(Config{Dir: dir, Local: 3, Peers: []rdmaio.NodeID{1, 2}, Incarnation: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer stranger.Close()
	until(t, "the stranger is refused", func() bool {
		err := stranger.Problem(1)
		return err != nil && strings.Contains(err.Error(), "same list of members")
	})
	until(t, "nobody is found", func() bool {
		err := stranger.Problem(2)
		return err != nil && strings.Contains(err.Error(), "not running")
	})
}

func TestBadConfiguration(t *testing.T) {
	dir := t.TempDir()
	for want, cfg := range map[string]Config{
		"ids are 1 to":      {Dir: dir, Local: 0, Incarnation: 1},
		"peer 17":           {Dir: dir, Local: 1, Peers: []rdmaio.NodeID{17}, Incarnation: 1},
		"listed twice":      {Dir: dir, Local: 1, Peers: []rdmaio.NodeID{2, 2}, Incarnation: 1},
		"incarnation 0":     {Dir: dir, Local: 1, Peers: []rdmaio.NodeID{2}},
		"create it first":   {Dir: dir + "/none", Local: 1, Incarnation: 1},
		"cluster directory": {Local: 1, Incarnation: 1},
	} {
		if p, err := Open(cfg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", cfg, err, want)
			if p != nil {
				p.Close()
			}
		}
	}
}

// TestNobodyMayFence checks that fencing works without root privileges. If the test runs as root,
// it runs Probe as the user nobody.
func TestNobodyMayFence(t *testing.T) {
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), roleVariable+"=probe")
	if os.Geteuid() == 0 {
		binary, err := os.Open(os.Args[0]) // the user nobody may lack access to the binary's directory
		if err != nil {
			t.Fatal(err)
		}
		defer binary.Close()
		cmd.Path = "/proc/self/fd/3"
		cmd.ExtraFiles = []*os.File{binary}
		cmd.Dir = "/"
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	}
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	defer stdin.Close()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("as nobody: %v: %s", err, out)
	}
}

// TestNoDescriptorIsLeft opens and closes the transport several times, and checks that no
// descriptor leaks.
func TestNoDescriptorIsLeft(t *testing.T) {
	count := func() int {
		fds, err := os.ReadDir("/proc/self/fd")
		if err != nil {
			t.Fatal(err)
		}
		return len(fds)
	}
	dir := t.TempDir()
	round := func(incarnation uint64) {
		a, errA := newEnd(dir, 1, incarnation, 2)
		b, errB := newEnd(dir, 2, incarnation, 1)
		if errA != nil || errB != nil {
			t.Fatal(errA, errB)
		}
		until(t, "the pair is ready", func() bool {
			x, y := a.pair.State(), b.pair.State() // both ends must poll before either becomes ready
			return x == rdmaio.StateReady && y == rdmaio.StateReady
		})
		a.Close()
		b.Close()
	}
	round(1)
	before := count()
	for i := range uint64(5) {
		round(2 + i)
	}
	if after := count(); after > before {
		t.Errorf("%d descriptors before, %d after", before, after)
	}
}

func TestPostAllocatesNothing(t *testing.T) {
	a, _ := twoEnds(t)
	local, err := a.AllocLocal(4096)
	if err != nil {
		t.Fatal(err)
	}
	var c [4]rdmaio.Completion
	write := rdmaio.WorkRequest{Opcode: rdmaio.Write, Local: local[:256]}
	read := rdmaio.WorkRequest{Opcode: rdmaio.Read, Local: local[256:512]}
	allocs := testing.AllocsPerRun(1000, func() {
		if a.pair.PostSend(&write) != nil || a.pair.PostSend(&read) != nil || a.cq.Poll(c[:]) != 2 || c[1].Status != rdmaio.Success {
			t.Fatal("a write or a read failed")
		}
	})
	if allocs != 0 {
		t.Errorf("a write and a read allocate %v times", allocs)
	}
}

// twoEnds returns two connected ends in this process. The writer may read and write the owner's
// region.
func twoEnds(t testing.TB) (writer, owner *end) {
	t.Helper()
	dir := t.TempDir()
	ends := [3]*end{}
	for id := rdmaio.NodeID(1); id <= 2; id++ {
		e, err := newEnd(dir, id, 1, 3-id)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { e.Close() })
		ends[id] = e
	}
	until(t, "the pair is ready", func() bool {
		x, y := ends[1].pair.State(), ends[2].pair.State()
		return x == rdmaio.StateReady && y == rdmaio.StateReady
	})
	if err := ends[2].pair.ModifyAccess(rdmaio.RemoteRead | rdmaio.RemoteWrite); err != nil {
		t.Fatal(err)
	}
	return ends[1], ends[2]
}

func TestRegionKeepsItsSize(t *testing.T) {
	fd, mem, err := newMemory("exchange-test", pageSize, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	defer unix.Munmap(mem)
	if err := unix.Ftruncate(fd, 0); err == nil {
		t.Error("a region could be cut short under its readers")
	}
	if size, ok := sealedSize(fd); !ok || size != pageSize {
		t.Error("the size is not told right")
	}
}

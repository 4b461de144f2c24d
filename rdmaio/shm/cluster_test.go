//go:build linux && (amd64 || arm64)

package shm

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

func clusterAt(t *testing.T, path string) *cluster {
	t.Helper()
	c, err := openCluster(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.leave)
	return c
}

// TestClusterIsItsDirectory checks that a cluster is identified by its directory, and not by the
// directory's path.
func TestClusterIsItsDirectory(t *testing.T) {
	parent := t.TempDir()
	path, moved, link := filepath.Join(parent, "a"), filepath.Join(parent, "b"), filepath.Join(parent, "link")
	if err := os.Mkdir(path, 0o700); err != nil {
		t.Fatal(err)
	}
	first := clusterAt(t, path)
	if err := os.Rename(path, moved); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(moved, link); err != nil {
		t.Fatal(err)
	}
	if clusterAt(t, moved).hash != first.hash || clusterAt(t, link).hash != first.hash {
		t.Error("the same directory by another path is another cluster")
	}
	if err := os.Remove(moved); err != nil {
		t.Fatal(err)
	}
	for range 20 { // Try several times, because file systems reuse free inode numbers.
		if err := os.Mkdir(path, 0o700); err != nil {
			t.Fatal(err)
		}
		if clusterAt(t, path).hash == first.hash {
			t.Fatal("another directory at the same path is the same cluster")
		}
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
}

// TestTwoMountNamespaces uses one path that names different directories in two mount namespaces.
// The processes must form separate clusters, and must not connect.
func TestTwoMountNamespaces(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root may mount")
	}
	dir := t.TempDir()
	e := openEnd(t, dir, 1, 1, 2)
	other := startChildApart(t, syscall.CLONE_NEWNS, "mounted-member", dir, 2, 1, 1)
	other.says("mounted")
	until(t, "the other is looked for", func() bool { return e.Problem(2) != nil })
	// This member could not start if the process in the other mount namespace had taken its socket
	// name.
	own := startChild(t, "member", dir, 2, 1, 1)
	e.untilReady(t)
	own.says("granted")
	if len(other.lines) > 0 {
		t.Errorf("the member of the other cluster says %q", <-other.lines)
	}
}

// TestTwoPIDNamespaces checks that members in different PID namespaces connect, and that a member's
// death is reported.
func TestTwoPIDNamespaces(t *testing.T) {
	dir := t.TempDir()
	e := openEnd(t, dir, 1, 1, 2)
	apart := startChildApart(t, syscall.CLONE_NEWPID, "member", dir, 2, 1, 1)
	until(t, "the pair is ready", func() bool {
		if err := e.Problem(2); err != nil && strings.Contains(err.Error(), "PID namespace") {
			t.Skip(err) // the kernel is older than 6.5, and the error says so
		}
		return e.pair.State() == rdmaio.StateReady
	})
	apart.says("granted")
	e.post(t, 1, rdmaio.Write, 0, 0, []byte{77, 0, 0, 0, 0, 0, 0, 0})
	apart.says("saw 77")
	var ev [1]rdmaio.AsyncEvent
	until(t, "it is told up", func() bool { return e.PollAsync(ev[:]) == 1 && ev[0].Kind == rdmaio.PeerUp })
	apart.kill()
	until(t, "it is told down", func() bool { return e.PollAsync(ev[:]) == 1 && ev[0].Kind == rdmaio.PeerDown })
}

// TestTwoNetworkNamespaces checks that members in different network namespaces report why they
// cannot connect. A second process must not be able to use an id that is in use in the other
// namespace.
func TestTwoNetworkNamespaces(t *testing.T) {
	dir := t.TempDir()
	noticed := make(chan string, 16)
	notice := func(peer rdmaio.NodeID, what string) { noticed <- fmt.Sprint(peer, ": ", what) }
	first, err := Open(Config{Dir: dir, Local: 1, Peers: []rdmaio.NodeID{2}, Incarnation: 1, Notice: notice})
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	startChildApart(t, syscall.CLONE_NEWNET, "member", dir, 2, 1, 1)
	until(t, "the cause is named", func() bool { return errors.Is(first.Problem(2), errElsewhere) })
	if said := <-noticed; !strings.Contains(said, "2: it runs in another network namespace") {
		t.Errorf("noticed %q", said)
	}
	if p, err := Open(Config{Dir: dir, Local: 2, Peers: []rdmaio.NodeID{1}, Incarnation: 2}); err == nil || !strings.Contains(err.Error(), "another network namespace") {
		t.Errorf("a second process 2: %v", err)
		if err == nil {
			p.Close()
		}
	}
}

// TestPorterRests checks that the listener pauses between calls of accept while the process is out
// of file descriptors.
func TestPorterRests(t *testing.T) {
	var tries atomic.Int64
	accept = func(int, int) (int, unix.Sockaddr, error) {
		tries.Add(1)
		return -1, nil, unix.EMFILE
	}
	dir := t.TempDir()
	began := time.Now()
	p, err := Open(Config{Dir: dir, Local: 1, Peers: []rdmaio.NodeID{2}, Incarnation: 1})
	if err != nil {
		t.Fatal(err)
	}
	openEnd(t, dir, 2, 1, 1)
	until(t, "both were to let somebody in, several times", func() bool { return tries.Load() >= 8 })
	p.Close()
	accept = unix.Accept4
	if most := 2 * (int64(time.Since(began)/shortagePause) + 2); tries.Load() > most {
		t.Errorf("tried %d times in %v", tries.Load(), time.Since(began))
	}
}

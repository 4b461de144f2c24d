//go:build long

package endtoend

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/cluster"
)

// watchUntil runs watch until it has said something, and then interrupts it.
func watchUntil(t *testing.T, says string, args ...string) string {
	t.Helper()
	c := programCommand(append([]string{"watch", "--plain"}, args...)...)
	var said lockedBuffer
	c.Stdout, c.Stderr = &said, &said
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	defer c.Process.Kill()
	said.wait(t, says, 1)
	c.Process.Signal(os.Interrupt)
	if err := c.Wait(); err != nil {
		t.Errorf("watch %v: %v\n%s", args, err, said.String())
	}
	return said.String()
}

// Who joins late, over SoupBinTCP and on the lines, sees the same book as who read the day from its
// first message; every replica gives the same snapshot, and the replicas find each other's feeds
// equal.
func TestWatchJoinsLate(t *testing.T) {
	dir := startDemo(t)
	out, errs, status := run(t, "buy XYZ1 100@10.00\nbuy XYZ1 50@10.00\nsell XYZ1 30@10.00\nsell XYZ1 70@11.00\nquit\n", "client", "--dir", dir, "--sender", "CLIENT1")
	if status != 0 {
		t.Fatalf("client: %s%s", out, errs)
	}
	s, f := waitFor(t, dir, func(s cluster.Survey) bool {
		for _, r := range s.Replicas {
			// The keepers of the snapshots are up to date, and the feeds were compared.
			if r.Status == nil || r.Status.Feed.SnapshotNext != r.Status.FeedNumber+1 || r.Status.Feed.EqualAt != r.Status.FeedNumber {
				return false
			}
		}
		return s.Leader != 0
	})
	books := ""
	for _, r := range f.Replicas {
		text, number, err := anyCluster.Books(r.HTTP)
		// The calendar of the demo's instrument with auctions may have added messages since.
		if err != nil || number < s.Replicas[0].Status.FeedNumber || strings.Count(text, "\n") != 3 || books != "" && text != books {
			t.Errorf("books of replica %d at %d: %v\n%s", r.ID, number, err, text)
		}
		books = text
		watchUntil(t, "* 3 orders rest in all books", "XYZ1", "--feed", r.ITCH, "--glimpse", r.Glimpse)
	}

	capture := filepath.Join(t.TempDir(), "lines")
	lines := programCommand("watch", "XYZ1", "--dir", dir, "--plain", "--lines", "--from-snapshot")
	whole := programCommand("watch", "XYZ1", "--dir", dir, "--plain", "--capture", capture)
	var seen [2]lockedBuffer
	for i, c := range []*exec.Cmd{lines, whole} {
		c.Stdout = &seen[i]
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		defer c.Process.Kill()
	}
	seen[0].wait(t, "* 3 orders rest", 1)
	seen[1].wait(t, "add sell 70@11.00", 1)
	if out, errs, status := run(t, "sell XYZ1 20@10.00\nquit\n", "client", "--dir", dir, "--sender", "CLIENT2"); status != 0 {
		t.Fatalf("client: %s%s", out, errs)
	}
	for i := range seen {
		seen[i].wait(t, "trade 20@10.00", 1)
	}
	whole.Process.Signal(os.Interrupt)
	if err := whole.Wait(); err != nil {
		t.Error(err)
	}
	if said, ok := decode(t, capture); !ok || !strings.Contains(said, "3 orders rest") {
		t.Errorf("the capture: %s", said)
	}
	out, errs, status = run(t, "", "status", "--full", "--dir", dir)
	if status != 0 || !strings.Contains(out, "feeds are equal message by message at least up to") || strings.Contains(out, "ALARM") {
		t.Errorf("status %d:\n%s%s", status, out, errs)
	}
}

// Without a feed there is nothing that watch could have shown.
func TestWatchWithoutAFeed(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	refused(t, exitFailed, []string{"watch", "ABC", "--feed", silent.Addr().String(), "--for", "100ms"}, "no feed at "+silent.Addr().String())
}

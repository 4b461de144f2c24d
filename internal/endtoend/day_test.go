//go:build long

package endtoend

import (
	"context"
	"encoding/json"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"exchange/internal/cluster"
	"exchange/marketdata/client"
)

// An operator halts an instrument, lets it go on, and ends the day: all who follow the feed hear
// its last message and that the session is over, in every way there is; who comes later gets all of
// it, and the same end. Clients can still read what they missed.
func TestTheDayEnds(t *testing.T) {
	dir := startDemo(t)
	_, f := waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 })
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var soup, mold client.Handler
	var counts [2]uint64
	soup = func(number uint64, _ []byte) error {
		counts[0] = number
		return nil
	}
	mold = func(number uint64, _ []byte) error {
		counts[1] = number
		return nil
	}
	ended := make(chan error, 2)
	addresses, servers, lines := []string{}, []string{}, []string{}
	for _, r := range f.Replicas {
		addresses, servers, lines = append(addresses, r.ITCH), append(servers, r.MoldRequest), append(lines, r.Mold)
	}
	go func() { ended <- (&client.Soup{Addresses: addresses}).Run(ctx, soup) }()
	go func() { ended <- (&client.Mold{Lines: lines, RequestServers: servers, From: 1}).Run(ctx, mold) }()

	if out, errs, status := run(t, "", "admin", "halt", "XYZ1", "--dir", dir); status != 0 || !strings.Contains(out, "halted") {
		t.Fatalf("halt: status %d: %s%s", status, out, errs)
	}
	if out, errs, _ := run(t, "buy XYZ1 100@10.00\nquit\n", "client", "--dir", dir, "--sender", "CLIENT1"); !strings.Contains(out+errs, "halt") {
		t.Errorf("an order in a halted instrument: %s%s", out, errs)
	}
	if out, errs, status := run(t, "", "admin", "resume", "XYZ1", "--dir", dir); status != 0 || !strings.Contains(out, "trades") {
		t.Fatalf("resume: status %d: %s%s", status, out, errs)
	}
	if _, errs, status := run(t, "", "admin", "halt", "NONE", "--dir", dir); status != 1 || !strings.Contains(errs, "there are ABC") {
		t.Errorf("halt of nothing: status %d: %s", status, errs)
	}
	if out, errs, status := run(t, "buy XYZ1 100@10.00\nquit\n", "client", "--dir", dir, "--sender", "CLIENT1"); status != 0 {
		t.Fatalf("client: %s%s", out, errs)
	}
	capture := filepath.Join(t.TempDir(), "day")
	whole := programCommand("watch", "XYZ1", "--dir", dir, "--plain", "--capture", capture)
	var seen lockedBuffer
	whole.Stdout = &seen
	if err := whole.Start(); err != nil {
		t.Fatal(err)
	}
	defer whole.Process.Kill()
	seen.wait(t, "add buy 100@10.00", 1)

	var result struct {
		Phase      string
		FeedNumber uint64 `json:"feed_number"`
	}
	out, errs, status := run(t, "", "admin", "end-day", "--dir", dir, "--json")
	if err := json.Unmarshal([]byte(out), &result); err != nil || status != 0 || result.Phase != "C" {
		t.Fatalf("end-day: status %d, %v: %s%s", status, err, out, errs)
	}
	for range 2 {
		if err := <-ended; err != nil {
			t.Errorf("a reader of the feed: %v", err)
		}
	}
	if counts[0] != result.FeedNumber || counts[1] != result.FeedNumber {
		t.Errorf("the readers got messages up to %v of %d", counts, result.FeedNumber)
	}
	if err := whole.Wait(); err != nil {
		t.Errorf("watch does not end with the session: %v\n%s", err, seen.String())
	}
	if said, ok := decode(t, capture); !ok || !strings.Contains(said, "0 orders rest") {
		t.Errorf("the capture: %s", said)
	}
	out, errs, status = run(t, "", "watch", "XYZ1", "--dir", dir, "--for", "30s")
	if status != 0 || !strings.Contains(out, "add buy 100@10.00") || !strings.Contains(errs, "add --follow") {
		t.Errorf("watch in a pipe does not end with the day: status %d: %s%s", status, out, errs)
	}
	for _, r := range f.Replicas { // late
		last := uint64(0)
		err := (&client.Soup{Addresses: []string{r.ITCH}}).Run(ctx, func(number uint64, _ []byte) error {
			last = number
			return nil
		})
		if err != nil || last != result.FeedNumber {
			t.Errorf("replica %d, late: messages up to %d of %d: %v", r.ID, last, result.FeedNumber, err)
		}
	}
	if out, errs, status := run(t, "", "admin", "end-day", "--dir", dir); status != 0 || !strings.Contains(out, "has ended") {
		t.Errorf("a second end: status %d: %s%s", status, out, errs)
	}
	if out, errs, _ := run(t, "buy XYZ1 100@10.00\nquit\n", "client", "--dir", dir, "--sender", "CLIENT1"); !strings.Contains(out+errs, "closed") {
		t.Errorf("an order after the day: %s%s", out, errs)
	}
}

// The next day begins in the running cluster: the day's order ends, the other one stays, and who
// follows the feed gets the end of one session and the whole of the next. It goes on from there
// when a replica has died, and ids of the day before can be used again.
func TestTheNextDayBegins(t *testing.T) {
	dir := startDemo(t)
	// the replicas find out what they all know
	survey, f := waitFor(t, dir, func(s cluster.Survey) bool {
		for _, r := range s.Replicas {
			if r.Status == nil || r.Status.ClusterVersion < 2 {
				return false
			}
		}
		return s.Leader != 0
	})
	script := "buy XYZ1 100@10.00\nbuy XYZ1 200@9.99 gtc\nquit\n"
	if out, errs, status := run(t, script, "client", "--dir", dir, "--sender", "CLIENT1"); status != 0 {
		t.Fatalf("client: %s%s", out, errs)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var addresses []string
	for _, r := range f.Replicas {
		addresses = append(addresses, r.ITCH)
	}
	over := make(chan error, 1)
	go func() {
		over <- (&client.Soup{Addresses: addresses}).Run(ctx, func(uint64, []byte) error { return nil })
	}()
	if _, errs, status := run(t, "", "admin", "new-day", "--dir", dir, "--feed-session", "NOT GOOD"); status != exitFailed || !strings.Contains(errs, "letters and digits") {
		t.Errorf("a bad id: status %d: %s", status, errs)
	}
	session, err := survey.Status(survey.Leader).FeedSession, error(nil)
	out, errs, status := run(t, "", "admin", "new-day", "--id", freshID(), "--dir", dir)
	if status != 0 || strings.Contains(out, session) || !strings.Contains(out, "the next day has begun") {
		t.Fatalf("new-day: status %d: %s%s", status, out, errs)
	}
	if err = <-over; err != nil {
		t.Errorf("a reader of the old session: %v", err)
	}
	next, _ := waitFor(t, dir, func(s cluster.Survey) bool {
		for _, r := range s.Replicas {
			if r.Status == nil || r.Status.FeedSession == session {
				return false
			}
		}
		return s.Agree && s.Leader != 0
	})
	if s := next.Status(next.Leader); s.Resting != 1 || s.FeedNumber >= survey.Status(survey.Leader).FeedNumber+10 {
		t.Errorf("%d orders rest, and the feed is at message %d", s.Resting, s.FeedNumber)
	}
	for _, r := range f.Replicas { // the whole of the next session, from each replica
		snapshot := client.Snapshot{Addresses: []string{r.Glimpse}, Session: next.Status(r.ID).FeedSession}
		for taken, err := snapshot.Take(ctx); err != nil || taken.Books.Orders() != 1; taken, err = snapshot.Take(ctx) {
			if ctx.Err() != nil {
				t.Fatalf("replica %d has no books of the next session: %v", r.ID, err)
			}
		}
	}
	if out, errs, status := run(t, script, "client", "--dir", dir, "--sender", "CLIENT1"); status != 0 || strings.Contains(out, "duplicate") {
		t.Errorf("the next day's orders: status %d: %s%s", status, out, errs)
	}
	if err := syscall.Kill(next.Status(next.Leader).PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	// the replica that died takes the state with the next session
	waitFor(t, dir, func(s cluster.Survey) bool {
		if s.Leader == 0 || !s.Agree || s.FeedAlarm() {
			return false
		}
		for _, r := range s.Replicas {
			if r.Status == nil || r.Status.FeedSession == session || r.Status.Resting != 3 || r.Status.Feed.SnapshotNext == 0 {
				return false
			}
		}
		return true
	})
}

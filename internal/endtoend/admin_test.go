//go:build long

package endtoend

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/cluster"
)

// A leader that is asked to hands over, to whom it is told to; to one that cannot, it does not.
func TestSwitchover(t *testing.T) {
	dir := startDemo(t)
	whole := func(s cluster.Survey) bool { return s.Leader != 0 && len(s.Status(s.Leader).Confirmed) == 2 }
	var result struct {
		From, To int
		Gap      int64 `json:"gap_ns"`
	}
	var was, to int
	for end := time.Now().Add(time.Minute); ; {
		before, _ := waitFor(t, dir, whole)
		was = before.Leader
		to = was%3 + 1
		out, errs, status := run(t, "", "admin", "switchover", "--dir", dir, "--to", fmt.Sprint(to), "--json")
		if status == exitFailed && time.Now().Before(end) {
			// on a busy machine the other may have fallen behind, or another leads, since the
			// cluster was whole
			continue
		}
		if err := json.Unmarshal([]byte(out), &result); err != nil || status != 0 || result.From != was || result.To != to || result.Gap <= 0 {
			t.Fatalf("status %d, %v: from %d to %d:\n%s%s", status, err, was, to, out, errs)
		}
		now, _ := waitFor(t, dir, whole)
		if now.Leader == to {
			break
		}
		if time.Now().After(end) { // a busy machine may have made it silent
			t.Fatalf("replica %d leads, not %d", now.Leader, to)
		}
	}
	if _, errs, status := run(t, "", "admin", "switchover", "--dir", dir, "--to", fmt.Sprint(to)); status != 1 || !strings.Contains(errs, "is already the leader") {
		t.Errorf("status %d: %s", status, errs)
	}
	if _, errs, status := run(t, "", "admin", "switchover", "--dir", dir, "--to", "9"); status != 1 || !strings.Contains(errs, "there is no replica 9: the cluster has 1 2 3") {
		t.Errorf("status %d: %s", status, errs)
	}
}

// Operators cancel, block and disconnect. Each action has a name, and every replica knows it.
func TestOperators(t *testing.T) {
	dir := startDemo(t)
	waitFor(t, dir, func(s cluster.Survey) bool { // the replicas find out what they all know
		for _, r := range s.Replicas {
			if r.Status == nil || r.Status.ClusterVersion < book.OperateVersion {
				return false
			}
		}
		return s.Leader != 0
	})
	admin := func(want int, says string, args ...string) {
		t.Helper()
		out, errs, status := run(t, "", append(append([]string{"admin"}, args...), "--dir", dir)...)
		if status != want || !strings.Contains(out+errs, says) {
			t.Errorf("%v: status %d, want %d with %q:\n%s%s", args, status, want, says, out, errs)
		}
	}
	client := func(script, says string) {
		t.Helper()
		if out, errs, _ := run(t, script+"quit\n", "client", "--dir", dir, "--sender", "CLIENT1"); !strings.Contains(out+errs, says) {
			t.Errorf("%s: want %q:\n%s%s", script, says, out, errs)
		}
	}
	client("buy XYZ1 100@10.00\nbuy XYZ1 200@9.99\nbuy XYZ2 100@9.98\n", "9.98")
	admin(0, "2 orders of CLIENT1>EXCHANGE in XYZ1 cancelled", "cancel-orders", "--session", "CLIENT1", "--symbol", "XYZ1")
	admin(0, "1 order in XYZ2 cancelled", "cancel-orders", "--symbol", "XYZ2", "--operator", "ann")
	admin(2, "no orders are selected", "cancel-orders")
	admin(1, "did you mean XYZ1", "cancel-orders", "--symbol", "XYZI")
	admin(1, "did you mean CLIENT1", "disconnect", "CLIENTI")
	type action struct {
		Operator string
		Orders   int
		Refused  bool
	}
	var actions struct{ Actions []action }
	body, _, _ := run(t, "", "admin", "actions", "--json", "--dir", dir)
	err := json.Unmarshal([]byte(body), &actions)
	// The demo adds its keys and funds as an operator.
	actions.Actions = slices.DeleteFunc(actions.Actions, func(a action) bool { return a.Operator == "demo" })
	if err != nil || len(actions.Actions) < 3 || actions.Actions[1].Operator != "ann" || actions.Actions[0].Orders != 2 ||
		actions.Actions[1].Refused || !actions.Actions[2].Refused {
		t.Errorf("the audit log has %+v, %v", actions, err)
	}
	admin(1, "is not known", "block", "NOBODY")
	admin(1, "CLIENT1 is a session; its participant is OUTSIDE1", "block", "CLIENT1")
	admin(2, "PARTICIPANT is missing", "block")
}

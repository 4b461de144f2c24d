package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/membership"
)

// votingMarket is a leader with three members, of which the first votes.
type votingMarket struct {
	*oneMarket
	list replica.Membership
	// The leader fails at the change with the number failsAt, before or after its effect.
	changes, failsAt int
	takesEffect      bool
}

type votes struct{ *votingMarket }

func newVotingMarket() *votingMarket {
	r := &votingMarket{oneMarket: openMarket()}
	for id := 1; id <= 3; id++ {
		m := config.Member{ID: id, HTTP: fmt.Sprint("127.0.0.1:900", id)}
		member := r.cfg.Program().Replica(m.Listed())
		member.NonVoter = id > 1
		r.list.Members = append(r.list.Members, member)
	}
	return r
}

func (r *votingMarket) MemberDifferences() []string { return nil }
func (r *votingMarket) Members() *membership.Host {
	return &membership.Host{Program: r.cfg.Program(), Replica: votes{r}}
}

func (v votes) Status() replica.Status          { return replica.Status{Current: !v.losesLead, Leader: 1} }
func (v votes) Members() replica.Membership     { return v.list }
func (votes) ClusterDurability() (string, bool) { return "", false }
func (votes) CheckChange(replica.Change) error  { return nil }

func (v votes) MemberProgress() (all []replica.MemberProgress) {
	for _, m := range v.list.Members {
		all = append(all, replica.MemberProgress{Member: m, Reachable: true, CaughtUp: true})
	}
	return all
}

func (v votes) ChangeMembers(_ context.Context, c replica.Change) (replica.Membership, error) {
	v.changes++
	v.losesLead = v.changes == v.failsAt
	if !v.losesLead || v.takesEffect {
		v.list.Members[c.Member.ID-1].NonVoter = c.Kind == replica.DemoteMember
	}
	if v.losesLead {
		return v.list, replica.ErrNotLeader
	}
	return v.list, nil
}

func (r *votingMarket) memberLines() (all []string) {
	for _, a := range r.Actions(nil) {
		all = append(all, a.Subject+" / "+a.Result)
	}
	return all
}

func TestEachChangeOfMembersHasOneLineWhereverTheLeaderFails(t *testing.T) {
	changes := []string{"promote member 2", "promote member 3", "demote member 1"}
	var want []string
	for _, change := range changes {
		want = append(want, "2, 3 / done: "+change)
	}
	for i := range 2 * len(changes) {
		r := newVotingMarket()
		r.failsAt, r.takesEffect = i/2+1, i%2 == 1
		const request = "member/hand-over?voters=2,3&operator=ann"
		_ = serve(t, r, request)
		if got := strings.Join(r.memberLines(), "\n"); !strings.Contains(got, changes[i/2]) {
			t.Errorf("case %d: after the failure, the audit log has %q", i, got)
		}
		r.losesLead = false
		if err := serve(t, r, request+"&again=true"); err != nil {
			t.Fatal(err)
		}
		if got := r.memberLines(); !slices.Equal(got, want) {
			t.Errorf("case %d: the audit log has %q, want %q", i, got, want)
		}
	}
}

// clockSetter counts the lines that the audit log has when the clocks are confirmed.
type clockSetter struct {
	*oneMarket
	lines int
}

func (r *clockSetter) ConfirmClocks() (int64, error) {
	r.lines = len(r.Actions(nil))
	return 0, nil
}

func TestSetTimeIsOnRecordBeforeTheTimeChanges(t *testing.T) {
	r := &clockSetter{oneMarket: openMarket()}
	if err := serve(t, r, "set-time?operator=ann"); err != nil {
		t.Fatal(err)
	}
	if after := len(r.Actions(nil)); r.lines != 1 || after != 1 {
		t.Errorf("the audit log has %d lines before, and %d afterwards", r.lines, after)
	}
}

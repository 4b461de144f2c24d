package membership

import (
	"context"
	"errors"
	"slices"
	"testing"

	"exchange/consensus/replica"
)

func TestAHandOverDemotesTheLeaderLast(t *testing.T) {
	var all []replica.Change
	for _, id := range []int{4, 1, 2, 3} {
		all = append(all, replica.Change{Member: replica.Member{ID: id}})
	}
	for leader, want := range map[int][]int{1: {4, 2, 3, 1}, 3: {4, 1, 2, 3}, 5: {4, 1, 2, 3}} {
		var got []int
		for _, c := range leaderLast(all, leader) {
			got = append(got, c.Member.ID)
		}
		if !slices.Equal(got, want) {
			t.Errorf("with the leader %d the members change in the order %v, want %v", leader, got, want)
		}
	}
}

func TestAHandOverThatHasBegunWaitsForASilentMember(t *testing.T) {
	p := Progress{Members: []Row{{Member: Member{ID: 4}, Role: down}}}
	promotion := replica.Change{Kind: replica.PromoteMember, Member: replica.Member{ID: 4}}
	if awaited := p.awaits(&Request{verb: "hand-over", voters: 0b1000}, promotion); awaited != 4 {
		t.Errorf("member %d is awaited, want 4", awaited)
	}
}

// lagging refuses each change as a leader does while a member has not caught up.
type lagging struct{ Replica }

func (l lagging) ChangeMembers(context.Context, replica.Change) (replica.Membership, error) {
	return replica.Membership{}, l
}
func (lagging) Error() string   { return "replica 4 has not stored its journal yet" }
func (lagging) Unwrap() error   { return replica.ErrRefused }
func (lagging) Temporary() bool { return true }

func TestOnlyAHandOverOutlastsAMemberThatLags(t *testing.T) {
	h := Host{Replica: lagging{}}
	for r, want := range map[*Request]bool{{verb: "hand-over", voters: 0b1000}: true, {verb: "promote", id: 4}: false} {
		if err := h.change(r, replica.Change{Kind: replica.PromoteMember}); errors.Is(err, ErrAgain) != want {
			t.Errorf("%s ends with %v; repeated: want %v", r.verb, err, want)
		}
	}
}

func TestTheSenderIsRemovedLast(t *testing.T) {
	all := replica.Changes(replica.Membership{Members: []replica.Member{{ID: 1}, {ID: 2}}}, nil)
	for role, want := range map[string][]string{
		"follower": {"remove member 2", "remove member 1"},
		down:       {"demote member 1", "remove member 2", "remove member 1"},
	} {
		var got []string
		for _, c := range senderLast(all, Row{Member: Member{ID: 1, Voter: true}, Role: role}) {
			got = append(got, describe(c))
		}
		if !slices.Equal(got, want) {
			t.Errorf("the sender is %s: got %q, want %q", role, got, want)
		}
	}
	p := Progress{Members: []Row{{Member: Member{ID: 1}}, {Member: Member{ID: 4}, Role: catchingUp}}}
	if awaited := p.awaits(&Request{verb: "apply", sender: 1}, all[0]); awaited != 4 {
		t.Errorf("member %d is awaited before the sender's removal, want 4", awaited)
	}
}

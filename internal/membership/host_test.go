package membership

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"testing"

	"exchange/consensus"
	"exchange/consensus/replica"
	"exchange/internal/failure"
)

// leaderOf is a leader that counts the changes that reach it, and keeps its list.
type leaderOf struct {
	list    replica.Membership
	changes int
}

func (l *leaderOf) Status() replica.Status            { return replica.Status{Current: true} }
func (l *leaderOf) Members() replica.Membership       { return l.list }
func (l *leaderOf) ClusterDurability() (string, bool) { return replica.DurabilityDisk, true }
func (l *leaderOf) CheckChange(replica.Change) error  { return nil }

func (l *leaderOf) MemberProgress() (all []replica.MemberProgress) {
	for _, m := range l.list.Members {
		all = append(all, replica.MemberProgress{Member: m, Reachable: true, CaughtUp: true})
	}
	return all
}

func (l *leaderOf) ChangeMembers(context.Context, replica.Change) (replica.Membership, error) {
	l.changes++
	return l.list, nil
}

// A certificate names only the member's id, so the old host's key works for a new host of that id.
func TestAnOldKeyWorksAgainOnlyAfterAYes(t *testing.T) {
	for _, c := range []struct {
		scheme, verb, query string
		refused             bool
	}{
		{"https://", "add", "id=4&host=new", true},
		{"https://", "move", "id=2&host=new", true},
		{"https://", "add", "id=4&host=new&yes=true", false},
		{"https://", "move", "id=2&host=new&yes=true", false},
		{"https://", "add", "id=5&host=new", false},
		{"https://", "move", "id=2&replication=h2:7001", false},
		{"", "add", "id=4&host=new", false},
	} {
		changes, err := request(c.scheme, c.verb, c.query, "")
		if errors.As(err, new(failure.Unconfirmed)) != c.refused || (changes == 0) != c.refused {
			t.Errorf("%+v: %d changes, %v", c, changes, err)
		}
	}
}

func TestLastCopiesLeaveOnlyAfterAYes(t *testing.T) {
	for verb, query := range map[string]string{"remove": "id=2", "move": "id=2&host=new"} {
		changes, err := request("", verb, query, "the others lack a day")
		if !errors.As(err, new(failure.Unconfirmed)) || changes != 0 || !strings.Contains(err.Error(), "lack a day") {
			t.Errorf("%s: %d changes, %v", verb, changes, err)
		}
		if changes, err = request("", verb, query+"&yes=true", "the others lack a day"); changes != 1 || err != nil {
			t.Errorf("%s with a yes: %d changes, %v", verb, changes, err)
		}
	}
}

// request sends a request to the leader of three members, which have removed member 4. The argument
// warning is the answer of Host.MayLeave.
func request(scheme, verb, text, warning string) (changes int, err error) {
	program := *testProgram
	program.State = func(m Member) string { return scheme + m.Addresses["state"] }
	program.Check = func([]Member, Member) error { return nil }
	leader := &leaderOf{list: replica.Membership{
		Version: 2, Members: program.Replicas(three().Members), Left: consensus.Seats(0).With(4),
	}}
	host := &Host{Program: &program, Replica: leader, MayLeave: func(int, bool) (string, error) { return warning, nil }}
	query, _ := url.ParseQuery(text)
	r, err := program.ParseRequest(&Verbs[slices.IndexFunc(Verbs, func(v Verb) bool { return v.Name == verb })], query)
	if err == nil {
		_, err = host.Round(&r)
	}
	return leader.changes, err
}

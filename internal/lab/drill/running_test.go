package drill

import (
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"exchange/internal/cluster"
)

func TestOnlyReplicasOfThisHostAreStruck(t *testing.T) {
	members := []cluster.Replica{{ID: 1}, {ID: 2}, {ID: 4}, {ID: 7, NonVoter: true}}
	for _, c := range []struct {
		scenario       string
		local, leaders []int // leaders: those under which the scenario can strike
	}{
		{"handover", nil, []int{1, 2, 4}},
		{"leader-kill", nil, nil},
		{"leader-kill", []int{4}, []int{4}},
		{"leader-stop", []int{7}, nil},
		{"follower-kill", []int{4}, []int{1, 2}},
		{"follower-slow", []int{7}, []int{1, 2, 4}},
	} {
		r := &Running{Attached: &cluster.Attached{File: cluster.File{Replicas: members}}, local: c.local}
		named, _ := Named([]string{c.scenario})
		s := newScene(named[0], Options{Running: r}, 0)
		leaders := slices.DeleteFunc([]int{1, 2, 4}, func(id int) bool { return !r.canStrike(s.scenario, id) })
		if err := r.fits(s.scenario); !slices.Equal(leaders, c.leaders) || (err == nil) != (c.leaders != nil) {
			t.Errorf("%+v: it strikes under the leaders %v; %v", c, leaders, err)
		}
		if s.scenario.strikesFollower() && s.follower(1) != c.local[0] {
			t.Errorf("%+v: it strikes replica %d", c, s.struck)
		}
	}
}

func TestALateAnswerToALogonIsNoRefusal(t *testing.T) {
	l := &fixLoad{load: new(load)}
	l.refused("a:1", &net.OpError{Op: "read", Err: net.ErrClosed})
	l.refused("b:1", &net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded})
	l.refused("c:1", io.EOF)
	if first := l.refusal.Load(); first == nil || first.why != "c:1: EOF" {
		t.Errorf("the first refusal is %v", first)
	}
}

func TestADrillThatCouldNotStartReportsItsClusterAndNoChecks(t *testing.T) {
	c := &cluster.Attached{File: cluster.File{Provider: "tcp", Durability: "disk"}}
	c.Addresses = map[int]string{1: "", 2: "", 4: ""}
	o := Options{Clients: 4, OUCH: 2, Running: &Running{Attached: c, Sessions: make([]cluster.Session, 3)}}
	var text strings.Builder
	Failed(Scenarios[0], o, io.EOF).Print(&text)
	if !strings.Contains(text.String(), "3 replicas over tcp, durability disk, 3 FIX and 0 OUCH") ||
		strings.Contains(text.String(), "\nok ") {
		t.Error(text.String())
	}
}

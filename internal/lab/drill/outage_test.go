package drill

import (
	"testing"

	"exchange/internal/cluster"
)

func TestALateReportOfTheOldLeaderDoesNotEndTheOutage(t *testing.T) {
	const strike = 100
	var s silence
	s.gotReport(10)
	s.mark(strike)
	s.gotReport(101)
	if got := s.outage(strike, 110); got != 0 {
		t.Errorf("the outage ended after %d on the old connection", got)
	}
	s.disconnected("reset")
	s.connected("b", 115)
	s.gotReport(120)
	s.gotReport(125)
	if outage, silent := s.outage(strike, 110), s.silent(); outage != 20 || silent != 19 {
		t.Errorf("outage %d, longest silence %d; want 20 and 19", outage, silent)
	}
}

func TestTheOutageOfAConnectionThatStays(t *testing.T) {
	const strike, decision = 100, 110
	var s silence
	s.connected("a", 1)
	s.gotReport(10)
	s.mark(90)
	s.gotAnswer(answer{95, 112})  // sent before the strike
	s.gotAnswer(answer{101, 102}) // the old leader still ran
	if got := s.outage(strike, decision); got != 0 {
		t.Errorf("the outage ended after %d, without a new order at the next leader", got)
	}
	s.gotAnswer(answer{103, 113})
	s.gotAnswer(answer{114, 115})
	if got := s.outage(strike, decision); got != 13 {
		t.Errorf("outage %d, want 13", got)
	}
}

// twoReplicas is a cluster that can only describe itself.
type twoReplicas struct{ replicas }

func (twoReplicas) Describe() cluster.File {
	return cluster.File{Replicas: []cluster.Replica{{ID: 1, FIX: "a:1"}, {ID: 2, FIX: "b:1"}}}
}

func TestOnlyAFailedReplicaMayCloseConnections(t *testing.T) {
	for _, c := range []struct {
		serve     string
		failed    []int
		elsewhere int
	}{{ServeAll, []int{1, 2}, 0}, {ServeAll, []int{1}, 1}, {ServeAll, nil, 2}, {ServeLeader, nil, 0}} {
		l := &load{name: "TRADER1"}
		s := &scene{cluster: twoReplicas{}, loads: []*load{l}, failed: c.failed, report: Report{Serve: c.serve}}
		for _, address := range []string{"a:1", "b:1"} {
			l.connected(address, 1)
			l.disconnected("reset")
		}
		l.connected("b:1", 2)
		l.leave() // it returns home
		l.disconnected("logout")
		l.left()
		l.connected("a:1", 3)
		s.countConnections()
		if r := &s.report; r.Logons != 3 || r.Closed != 2 || r.ClosedElsewhere != c.elsewhere || r.Passed() != (c.elsewhere == 0) {
			t.Errorf("%+v: %d logons, %d closed, %d elsewhere; faults %q", c, r.Logons, r.Closed, r.ClosedElsewhere, r.Faults)
		}
	}
}

// A session may complete a logon, or a move, after the drill has begun to end it.
func TestALogonDuringALogoutIsNoClosedConnection(t *testing.T) {
	var s silence
	s.leave()
	s.connected("b", 1)
	s.disconnected("logged out")
	s.left()
	s.connected("a", 2)
	if closed, logons := s.takeClosed(); len(closed) > 0 || logons > 0 {
		t.Errorf("the return home counts as %d logons and the closures %v", logons, closed)
	}
	s.disconnected("EOF")
	s.connected("b", 3)
	if closed, logons := s.takeClosed(); len(closed) != 1 || logons != 1 {
		t.Errorf("a later failover counts as %d logons and the closures %v", logons, closed)
	}
}

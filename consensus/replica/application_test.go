package replica

import (
	"io"
	"net"
	"testing"

	"exchange/consensus"
)

// room implements the interface Paced. The test sets whether the application has room for more
// payloads.
type room bool

func (r *room) Room() bool { return bool(*r) }

// An application without room gets no payloads. The other replicas continue, and the application
// gets the payloads once it has room again.
func TestAnApplicationWithoutRoom(t *testing.T) {
	w := newWorld(t)
	w.execute("before", "1")
	leader, _ := w.leader()
	full, has := leader%3+1, room(false)
	w.run(100)
	before := w.machines[full].text
	w.services[full].replica.paced = &has
	w.execute("without room", "2")
	w.run(200)
	if w.machines[full].text != before {
		t.Fatal("it got a payload without room")
	}
	has = true
	w.equal(2)
}

// An application whose state contains an uncommitted change fetches the state of another replica.
func TestRefetch(t *testing.T) {
	w := newWorld(t)
	w.execute("before", "1")
	leader, _ := w.leader()
	wrong := leader%3 + 1
	w.run(100)
	w.machines[wrong].text = "what nobody decided"
	w.services[wrong].replica.Refetch()
	if !w.wants[wrong] {
		t.Fatal("it does not ask for a state")
	}
	w.execute("meanwhile", "2")
	if err := w.services[wrong].replica.TakeState(w.ask(leader)); err != nil {
		t.Fatal(err)
	}
	w.execute("after", "3")
	w.equal(3)
}

// A client that is forwarded to replica 2 must reconnect when replica 2 dies, or when another
// replica becomes the leader.
func TestForwardedClientsConnectAgain(t *testing.T) {
	for _, c := range []struct {
		event consensus.Event
		gone  bool
	}{
		{consensus.Event{Kind: consensus.PeerDied, Peer: 2}, true},
		{consensus.Event{Kind: consensus.PeerDied, Peer: 3}, false},
		{consensus.Event{Kind: consensus.WriterChanged, Peer: 2}, false},
		{consensus.Event{Kind: consensus.WriterChanged, Peer: 3}, true},
		{consensus.Event{Kind: consensus.RoleChanged, Role: consensus.Candidate}, false},
		{consensus.Event{Kind: consensus.RoleChanged, Role: consensus.Leader}, true},
	} {
		if gone := goneAfter(c.event); (gone != nil && gone(2)) != c.gone {
			t.Errorf("%+v: %v", c.event, !c.gone)
		}
	}
	here, there := net.Pipe()
	var f forwarded
	f.add(here, 2)
	f.notice(consensus.Event{Kind: consensus.PeerDied, Peer: 2})
	if _, err := there.Read(make([]byte, 1)); err != io.EOF {
		t.Error(err)
	}
}

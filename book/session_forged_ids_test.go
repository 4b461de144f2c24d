package book

import (
	"encoding/binary"
	"fmt"
	"testing"

	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
)

// forged returns a client order id that collides with the given id: its hashed key (KeyOf) in
// session 2 equals the key of the given id in session 1.
func forged(id ClientID) ClientID {
	one, two := uint64(1), uint64(2)
	binary.LittleEndian.PutUint64(id[8:], binary.LittleEndian.Uint64(id[8:])^one*state.K4^two*state.K4)
	return id
}

func TestAForgedIDLeadsToNoOrderOfAnotherFirm(t *testing.T) {
	const open, ended = "a-long-id-of-an-open-order", "a-long-id-of-an-ended-order"
	s := backlogStory(t, NewestVersion)
	s.play(fmt.Sprintf("A enter %s buy 5@100 ABC; A replace r %[1]s 6@100; A enter %s buy 5@100 ABC ioc", open, ended))
	for _, victim := range []ClientID{name(open), name(ended)} {
		id := forged(victim)
		if KeyOf(2, &id) != KeyOf(1, &victim) {
			t.Fatal("the id is no forgery")
		}
		for _, kind := range []CommandKind{Status, Cancel} {
			events := s.apply(Command{Kind: kind, Session: 2, Epoch: 1, Code: 'H', OrigID: id})
			if len(events) != 1 || events[0].OrderID != 0 || events[0].Reason != UnknownOrder {
				t.Errorf("%v of %s gets %s", kind, victim.Text(), brief(events[0]))
			}
		}
	}
}

// A client that knows the hash constants could choose the first 8 bytes of its order ids so that
// they cancel out the session's contribution to the hash. Such ids must still be spread over many
// hash chains, or lookups would become slow.
func TestChosenIDsDoNotShareAChain(t *testing.T) {
	chains := map[uint32]bool{}
	for i := range 1000 {
		id := name(fmt.Sprintf("12345678%d.", i))
		binary.LittleEndian.PutUint64(id[:], state.K4^state.K1)
		chains[clientid.ChainHash(1, id.raw())] = true
	}
	if len(chains) < 900 {
		t.Errorf("1,000 ids are in %d chains", len(chains))
	}
}

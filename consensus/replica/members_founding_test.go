package replica

import "testing"

// A member that starts late still has the list of the cluster that has ended. The founders of the
// new cluster adopt that list, because the new cluster has no secret number yet. When they drop
// that list again, they must return to the list that they founded with, and not to their
// configuration files.
func TestFoundersKeepTheirListBesideALateMember(t *testing.T) {
	const ended, begun = 7, 8
	r := newReplica(Config{ID: 1, Members: []Member{{ID: 1}, {ID: 2}, {ID: 3}}}, nil)
	r.showStart()
	founding := Membership{Version: 3, Members: []Member{{ID: 1}, {ID: 2}, {ID: 3}, {ID: 5}}}
	r.known.foundWith(founding)
	late := founding
	late.Founded = ended
	r.hear(late)
	if r.Members().Founded != ended {
		t.Fatalf("the late member's list was not taken: %+v", r.Members())
	}
	r.takeNumber(begun)
	if !r.Members().same(founding) || r.Members().Founded != 0 {
		t.Errorf("the new cluster has the list %+v", r.Members())
	}
}

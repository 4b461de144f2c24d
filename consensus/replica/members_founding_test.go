package replica

import "testing"

// An old cluster has ended, and its members found a new one. A member that starts late still has
// the old cluster's list of members. The founders adopt that list, because the new cluster has no
// secret number yet that would tell the two clusters apart. Once it has one, the founders drop the
// old list. They must then return to the list with which they founded the new cluster, and not to
// their configuration files.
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

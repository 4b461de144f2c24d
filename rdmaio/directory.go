package rdmaio

// Directory is a Provider whose peers can change while it runs. A provider without it reaches every
// id. Pairs outlast a removal: Connect is still called once for each peer and protection domain.
type Directory interface {
	// SetPeer adds a peer, or changes its address. After a change of address, pairs to the peer
	// fail, and after a Reset they seek it at the new address. A provider of one host ignores the
	// address.
	SetPeer(id NodeID, address string) error
	// RemovePeer makes the provider stop seeking a peer, and refuse its new connections. The owner
	// takes the peer's rights away with ModifyAccess. An unknown id is ignored.
	RemovePeer(id NodeID)
}

package rdmaio

// Directory is a Provider whose list of peers can change while it runs. A Provider that does not
// implement Directory needs no such list, and can reach a peer with any id. Queue pairs still exist
// after their peer is removed, so do not call Connect again when the peer is added back.
type Directory interface {
	// SetPeer adds a peer, or changes its address. After a change of address, the pairs to the peer
	// fail, and after a Reset they connect to the new address. A transport that works within one
	// host ignores the address.
	SetPeer(id NodeID, address string) error
	// RemovePeer makes the transport stop connecting to a peer, and refuse the peer's new
	// connections. To revoke the peer's permissions, the caller must use ModifyAccess. RemovePeer
	// ignores an unknown id.
	RemovePeer(id NodeID)
}

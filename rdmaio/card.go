package rdmaio

// Card is a Provider that uses an RDMA card.
type Card interface {
	Provider
	// Device describes the device, port and GID.
	Device() string
	// Problem returns what is wrong with the connection to a peer, or with the own card.
	Problem(NodeID) error
	// FlagsProblem returns why the card cannot be trusted to revoke a permission by its flags.
	FlagsProblem() error
}

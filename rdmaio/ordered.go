package rdmaio

// Ordered is a Provider that may guarantee the order of separate WRITEs. Without that guarantee, a
// reader must not rely on rule 1 of the memory model. A transport whose WRITEs complete at once
// need not implement Ordered, because its user can wait for the completion.
type Ordered interface {
	// WritesInOrder reports whether a WRITE takes effect only after all earlier WRITEs of its pair
	// have taken effect completely. That must also hold if the pair fails or the writer dies. The
	// result never changes.
	WritesInOrder() bool
}

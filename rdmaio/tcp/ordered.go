package tcp

import "exchange/rdmaio"

var _ rdmaio.Ordered = (*Provider)(nil)

// WritesInOrder implements rdmaio.Ordered, and returns true. A pair's requests travel on one
// connection. The peer executes them one after the other, and none after a refused request.
func (p *Provider) WritesInOrder() bool { return true }

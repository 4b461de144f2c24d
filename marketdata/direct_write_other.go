//go:build !unix

package marketdata

import "net"

// express is a stub on this system, which has no non-blocking write for the fast path.
type express struct{}

func (*express) open(net.Conn)   {}
func (*express) possible() bool  { return false }
func (*express) send([]byte) int { return 0 }

//go:build !unix

package marketdata

import "net"

// directWriter is a stub on this system, which has no non-blocking write for the fast path.
type directWriter struct{}

func (*directWriter) open(net.Conn)   {}
func (*directWriter) possible() bool  { return false }
func (*directWriter) send([]byte) int { return 0 }

//go:build !linux

package distance

import (
	"net"
	"time"
)

// roundTrip is not known on this system.
func roundTrip(net.Conn) time.Duration { return 0 }

func boundOnlyUnsent(*net.TCPConn, int) bool { return false }

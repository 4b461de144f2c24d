package replicaapi

import (
	"context"
	"net"
	"time"

	"exchange/internal/names"
)

// dialTimeout bounds a connection to a member with its lookup.
const dialTimeout = 3 * time.Second

// DialMember connects to a member as names.Dial does. fasthttp's own dialer keeps an address for a
// minute, and knows only IPv4. A timeout of 0 means the default.
func DialMember(address string, timeout time.Duration) (net.Conn, error) {
	if timeout <= 0 {
		timeout = dialTimeout
	}
	return names.Dial(context.Background(), &net.Dialer{Timeout: timeout}, address)
}

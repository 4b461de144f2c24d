//go:build !unix

package moldudp64

import (
	"errors"
	"net"
	"net/netip"
)

// sender is the UDP socket through which a Publisher sends the feed.
type sender struct {
	conn *net.UDPConn
	to   []netip.AddrPort
}

func openSender(config *PublisherConfig) (*sender, error) {
	for _, d := range config.Destinations {
		if d.Addr().IsMulticast() {
			return nil, errors.New("this system has no multicast: use unicast addresses")
		}
	}
	conn, err := net.ListenUDP("udp", nil)
	if err != nil {
		return nil, err
	}
	return &sender{conn, config.Destinations}, nil
}

// send sends a packet to all destinations, and returns the number of failed sends.
func (s *sender) send(packet []byte) (failed int) {
	for _, to := range s.to {
		if _, err := s.conn.WriteToUDPAddrPort(packet, to); err != nil {
			failed++
		}
	}
	return failed
}

// express never sends, because this system has no non-blocking send for the fast path.
func (*sender) express([]byte) (sent bool, failed int) { return false, 0 }

// heard always assumes that a receiver is listening, because this system does not report closed
// ports.
func (*sender) heard() bool { return true }

func (s *sender) close() { s.conn.Close() }

//go:build unix

package moldudp64

import (
	"fmt"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

// sender holds the sockets of a Publisher, one for each destination. They are plain file
// descriptors, not sockets of package net. Go's poller watches its sockets for free buffer space,
// so each sent packet would wake a thread.
type sender struct {
	to []destination // empty after close
}

// destination is the socket for one address. The socket for a loopback address is connected, so
// that the kernel reports a closed port right after a send. Other sockets are not connected. A
// remote host reports a closed port late or never, and a packet to it costs the same either way.
type destination struct {
	fd      int
	address unix.Sockaddr // nil if the socket is connected
	// unheard is true if the kernel has reported that the destination's port is closed, until a
	// packet arrives there again. For a connected socket it starts as true. For any other socket it
	// is always false.
	unheard bool
}

// openSender opens a socket for each destination, and sets the multicast options for groups.
func openSender(config *PublisherConfig) (*sender, error) {
	s := &sender{}
	for _, to := range config.Destinations {
		d, err := openDestination(to, config)
		if err != nil {
			s.close()
			return nil, err
		}
		s.to = append(s.to, d)
	}
	return s, nil
}

func openDestination(to netip.AddrPort, config *PublisherConfig) (d destination, err error) {
	domain := unix.AF_INET
	if to.Addr().Is6() {
		domain = unix.AF_INET6
	}
	address, err := socketAddress(to, domain)
	if err != nil {
		return d, err
	}
	syscall.ForkLock.RLock()
	fd, err := unix.Socket(domain, unix.SOCK_DGRAM, 0)
	if err == nil {
		unix.CloseOnExec(fd)
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return d, fmt.Errorf("socket: %w", err)
	}
	d = destination{fd: fd, address: address}
	switch {
	case to.Addr().IsMulticast():
		if err := setMulticast(fd, domain == unix.AF_INET6, config.Interface, config.TTL); err != nil {
			unix.Close(fd)
			return d, err
		}
	case to.Addr().IsLoopback() && unix.Connect(fd, address) == nil:
		d.address, d.unheard = nil, true
	}
	return d, nil
}

// socketAddress converts an address to the socket address of the given address family.
func socketAddress(d netip.AddrPort, domain int) (unix.Sockaddr, error) {
	if domain == unix.AF_INET {
		return &unix.SockaddrInet4{Port: int(d.Port()), Addr: d.Addr().As4()}, nil
	}
	to := &unix.SockaddrInet6{Port: int(d.Port()), Addr: d.Addr().As16()}
	if zone := d.Addr().Zone(); zone != "" {
		i, err := net.InterfaceByName(zone)
		if err != nil {
			return nil, fmt.Errorf("zone of %v: %w", d, err)
		}
		to.ZoneId = uint32(i.Index)
	}
	return to, nil
}

// send sends a packet to all destinations, and blocks while a socket's buffer is full. It returns
// the number of failed sends.
func (s *sender) send(packet []byte) (failed int) {
	for i := range s.to {
		if s.to[i].send(packet, 0) != nil {
			failed++
		}
	}
	return failed
}

// express is like sender.send, but never blocks. If the send to the first destination fails, it
// tries no other destination and returns false, so that the caller can send the packet again later.
// It also returns false if there is no destination.
func (s *sender) express(packet []byte) (sent bool, failed int) {
	for i := range s.to {
		switch err := s.to[i].send(packet, unix.MSG_DONTWAIT); {
		case err == nil:
			sent = true
		case i == 0:
			return false, 0
		default:
			failed++
		}
	}
	return sent, failed
}

// heard reports whether any destination may have received the last packet.
func (s *sender) heard() bool {
	for i := range s.to {
		if !s.to[i].unheard {
			return true
		}
	}
	return false
}

func (d *destination) send(packet []byte, flags int) error {
	err := d.try(packet, flags)
	if err == unix.ECONNREFUSED { // the error is about the previous packet, so send this one again
		d.unheard = true
		err = d.try(packet, flags)
	}
	if err == nil && d.unheard {
		fault, failed := unix.GetsockoptInt(d.fd, unix.SOL_SOCKET, unix.SO_ERROR)
		d.unheard = failed == nil && fault == int(unix.ECONNREFUSED)
	}
	return err
}

func (d *destination) try(packet []byte, flags int) error {
	for {
		if err := unix.Sendto(d.fd, packet, flags, d.address); err != unix.EINTR {
			return err
		}
	}
}

func (s *sender) close() {
	for i := range s.to {
		unix.Close(s.to[i].fd)
	}
	s.to = nil
}

package client

import (
	"context"
	"fmt"
	"net"
	"net/netip"
)

// network opens the client's sockets. The seeded test puts a simulated network into the context.
type network interface {
	dial(ctx context.Context, address string) (net.Conn, error)
	// listen opens the socket for one address of Mold.Lines, and joins the multicast group if the
	// address is one. For an empty address, it opens a socket on a free port.
	listen(address, interfaceName string) (socket, error)
}

// socket is the part of net.UDPConn that the client uses.
type socket interface {
	ReadFromUDPAddrPort(b []byte) (int, netip.AddrPort, error)
	WriteToUDPAddrPort(b []byte, to netip.AddrPort) (int, error)
	Close() error
}

type networkKey struct{}

func networkOf(ctx context.Context) network {
	if n, ok := ctx.Value(networkKey{}).(network); ok {
		return n
	}
	return hostNetwork{}
}

// hostNetwork is the network of the operating system.
type hostNetwork struct{}

// socketBuffer is the receive buffer size that the client requests for each UDP socket. It holds a
// few thousand packets.
const socketBuffer = 4 << 20

func (hostNetwork) dial(ctx context.Context, address string) (net.Conn, error) {
	return (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", address)
}

func (hostNetwork) listen(address, interfaceName string) (socket, error) {
	at, err := net.ResolveUDPAddr("udp", address)
	if err != nil {
		return nil, err
	}
	var conn *net.UDPConn
	if at.IP.IsMulticast() {
		var on *net.Interface
		if interfaceName != "" {
			if on, err = net.InterfaceByName(interfaceName); err != nil {
				return nil, fmt.Errorf("interface %s: %w", interfaceName, err)
			}
		}
		conn, err = net.ListenMulticastUDP("udp", on, at)
	} else {
		conn, err = net.ListenUDP("udp", at)
	}
	if err != nil {
		return nil, err
	}
	_ = conn.SetReadBuffer(socketBuffer) // best effort: messages that overflow the buffer are requested
	return conn, nil
}

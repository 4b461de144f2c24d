// Package testnet has what the tests of all packages share: addresses that stay theirs, a way to
// wait, and the choice between quick and long tests.
package testnet

import (
	"net"
	"net/netip"
	"runtime"
	"syscall"
	"testing"
)

// Address gives a TCP address of the host, an IPv4 address of this machine. Nobody listens there.
// Until the end of the test the system chooses its port for nobody else; who names it, as the
// processes of the test do, may listen there as often as they like.
//
// A test that closes a port, to open it again or to let another process do so, may otherwise find
// it taken: the system gives free ports to every connection that begins, and keeps them from others
// for a minute behind its end.
func Address(t testing.TB, host string) string {
	t.Helper()
	syscall.ForkLock.RLock()
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(socket)
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		t.Fatal(err)
	}
	if runtime.GOOS == "linux" {
		t.Cleanup(func() { _ = syscall.Close(socket) })
	} else { // elsewhere a port that is bound cannot be listened on
		defer syscall.Close(socket)
	}
	if err := syscall.Bind(socket, &syscall.SockaddrInet4{Addr: netip.MustParseAddr(host).As4()}); err != nil {
		t.Fatal(err)
	}
	// Listeners set this too. It must not be set earlier: two sockets that have it may get one
	// port.
	if err := syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		t.Fatal(err)
	}
	name, err := syscall.Getsockname(socket)
	if err != nil {
		t.Fatal(err)
	}
	at := name.(*syscall.SockaddrInet4)
	return (&net.TCPAddr{IP: at.Addr[:], Port: at.Port}).String()
}

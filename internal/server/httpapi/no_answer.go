package httpapi

import (
	"errors"
	"io"
	"net"
	"strings"
	"syscall"

	"exchange/internal/failure"
	"exchange/internal/replicaapi"

	"github.com/valyala/fasthttp"
)

// whyNoAnswer turns the error of a request to another member into a message for an operator, which
// says what has failed and what to do. Go's own error text names system calls and packages, and
// gives no advice.
func whyNoAnswer(err error, address string) string {
	var (
		name    *net.DNSError
		timeout interface{ Timeout() bool }
	)
	address = strings.TrimPrefix(address, "https://")
	switch {
	case errors.Is(err, replicaapi.ErrLeaderChanged):
		return "it is no longer the leader, and may be frozen or cut off"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "no process listens at " + address + ". Start the replica, or read its log to see why it has stopped"
	case errors.As(err, &name):
		return "the name " + name.Name + " cannot be resolved. Check the member's address and the name servers"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return "there is no route to " + address + ". Check that the host runs, and check the network"
	case errors.As(err, &timeout) && timeout.Timeout(), errors.Is(err, fasthttp.ErrTLSHandshakeTimeout),
		errors.Is(err, fasthttp.ErrNoFreeConns):
		return "nothing came from " + address + " in time. Check the host's load, the network and the firewall"
	case failure.InTLS(err):
		return "TLS with " + address + " has failed. Check the certificates of both replicas with exchange doctor"
	case errors.Is(err, fasthttp.ErrConnectionClosed), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF),
		errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return address + " has closed the connection. Read the replica's log to see whether it has stopped"
	}
	return noReplicaAt(address)
}

// noReplicaAt returns the message for an answer that cannot have come from a replica.
func noReplicaAt(address string) string {
	return "no valid answer came from " + address + ". Check with exchange doctor that a replica has this address"
}

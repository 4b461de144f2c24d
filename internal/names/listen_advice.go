package names

import (
	"errors"
	"net"
	"syscall"
)

// ListenAdvice says what an operator can do about the error with which a port was refused. The
// setting is the one that has the port's address.
func ListenAdvice(err error, setting string) string {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return "stop what uses it, or change " + setting
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return "this host does not have that address now: wait for its network, or change " + setting
	case errors.Is(err, syscall.EACCES):
		return "allow this process to open that port, or change " + setting
	case errors.As(err, new(*net.DNSError)):
		return "correct the name service, or change " + setting
	}
	return "the address is that of " + setting
}

package admission

import (
	"fmt"
	"net"
	"sync/atomic"
	"syscall"

	"exchange/internal/connlimit"
	"exchange/internal/proxied"
	"exchange/internal/ringlink"

	"golang.org/x/sys/unix"
)

const (
	// proxiedPorts is how many ports can have connections that wait for a proxy's header.
	proxiedPorts = 10
	// operatorDescriptors is the number of file descriptors that only ports with Limits.Operators
	// may use, so that clients cannot lock operators out.
	operatorDescriptors = 60
)

// keptDescriptors is the number of file descriptors that admitted connections may not use. The
// replica needs them for its journal, for the other replicas and for refusals, and would have to
// stop if it ran out. The number includes connections that wait for a PROXY header.
var keptDescriptors = 140 + proxiedPorts*int64(proxied.HeadersAtOnce()-16)

// descriptors counts and limits the file descriptors of all client connections in this process.
var descriptors = openFiles{most: descriptorLimit()}

type openFiles struct {
	most int64
	open atomic.Int64
}

// takesDescriptor reports whether a connection from the address uses a file descriptor. A simulated
// connection does not.
func takesDescriptor(address net.Addr) bool {
	switch address.(type) {
	case *net.TCPAddr, ringlink.User:
		return true
	}
	return false
}

func (o *openFiles) take(operators bool) error {
	most := o.most
	if !operators {
		most -= operatorDescriptors
	}
	// If descriptors are short, unauthenticated web clients are disconnected. Closing a connection
	// may take a moment, and keptDescriptors leaves a margin for that.
	lacking := o.open.Add(1) - max(most, 1)
	for lacking > 0 && connlimit.CloseAnonymous() {
		lacking--
	}
	if lacking <= 0 {
		return nil
	}
	o.open.Add(-1)
	return Full{Reason: fmt.Sprintf("this replica may have %d open files, and clients have all that it can spare; raise its limit (ulimit -n)", o.most+keptDescriptors)}
}

// SpareDescriptors returns how many file descriptors a port may give to connections that clients
// can do without.
func SpareDescriptors() int { return int(max(descriptors.most/8, 1)) }

// GrowTable enlarges the kernel's table of this process's file descriptors in advance. Each
// doubling of that table takes milliseconds, and would otherwise happen just when all clients
// connect to a new leader.
func GrowTable() {
	if fd, err := unix.FcntlInt(uintptr(syscall.Stderr), unix.F_DUPFD_CLOEXEC, int(min(descriptors.most, 4095))); err == nil {
		syscall.Close(fd)
	}
}

func (o *openFiles) give() { o.open.Add(-1) }

func descriptorLimit() int64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil || limit.Cur > 1<<30 {
		return 1 << 30
	}
	return max(int64(limit.Cur)-keptDescriptors, 1)
}

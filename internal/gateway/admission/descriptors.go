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
	// OperatorDescriptors are kept for the ports with Limits.Operators beside that.
	OperatorDescriptors = 60
)

// keptDescriptors is how many file descriptors the replica keeps for itself: for its journal, the
// other replicas, and refusals. Without one of these it would have to stop. A process with many
// descriptors also keeps those that its ports then use for proxies' headers.
var keptDescriptors = 140 + proxiedPorts*int64(proxied.HeadersAtOnce()-16)

// descriptors are those that clients' connections may take, of the whole process.
var descriptors = openFiles{most: descriptorLimit()}

type openFiles struct {
	most int64
	open atomic.Int64
}

// takesDescriptor tells whether a connection from the address is real, and not a simulation's.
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
		most -= OperatorDescriptors
	}
	// Web clients without a right give way. Closing one may take a moment, which keptDescriptors
	// allows for.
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

// GrowTable makes room in the kernel's table of this process's files. Each time that table doubles,
// the caller waits for milliseconds: that would be when all clients come to a new leader.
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

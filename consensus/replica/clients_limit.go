package replica

import (
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"syscall"
)

// ClientLimit limits the client connections of one replica. It counts both those that the replica
// serves and those that it forwards to the leader. Without a limit, clients could use up the file
// descriptors that the journal needs.
type ClientLimit struct {
	// Most is the largest number of connections at a time. The process's limit on open files may
	// allow fewer, and is the only limit if Most is 0. Setting is the name under which the user
	// configures Most. The text of a refusal mentions that name.
	Most    int
	Setting string
	// Files is how many file descriptors the application opens for each client that it serves.
	Files int
	// Refusal turns the reason for a refusal into a message of the application's protocol. If
	// Refusal is nil, or the connection uses TLS, the connection is closed without a message.
	Refusal func(why string) string
}

const (
	// keptFiles is how many file descriptors are reserved for the journal, the transport and
	// connections to other replicas.
	keptFiles = 256
	// forwardFiles is how many further file descriptors a forwarded client needs: a socket to the
	// leader, and a pipe in each direction.
	forwardFiles = 5
)

// Room returns how many connections this process allows, and the reason to give when it refuses one
// more.
func (l ClientLimit) Room() (most int, why string) {
	files := uint64(1 << 30)
	if limit := new(syscall.Rlimit); syscall.Getrlimit(syscall.RLIMIT_NOFILE, limit) == nil {
		files = min(files, limit.Cur)
	}
	most = max((int(files)-keptFiles)/(1+max(l.Files, forwardFiles)), 1)
	if l.Most > 0 && l.Most <= most {
		return l.Most, fmt.Sprintf("max number of clients reached: %s is %d", l.Setting, l.Most)
	}
	return most, fmt.Sprintf("max number of clients reached: the replica has files for %d (ulimit -n)", most)
}

// connectionLimiter counts the open client connections, and enforces their limit.
type connectionLimiter struct {
	most    int64
	refusal string
	taken   atomic.Int64
}

// Limit sets the limit on connections. The default is the zero ClientLimit. Call Limit before
// clients are served.
func (c *Clients) Limit(l ClientLimit) {
	most, why := l.Room()
	c.limiter.most = int64(most)
	c.limiter.refusal = ""
	if l.Refusal != nil {
		c.limiter.refusal = l.Refusal(why)
	}
}

// take counts a new connection and returns true. If the limit is reached, it closes the connection
// and returns false. A plain TCP connection first gets the refusal message. take never waits for
// the client.
func (p *connectionLimiter) take(conn net.Conn) bool {
	if p.taken.Add(1) <= p.most {
		return true
	}
	p.leave()
	// A TLS connection gets no message, because that would need a handshake first.
	if _, plain := conn.(*net.TCPConn); plain {
		_, _ = io.WriteString(conn, p.refusal)
	}
	conn.Close()
	return false
}

func (p *connectionLimiter) leave() { p.taken.Add(-1) }

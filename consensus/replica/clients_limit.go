package replica

import (
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"syscall"
)

// ClientLimit bounds the connections of clients at one replica: those that it serves, and those
// that it forwards. Without a bound they could take the files that the journal needs.
type ClientLimit struct {
	// Most connections at a time; 0: as many as the process has files for. Setting is its name.
	Most    int
	Setting string
	// Files is how many files the application opens for a client that it serves.
	Files int
	// Refusal gives the reason in the application's protocol; nil: the connection is only closed.
	Refusal func(why string) string
}

const (
	// keptFiles are for the journal, the provider and the other replicas.
	keptFiles = 256
	// forwardFiles are those of a forwarded client: a socket to the leader, and a pipe each way.
	forwardFiles = 5
)

// Room is how many connections are allowed in this process, and the reason to refuse the next one.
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

// places counts the connections under a limit.
type places struct {
	most    int64
	refusal string
	taken   atomic.Int64
}

// Limit replaces the default, which is the zero ClientLimit. Call it before clients are served.
func (c *Clients) Limit(l ClientLimit) {
	most, why := l.Room()
	c.places.most, c.places.refusal = int64(most), ""
	if l.Refusal != nil {
		c.places.refusal = l.Refusal(why)
	}
}

// take gives a connection a place, or refuses and closes it. It does not wait for the client.
func (p *places) take(conn net.Conn) bool {
	if p.taken.Add(1) <= p.most {
		return true
	}
	p.leave()
	if _, plain := conn.(*net.TCPConn); plain { // TLS would need a handshake first
		_, _ = io.WriteString(conn, p.refusal)
	}
	conn.Close()
	return false
}

func (p *places) leave() { p.taken.Add(-1) }

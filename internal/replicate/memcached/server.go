package memcached

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"exchange/internal/replicate/behind"
)

// server is one memcached process with what belongs to it. If the process crashes, the replica
// loads another replica's state into a new one (package behind).
type server struct {
	behind  *behind.Server
	life    int
	feed    *feed
	clock   serverClock
	listing sync.Mutex // memcached makes one listing at a time
}

var errReplaced = errors.New("memcached was replaced by a new process")

// attachServer begins to use the present process.
func (a *Application) attachServer() error {
	s := &server{behind: a.behind, life: a.behind.Life()}
	discard := func(err error) { a.behind.Discard(s.life, err) }
	conn, err := s.connect()
	if err != nil {
		discard(err)
		return err
	}
	version, err := askVersion(conn)
	if err != nil {
		conn.Close()
		discard(err)
		return err
	}
	fed := feedServer{s.connect, s.listItems, a.behind.Wake, discard, &a.busy}
	s.feed = newFeed(conn, fed, a.feedLog)
	s.feed.plainKeysOnly = lacksBase64(version)
	go s.feed.run()
	if old := a.server.Swap(s); old != nil {
		old.feed.fail(errReplaced)
	}
	return nil
}

// versionTimeout bounds the wait for a new process's first answer.
const versionTimeout = time.Minute

func askVersion(conn net.Conn) (string, error) {
	_ = conn.SetDeadline(time.Now().Add(versionTimeout))
	answer, err := newBackend(conn, nil).ask(nil, "version")
	if err != nil {
		return "", fmt.Errorf("ask memcached for its version: %w", err)
	}
	return string(answer), conn.SetDeadline(time.Time{})
}

// lacksBase64 reports whether the answer to "version" names a release before 1.6.10. Such a server
// refuses the line of a key in base64, and then executes the lines of the value as commands.
func lacksBase64(version string) bool {
	var v [3]int
	_, err := fmt.Sscanf(version, "VERSION %d.%d.%d", &v[0], &v[1], &v[2])
	return err == nil && slices.Compare(v[:], []int{1, 6, 10}) < 0
}

// connect opens a connection to the process, which may be about to start. It never returns one to
// a later process, although that has the same socket.
func (s *server) connect() (conn *net.UnixConn, err error) {
	err = s.behind.Await(func() error {
		conn, err = net.DialUnix("unix", nil, &net.UnixAddr{Name: s.behind.Socket})
		return err
	})
	if err != nil {
		return nil, err
	}
	if err = s.behind.Discarded(); err == nil && s.behind.Life() != s.life {
		err = errReplaced
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// Behind returns the server for the replica's watch.
func (a *Application) Behind() *behind.Server { return a.behind }

// Probe returns when memcached has answered a question.
func (a *Application) Probe() error {
	conn, err := a.server.Load().connect()
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = newBackend(conn, nil).ask(nil, "version")
	return err
}

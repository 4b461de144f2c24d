package redis

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// connection is one of this process's own to redis-server. One goroutine uses it at a time.
type connection struct {
	net.Conn
	in  *bufio.Reader
	out []byte

	server *server // nil: the connection is a Client's
	life   int     // of the server's process
}

// askTimeout bounds the wait for an answer. It is long because redis-server does nothing else while
// it executes a slow command of a client.
const askTimeout = 5 * time.Minute

// connect opens a connection for this process, whose user may do everything.
func (s *server) connect() (*connection, error) {
	c := &connection{server: s, life: s.Life()}
	if err := c.dial(); err != nil {
		return nil, err
	}
	return c, nil
}

func (c *connection) dial() error {
	conn, err := net.Dial("unix", c.server.Socket)
	if err != nil {
		return fmt.Errorf("connect to redis-server: %w", err)
	}
	c.Conn, c.in = conn, bufio.NewReaderSize(conn, 1<<16)
	if _, err = c.exchange(time.Now().Add(askTimeout), []string{"AUTH", ownUser, c.server.secret}); err == nil &&
		c.server.Life() != c.life {
		err = errors.New("it was replaced")
	}
	if err != nil {
		conn.Close()
		return fmt.Errorf("log on to redis-server: %w", err)
	}
	return nil
}

// busyPause is how long redis-server is left alone when it refuses everything for a moment.
const busyPause = time.Millisecond

// ask sends a command and returns its answer: a string, an int64, nil or a []any of these. While a
// slow script runs, or a state is loaded, redis-server refuses the command, and ask repeats it.
func (c *connection) ask(words ...string) (any, error) {
	for until := time.Now().Add(askTimeout); ; time.Sleep(busyPause) {
		answer, err := c.askOnce(until, words...)
		var refused errReply
		if !errors.As(err, &refused) || !refused.passes() || time.Now().After(until) {
			return answer, err
		}
	}
}

// askOnce is ask without waiting for a busy server. redis-server closes idle connections if it has
// the setting timeout, and any if it has maxmemory-clients: then the command is sent on a new one.
// All commands of this process may be repeated.
func (c *connection) askOnce(deadline time.Time, words ...string) (any, error) {
	answer, err := c.exchange(deadline, words)
	if !errors.Is(err, io.EOF) && !errors.Is(err, syscall.EPIPE) && !errors.Is(err, syscall.ECONNRESET) {
		return answer, err
	}
	c.Close()
	if err := c.dial(); err != nil {
		return nil, err
	}
	return c.exchange(deadline, words)
}

// exchange sends a command once and reads its answer, both before the deadline.
func (c *connection) exchange(deadline time.Time, words []string) (any, error) {
	c.out = appendCommand(c.out[:0], words...)
	_ = c.SetDeadline(deadline)
	if _, err := c.Write(c.out); err != nil {
		return nil, err
	}
	return readReply(c.in)
}

// shared is a connection for the rare commands that sessions send as this process.
type shared struct {
	sync.Mutex
	c *connection
}

func (a *Application) askShared(words ...string) (answer any, err error) {
	s := &a.shared
	s.Lock()
	defer s.Unlock()
	if s.c == nil {
		s.c, err = a.server.connect()
		if err != nil {
			return nil, err
		}
	}
	if answer, err = s.c.ask(words...); err != nil {
		s.c.Close()
		s.c = nil
	}
	return answer, err
}

// errReply is an error that redis-server answered.
type errReply string

func (e errReply) Error() string { return string(e) }

// passes tells whether the same command may succeed later.
func (e errReply) passes() bool {
	return isRefusal(e, "BUSY") || isRefusal(e, "LOADING")
}

// isRefusal tells whether redis-server has answered with an error of that code.
func isRefusal(err error, code string) bool {
	var refused errReply
	return errors.As(err, &refused) && strings.HasPrefix(string(refused), code+" ")
}

// readReply reads an answer in RESP2.
func readReply(in *bufio.Reader) (any, error) {
	line, err := readLine(in)
	if err != nil {
		return nil, err
	}
	if line == "" {
		return nil, errors.New("redis-server: empty answer")
	}
	kind, rest := line[0], line[1:]
	switch kind {
	case '+':
		return rest, nil
	case '-':
		return nil, errReply(rest)
	}
	n, err := strconv.ParseInt(rest, 10, 64)
	if err != nil {
		return nil, fmt.Errorf("redis-server: answer %q: %w", line, err)
	}
	switch {
	case kind == ':':
		return n, nil
	case n < 0:
		return nil, nil
	case kind == '$':
		b := make([]byte, n+2)
		_, err := io.ReadFull(in, b)
		return string(b[:n]), err
	case kind == '*':
		all := make([]any, n)
		for i := range all {
			all[i], err = readReply(in)
			if err != nil {
				return nil, err
			}
		}
		return all, nil
	}
	return nil, fmt.Errorf("redis-server: answer %q is not understood", line)
}

func readLine(in *bufio.Reader) (string, error) {
	line, err := in.ReadString('\n')
	return strings.TrimRight(line, "\r\n"), err
}

func appendCommand(dst []byte, words ...string) []byte {
	dst = append(strconv.AppendInt(append(dst, '*'), int64(len(words)), 10), '\r', '\n')
	for _, w := range words {
		dst = append(strconv.AppendInt(append(dst, '$'), int64(len(w)), 10), '\r', '\n')
		dst = append(append(dst, w...), '\r', '\n')
	}
	return dst
}

// offset is how far redis-server is in the replication stream. master: it executes clients'
// commands itself; connected: it follows this process.
func (c *connection) offset() (at uint64, master, connected bool, err error) {
	answer, err := c.ask("ROLE")
	if err != nil {
		return 0, false, false, err
	}
	role, _ := answer.([]any)
	switch {
	case len(role) == 3 && role[0] == "master":
		n, _ := role[1].(int64)
		return uint64(n), true, false, nil
	case len(role) == 5 && role[0] == "slave":
		n, _ := role[4].(int64)
		return uint64(max(n, 0)), false, role[3] == "connected", nil
	}
	return 0, false, false, fmt.Errorf("redis-server: ROLE answers %v", answer)
}

// infoField returns a field of what INFO answers.
func infoField(info, name string) string {
	for line := range strings.Lines(info) {
		if key, value, _ := strings.Cut(strings.TrimSpace(line), ":"); key == name {
			return value
		}
	}
	return ""
}

package redis

import (
	"bytes"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
)

// caller is a client's connection to this replica. It may turn out to be meant for a Sentinel:
//
//  1. It goes to the leader like any other, which answers its greeting: HELLO, AUTH and the like.
//  2. The first other command decides. Usually nothing is looked at from then on.
//  3. If that command is Sentinel's, the leader sees the end of the connection, and this replica
//     answers from then on (sentinel.go). So the connection outlives the leader.
//
// A follower uses it as a net.Conn. The leader's session uses the socket, and calls screen and
// noteAnswers itself. These methods allow a nil caller.
type caller struct {
	net.Conn
	forData atomic.Bool

	mu       sync.Mutex
	held     []byte // an incomplete command, or Sentinel's commands
	unread   []byte // screened, for Read
	asks     bool   // it is meant for a Sentinel
	greeted  int    // commands that went to the leader,
	answered int    // and their answers
	answers  []byte // the incomplete one
	resp3    bool
}

const (
	// maxGreeting bounds the bytes of a command in a greeting, and maxGreetings their number.
	maxGreeting  = 4 << 10
	maxGreetings = 32
	// maxGreetingAnswer bounds an answer: that to COMMAND DOCS is the longest.
	maxGreetingAnswer = 1 << 20
)

// greetings are the commands that clients send to servers and Sentinels alike.
var greetings = []string{
	"HELLO", "AUTH", "PING", "INFO", "ROLE", "SELECT", "COMMAND",
	"CLIENT SETNAME", "CLIENT SETINFO", "CLIENT ID", "CLIENT CAPA", "CLIENT MAINT_NOTIFICATIONS",
}

// mayGreet tells whether a command that begins with the words may be a greeting or Sentinel's.
func mayGreet(words [][]byte) bool {
	if len(words) == 0 {
		return true
	}
	name := upper(words[0])
	return name == "SENTINEL" || name == "SUBSCRIBE" || name == "CLIENT" || slices.Contains(greetings, name)
}

func isGreeting(words [][]byte) bool {
	name := upper(words[0])
	return slices.Contains(greetings, name) || len(words) > 1 && slices.Contains(greetings, name+" "+upper(words[1]))
}

func isSentinels(words [][]byte) bool {
	name := upper(words[0])
	return name == "SENTINEL" || name == "SUBSCRIBE" && slices.Contains(texts(words[1:]), switchChannel)
}

// screen returns what goes on to the leader when the client has sent b.
func (c *caller) screen(b []byte) []byte {
	if c == nil || c.forData.Load() {
		return b
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	all, at := append(c.held, b...), 0
	for h := new(head); at < len(all) && !c.asks; {
		complete := h.read(all[at:], mayGreet)
		if !complete && len(all)-at < maxGreeting {
			break
		}
		whole := complete && h.mistake == nil && h.count > 0 && len(h.words) == h.count
		c.asks = whole && isSentinels(h.words)
		if c.asks {
			break
		}
		if !whole || !isGreeting(h.words) || c.greeted == maxGreetings {
			c.held = nil
			c.forData.Store(true)
			return all
		}
		at, c.greeted = at+h.size, c.greeted+1
	}
	c.held = bytes.Clone(all[at:])
	return all[:at]
}

// noteAnswers is called with what the client gets from the leader.
func (c *caller) noteAnswers(b []byte) {
	if c == nil || c.forData.Load() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.answers = append(c.answers, b...); ; {
		var r replies
		n, ended := r.next(c.answers)
		if !ended {
			break
		}
		if answer := c.answers[:n]; bytes.Contains(answer, []byte("\r\nproto\r\n:")) { // of HELLO
			c.resp3 = r.kind == '%'
		}
		c.answers, c.answered = c.answers[n:], c.answered+1
	}
	if len(c.answers) == 0 || len(c.answers) > maxGreetingAnswer {
		c.answers = nil
	}
}

func (c *caller) asksSentinel() bool {
	if c == nil || c.forData.Load() {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.asks
}

// takeBack gets the socket from a session that ends; false: it is not needed any more.
func (c *caller) takeBack(socket net.Conn) bool {
	if !c.asksSentinel() {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Conn = socket
	return true
}

// Read gives what goes on to the leader.
func (c *caller) Read(b []byte) (int, error) {
	for len(c.unread) == 0 {
		if c.asksSentinel() {
			return 0, io.EOF
		}
		n, err := c.Conn.Read(b)
		c.unread = bytes.Clone(c.screen(b[:n]))
		if n == 0 {
			return 0, err
		}
	}
	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

func (c *caller) Write(b []byte) (int, error) {
	c.noteAnswers(b)
	return c.Conn.Write(b)
}

// WriteTo and ReadFrom let the kernel copy between the sockets once the greeting is over.
func (c *caller) WriteTo(w io.Writer) (int64, error) {
	return copyGreeting(w, c, w, c.Conn, func() bool { return c.forData.Load() && len(c.unread) == 0 })
}

func (c *caller) ReadFrom(r io.Reader) (int64, error) {
	return copyGreeting(c, r, c.Conn, r, c.forData.Load)
}

// copyGreeting copies from r to w until the greeting is over, and then from the one socket to the
// other.
func copyGreeting(w io.Writer, r io.Reader, to io.Writer, from io.Reader, over func() bool) (copied int64, err error) {
	for b := make([]byte, maxGreeting); !over(); {
		n, err := r.Read(b)
		if n > 0 {
			_, err = w.Write(b[:n])
		}
		copied += int64(n)
		if err == io.EOF {
			return copied, nil
		} else if err != nil {
			return copied, err
		}
	}
	n, err := io.Copy(to, from)
	return copied + n, err
}

// Close leaves a connection open that is meant for a Sentinel.
func (c *caller) Close() error {
	c.mu.Lock()
	conn, asks := c.Conn, c.asks
	c.mu.Unlock()
	if asks {
		return nil
	}
	return conn.Close()
}

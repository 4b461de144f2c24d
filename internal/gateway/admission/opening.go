package admission

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// Opening keeps clients waiting while a demo gives its firms their funds and keys, and builds the
// opening book. The demo keeps a file for that time, which names the OUCH accounts and the API
// key that build the book. Every question looks for the file, so all replicas open at the moment of
// its removal.
//
// A nil Opening is open. Any goroutine may call the methods.
type Opening struct {
	path     string
	builders []string
	open     atomic.Bool
}

// openingPoll is how often a waiting client looks for the file.
const openingPoll = 5 * time.Millisecond

// NewOpening returns nil if no file is named, or if the demo has removed it already.
func NewOpening(path string) *Opening {
	if path == "" {
		return nil
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return &Opening{path: path, builders: strings.Fields(string(text))}
}

// IsOpen reports whether all clients may come. Once true, it stays true.
func (o *Opening) IsOpen() bool {
	if o == nil || o.open.Load() {
		return true
	}
	_, err := os.Lstat(o.path)
	if errors.Is(err, fs.ErrNotExist) {
		o.open.Store(true)
	}
	return o.open.Load()
}

// Holds reports whether the login of an OUCH account, or a request with an API key, has to wait.
func (o *Opening) Holds(username string) bool {
	return !o.IsOpen() && !slices.Contains(o.builders, username)
}

// Await waits until the market is open, and returns false if givesUp reports true before that.
func (o *Opening) Await(givesUp func() bool) bool {
	for !o.IsOpen() {
		if givesUp() {
			return false
		}
		time.Sleep(openingPoll)
	}
	return true
}

// Hold returns a listener whose connections wait in the system's queue until the market is open.
func (o *Opening) Hold(l net.Listener) net.Listener {
	if o.IsOpen() {
		return l
	}
	return &heldListener{Listener: l, opening: o}
}

type heldListener struct {
	net.Listener
	opening *Opening
	closed  atomic.Bool
}

func (l *heldListener) Accept() (net.Conn, error) {
	if !l.opening.Await(l.closed.Load) {
		return nil, net.ErrClosed
	}
	return l.Listener.Accept()
}

func (l *heldListener) Close() error {
	l.closed.Store(true)
	return l.Listener.Close()
}

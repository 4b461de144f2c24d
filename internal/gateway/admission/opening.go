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
// opening book. During that time the demo keeps a marker file, which lists the OUCH accounts and
// the API key that build the book. IsOpen checks for that file, so all replicas open as soon as the
// demo removes it.
//
// A nil Opening is open. Any goroutine may call the methods.
type Opening struct {
	path     string
	builders []string
	open     atomic.Bool
}

// openingPoll is how often Await checks whether the demo's marker file still exists.
const openingPoll = 5 * time.Millisecond

// NewOpening returns an Opening that waits for the removal of the file at path. It returns nil if
// path is empty or the file does not exist.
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

// IsOpen reports whether the demo has finished building its market. Once the result is true, it
// stays true.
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

// Holds reports whether the given OUCH account or API key must wait until the demo has built its
// market.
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

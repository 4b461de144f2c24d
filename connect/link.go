package connect

import (
	"crypto/tls"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	// A connection is given up if a write is blocked, and nothing has moved in either direction for
	// writeTimeout. Each writePiece bytes count as a move.
	writeTimeout = 5 * time.Second
	writePiece   = 32 << 10
)

// link is one connection, with the bytes that wait to be written. Nobody writes under the session's
// lock, because the exchange stops reading while its own output is not read.
type link struct {
	net.Conn
	// The field plain is the connection below TLS.
	plain net.Conn
	// The field turn holds the spare buffer. Only the goroutine that has taken it may write.
	turn chan []byte
	// The field wake asks writeInBackground to flush.
	wake chan struct{}
	// The field finishing is set, under the session's lock, when the last input has been handled.
	finishing bool

	mu     sync.Mutex
	queued []byte
}

// newLink makes the socket end with a TCP reset if the program dies. An OUCH server may take
// an orderly close as a receipt for reports that the program has not yet handled.
func newLink(socket net.Conn) *link {
	l := &link{Conn: socket, plain: socket, turn: make(chan []byte, 1), wake: make(chan struct{}, 1)}
	if secure, is := socket.(*tls.Conn); is {
		l.plain = secure.NetConn()
	}
	l.turn <- nil
	l.setLinger(0)
	return l
}

func (l *link) setLinger(seconds int) {
	if tcp, is := l.plain.(*net.TCPConn); is {
		_ = tcp.SetLinger(seconds) // This fails only if the socket is closed.
	}
}

// abort ends the connection at once, and confirms nothing.
func (l *link) abort() { l.plain.Close() }

// finish writes the last bytes, and closes in order. The program must have handled all input.
func (l *link) finish() {
	l.flush()
	l.setLinger(-1)
	l.Close()
}

func (l *link) queue(b []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.queued = append(l.queued, b...)
}

func (l *link) noteProgress() { _ = l.SetWriteDeadline(time.Now().Add(writeTimeout)) }

// flush returns when the queued bytes are written, or the connection has failed.
func (l *link) flush() {
	b := <-l.turn
	l.mu.Lock()
	b, l.queued = l.queued, b
	l.mu.Unlock()
	for piece := range slices.Chunk(b, writePiece) {
		l.noteProgress()
		_, err := l.Write(piece)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			l.abort()
		}
		if err != nil {
			break // The reader gets the rest of the input, and then ends the connection.
		}
	}
	l.turn <- b[:0]
}

// flushSoon asks writeInBackground to flush. It does nothing if l is nil.
func (l *link) flushSoon() {
	if l == nil {
		return
	}
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

func (l *link) writeInBackground(ended <-chan struct{}) {
	for {
		select {
		case <-l.wake:
			l.flush()
		case <-ended:
			return
		}
	}
}

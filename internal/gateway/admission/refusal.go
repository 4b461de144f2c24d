package admission

import (
	"io"
	"net"
	"time"
)

const (
	// maxOpenRefusals limits how many refused connections stay open so that their clients can read
	// the reason. refusalTimeout is how long each of them may stay open.
	maxOpenRefusals = 32
	refusalTimeout  = time.Second
)

var openRefusals = make(chan struct{}, maxOpenRefusals)

// Refuse sends the message that answer returns, and closes the connection. If readsFirst is true,
// it first reads up to 512 bytes from the client, and passes them to answer. When many connections
// are refused at once, some get no message. Do not use Refuse for TLS connections, because a
// handshake is too expensive for a refusal.
func Refuse(conn net.Conn, readsFirst bool, answer func(received []byte) []byte) {
	select {
	case openRefusals <- struct{}{}:
	default:
		// A short write to a new socket does not block, so the reason can still be sent.
		if !readsFirst {
			_ = conn.SetDeadline(time.Now().Add(refusalTimeout))
			_, _ = conn.Write(answer(nil))
		}
		conn.Close()
		return
	}
	go func() {
		defer func() {
			conn.Close()
			<-openRefusals
		}()
		_ = conn.SetDeadline(time.Now().Add(refusalTimeout))
		var received [512]byte
		n := 0
		if readsFirst {
			n, _ = conn.Read(received[:])
		}
		if _, err := conn.Write(answer(received[:n])); err != nil {
			return
		}
		// Closing a socket with unread input resets the connection, and the client might then lose
		// the reason. So the input is read and discarded first.
		if half, ok := conn.(interface{ CloseWrite() error }); ok && half.CloseWrite() == nil {
			_, _ = io.CopyN(io.Discard, conn, 64<<10)
		}
	}()
}

package ringlink

import (
	"fmt"
	"syscall"
	"time"
)

// A descriptor that was sent and not read counts against the sender's user, even after the sender
// has closed its socket. Past that user's limit of open files, no replica of the host could greet a
// client. So each client's user has a few turns, and a greeting keeps its turn until the client has
// read it or has closed its own socket.
const (
	greetingsAtOnce = 16
	turnPatience    = 2 * time.Second
	// unreadLook is how often the greeting of a failed handshake is looked at.
	unreadLook = 100 * time.Millisecond
)

var errNoTurn = fmt.Errorf("%d other connections of this user have not finished their handshake; finish or close them",
	greetingsAtOnce)

// takeTurn waits until the client's user may get a greeting. done ends the turn after the
// handshake, and also the socket if that has failed.
func (s *Socket) takeTurn() (done func(succeeded bool), err error) {
	select {
	case s.turns <- struct{}{}:
	case <-time.After(turnPatience):
		return nil, errNoTurn
	}
	kept, err := duplicate(s.UnixConn) // others may close the socket at any time
	if err != nil {
		<-s.turns
		return nil, err
	}
	end := func() {
		<-s.turns
		syscall.Close(kept)
	}
	return func(succeeded bool) {
		if succeeded {
			end()
			return
		}
		_ = syscall.Shutdown(kept, syscall.SHUT_RDWR) // the client may have left
		go func() {
			defer end()
			for hasUnread(kept) {
				time.Sleep(unreadLook)
			}
		}()
	}, nil
}

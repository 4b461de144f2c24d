package bench

import (
	"io"

	"exchange/consensus/replica"
	"exchange/internal/consensus/thread"
	"exchange/internal/ringlink"
)

// runRingEcho is runEcho through shared memory.
func runRingEcho(s echoSettings, in io.Reader, out io.Writer) error {
	path := ringlink.Path(s.Rings, 0, ringlink.OUCH)
	l, err := ringlink.Listen(path, 0)
	if err != nil {
		return err
	}
	defer l.Close()
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			if link, err := conn.(*ringlink.Socket).Handshake(0); err == nil {
				s.serveRing(link)
				link.Unmap()
			}
			conn.Close()
		}
	}()
	answer(in, out, func(_, _ string) (any, error) { return path, nil }, nil)
	return nil
}

// serveRing polls and sleeps as a leader does.
func (s echoSettings) serveRing(link *ringlink.Link) {
	bell := make(chan struct{}, 1)
	go link.AwaitEnd(func() {
		select {
		case bell <- struct{}{}:
		default:
		}
	})
	b := make([]byte, 64<<10)
	var have, owed, idle int
	for idleSince := int64(0); ; {
		n, err := link.Read(b)
		have += n
		owed += have / s.Request * s.Answer
		have %= s.Request
		written, failed := link.Write(b[:min(owed, len(b))], false)
		owed -= written
		if err != nil || failed != nil {
			return
		}
		idle++
		if n+written > 0 {
			idle = 0
		}
		switch {
		case idle == 0 || idle%pollsBeforeYield != 0:
		case idle == pollsBeforeYield:
			idleSince = replica.Now()
		case owed > 0 || replica.Now()-idleSince < replica.SpinFor:
			thread.Yield()
		case link.Watch().AskForBell():
			<-bell
		}
	}
}

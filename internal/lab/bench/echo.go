package bench

import (
	"io"
	"net"
	"sync/atomic"
	"time"
)

// echoSettings say what the echo server does: for each Request bytes it writes Answer bytes. It
// works for Work before each write; all that has come by then is answered at once. The first Copies
// connections are drop copies. One of them gets Copy bytes for each request of another connection.
// With Rings, a directory, the server has one client at a time, through shared memory.
type echoSettings struct {
	Request, Answer int
	Work            time.Duration
	Copies, Copy    int
	Rings           string
}

// echoServer is the baseline of a server: another process that only reads and writes bytes.
type echoServer struct {
	*process
	echoSettings
	address   string
	copied    atomic.Int64 // bytes that the drop copies have read
	followers []*process   // of a durable echo server
}

// end ends the leader first, because it takes the end of a follower for a failure.
func (e *echoServer) end() {
	e.process.end()
	for _, p := range e.followers {
		p.end()
	}
}

func startEcho(s Setup, settings echoSettings) (e *echoServer, err error) {
	e = &echoServer{echoSettings: settings}
	e.process, err = s.start("the echo server", echoCommand, settings)
	if err != nil {
		return nil, err
	}
	if err := e.get(&e.address, "address"); err != nil {
		e.end()
		return nil, err
	}
	if err := e.dialCopies(); err != nil {
		e.end()
		return nil, err
	}
	return e, nil
}

// dialCopies connects the drop copies. They read until the server ends.
func (e *echoServer) dialCopies() error {
	copies, err := dialCrowd(e.Copies, func(int) (*pipeline, error) { return dialPipeline(e.address, nil) })
	for _, p := range copies {
		_ = p.conn.SetDeadline(time.Time{})
		go func() {
			defer p.conn.Close()
			for err := error(nil); err == nil; {
				var n int
				n, err = p.conn.Read(p.in)
				e.copied.Add(int64(n))
			}
		}()
	}
	return err
}

func (e *echoServer) dial(connections int) (crowd, error) {
	request := make([]byte, e.Request)
	return dialCrowd(connections, func(int) (*pipeline, error) {
		p, err := dialPipeline(e.address, nil)
		if err == nil {
			p.request = func(dst []byte) []byte { return append(dst, request...) }
			p.answers = func(b []byte) (int, int, error) { return len(b) / e.Answer, len(b) - len(b)%e.Answer, nil }
		}
		return p, err
	})
}

// runEcho is the echo server's process. It answers every line with its address.
func runEcho(s echoSettings, in io.Reader, out io.Writer) error {
	if s.Rings != "" {
		return runRingEcho(s, in, out)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer l.Close()
	go func() {
		var copies []net.Conn
		for n := 0; ; n++ {
			switch conn, err := l.Accept(); {
			case err != nil:
				return
			case n < s.Copies:
				defer conn.Close()
				copies = append(copies, conn)
			case s.Copies > 0:
				go s.serve(conn, copies[n%s.Copies])
			default:
				go s.serve(conn, io.Discard)
			}
		}
	}()
	answer(in, out, func(_, _ string) (any, error) { return l.Addr().String(), nil }, nil)
	return nil
}

func (s echoSettings) serve(conn net.Conn, dropCopy io.Writer) {
	defer conn.Close()
	in := make([]byte, 64<<10)
	out := make([]byte, (len(in)/s.Request+1)*max(s.Answer, s.Copy))
	for have := 0; ; have %= s.Request { // what the bytes are does not matter
		n, err := conn.Read(in[have:])
		if err != nil {
			return
		}
		have += n
		for began := time.Now(); s.Work > 0 && time.Since(began) < s.Work; {
		}
		if _, err := conn.Write(out[:have/s.Request*s.Answer]); err != nil {
			return
		}
		if _, err := dropCopy.Write(out[:have/s.Request*s.Copy]); err != nil {
			return
		}
	}
}

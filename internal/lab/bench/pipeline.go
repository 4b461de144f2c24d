package bench

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"exchange/internal/ringlink"
)

// counter counts the answers among the bytes that have come, and says how many bytes it has used.
type counter func(b []byte) (answers, done int, err error)

// pipeline keeps requests under way on one connection and notes how long each took. Each request
// gets one answer, in order.
type pipeline struct {
	conn    net.Conn
	request func(dst []byte) []byte // appends the next request
	answers counter
	// respond, unless nil, gets all complete messages, and sends what the protocol requires.
	respond func(messages []byte) error
	// heartbeat, unless nil, is the message that keeps an idle session open.
	heartbeat []byte
	// observe, unless nil, also gets the time of each request, in ns.
	observe func(ns int64)
	// Clients of the exchange have these. cancel appends a request that cancels an order; cancelAll
	// cancels all of the client's orders and waits until that is done.
	cancel    func(dst []byte, order uint64) []byte
	cancelAll func() error
	next      uint64 // number of the next order
	entered   int64  // orders on this connection

	out, in []byte
	have    int     // bytes in in
	sentAt  []int64 // by the request's place in the round, modulo its length
	// requests that run has sent, their bytes, and the bytes of their answers
	requests, requestBytes, answerBytes int
}

const (
	pipelineBuffer = 256 << 10
	pipelineMost   = 1 << 16 // requests under way
	// restingEach is how many orders rest of a client that enters and cancels in turn.
	restingEach = 32
)

var errRejected = errors.New("an order was rejected")

func newPipeline(conn net.Conn) *pipeline {
	p := &pipeline{conn: conn, in: make([]byte, pipelineBuffer), sentAt: make([]int64, pipelineMost), next: 1}
	p.renewDeadline()
	return p
}

// dialPipeline connects to a ring, or to a port. It uses TLS at a port unless secure is nil.
func dialPipeline(address string, secure *tls.Config) (*pipeline, error) {
	if ringlink.IsPath(address) {
		return dialRing(address)
	}
	conn, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return nil, err
	}
	if secure != nil {
		secure = secure.Clone()
		secure.ServerName, _, _ = net.SplitHostPort(address)
		conn = tls.Client(conn, secure) // the login's write does the handshake
	}
	return newPipeline(conn), nil
}

// dialAny returns the first client that dial gets at one of the addresses.
func dialAny[C any](addresses []string, dial func(address string) (C, error)) (p C, err error) {
	for _, address := range addresses {
		if p, err = dial(address); err == nil {
			break
		}
	}
	return p, err
}

func (p *pipeline) renewDeadline() { _ = p.conn.SetDeadline(time.Now().Add(patience)) }

// run sends count requests, at most window without an answer.
func (p *pipeline) run(count, window int, s *samples) error {
	began := time.Now()
	p.renewDeadline()
	for sent, answered := 0, 0; answered < count; {
		p.out = p.out[:0]
		now := int64(time.Since(began))
		for sent < count && sent-answered < window && len(p.out) < pipelineBuffer/4 {
			p.out = p.request(p.out)
			p.sentAt[sent%pipelineMost] = now
			sent++
		}
		if len(p.out) > 0 {
			if _, err := p.conn.Write(p.out); err != nil {
				return err
			}
		}
		answers, used, err := p.receive(p.answers)
		if err != nil {
			return fmt.Errorf("%d of %d answered: %w", answered, count, err)
		}
		now = int64(time.Since(began))
		for range answers {
			p.record(s, now-p.sentAt[answered%pipelineMost])
			answered++
		}
		p.requests, p.requestBytes, p.answerBytes = p.requests+answers, p.requestBytes+len(p.out), p.answerBytes+used
	}
	s.stretch(int64(count), time.Since(began))
	return nil
}

func (p *pipeline) record(s *samples, ns int64) {
	s.record(ns)
	if p.observe != nil {
		p.observe(ns)
	}
}

// postponeResponses lets one goroutine receive while another sends. Until resume is called, only
// the returned respond sends responses, so the sender can call it between two requests.
func (p *pipeline) postponeResponses() (respond, resume func() error) {
	var mu sync.Mutex
	var received, taken []byte
	direct := p.respond
	p.respond = func(messages []byte) error {
		mu.Lock()
		defer mu.Unlock()
		received = append(received, messages...)
		return nil
	}
	respond = func() error {
		mu.Lock()
		received, taken = taken[:0], received
		mu.Unlock()
		if direct == nil {
			return nil
		}
		return direct(taken)
	}
	return respond, func() error {
		p.respond = direct
		return respond()
	}
}

// receive reads once, and counts the answers that are complete and their bytes.
func (p *pipeline) receive(count counter) (answers, used int, err error) {
	n, err := p.conn.Read(p.in[p.have:])
	if err != nil {
		return 0, 0, err
	}
	p.have += n
	answers, used, err = count(p.in[:p.have])
	if err == nil && p.respond != nil {
		err = p.respond(p.in[:used])
	}
	p.have = copy(p.in, p.in[used:p.have])
	return answers, used, err
}

// await reads until an answer has come.
func (p *pipeline) await(count counter) error {
	for {
		if answers, _, err := p.receive(count); answers > 0 || err != nil {
			return err
		}
	}
}

// ask sends bytes and waits for an answer.
func (p *pipeline) ask(request []byte, count counter) error {
	p.renewDeadline()
	if _, err := p.conn.Write(request); err != nil {
		return err
	}
	return p.await(count)
}

// enterAndCancel makes a client of the exchange cancel its oldest order whenever more than
// restingEach rest.
func (p *pipeline) enterAndCancel() {
	enter, oldest := p.request, p.next
	p.request = func(dst []byte) []byte {
		if p.next-oldest <= restingEach {
			return enter(dst)
		}
		oldest++
		return p.cancel(dst, oldest-1)
	}
}

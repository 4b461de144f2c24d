package tcp

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/waitset"
)

// This file has the side of a queue pair that owns the memory. It serves a connection in steps, and
// no step blocks:
//
//  1. A step first sends what earlier steps have left. It reads nothing until that is sent.
//  2. It reads the requests that have arrived, and executes them on the region under the region's
//     lock.
//  3. It responds with the count of completed requests. After a denied request, it sends tellDenied
//     and ends the connection.
//
// An owner loop that sleeps in a waitset.Set takes the steps itself. While that loop is absent, or
// if there is no such Set, the connection's goroutine takes them.
//
// The goroutine that revokes a write permission also writes to the connection. It announces the new
// write epoch, which is the count of revocations that each WRITE must carry.

var (
	errBadFrame = errors.New("received data is not a frame of this protocol")
	errBye      = errors.New("the peer is closing")
	errSilent   = errors.New("no answer within the time allowed")
	errNoRoom   = errors.New("the responses must be sent first")
)

// inbound is a connection on which a peer sends requests for one region of this process.
type inbound struct {
	owner       *Provider
	stream      *stream
	region      *region
	from        id
	incarnation uint64

	epoch  atomic.Uint64 // a new count of revocations (write epoch) that must be sent to the peer, or 0
	ended  chan struct{}
	ending sync.Once

	// mu is held during a step, and guards the stream and the following fields. The owner loop only
	// tries to take it, because it must not wait for a goroutine that may have lost its processor.
	mu          sync.Mutex
	open        bool   // set while requests may be executed
	done        uint64 // the number of work requests completed on this connection
	readBytes   uint64 // the bytes that were already queued for the READ at the start of in
	respondedAt int64  // when the last response was sent
	replied     uint64 // the last word that was sent by reply
	in, out     []byte
}

// end ends the connection, and makes its goroutine return. Any goroutine may call it.
func (in *inbound) end() {
	in.ending.Do(func() {
		in.stream.hangUp()
		close(in.ended)
	})
}

// fail ends a connection that cannot continue. The caller must hold in.mu.
func (in *inbound) fail() {
	in.open = false
	in.stream.leave()
	in.end()
}

// close frees the connection's descriptor.
func (in *inbound) close() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.open = false
	in.stream.close()
}

// serveInLoop is called by the owner loop when the connection is ready.
func (in *inbound) serveInLoop() {
	if !in.mu.TryLock() {
		// The connection stays ready, so the loop would spin while the holder needs its processor.
		in.owner.set.Yield()
		return
	}
	in.step()
	in.mu.Unlock()
	in.sendEpoch()
}

// standIn serves the connection whenever the owner loop does not, until the connection ends.
func (in *inbound) standIn() {
	for {
		in.mu.Lock()
		executed := in.step()
		awaited := in.stream.awaited
		in.mu.Unlock()
		in.sendEpoch()
		if executed {
			in.owner.wake()
		}
		timeout := time.Hour
		if set := in.owner.set; set != nil {
			timeout = standInFor
			select {
			case <-set.Absent():
			case <-in.ended:
			}
		}
		select {
		case <-in.ended:
			return
		default:
			waitset.Block(in.stream.socket.fd, awaited, timeout)
		}
	}
}

// step serves the connection as far as one buffer of requests and one of responses go. It reports
// whether it has executed any request. The caller must hold in.mu.
func (in *inbound) step() (executed bool) {
	if !in.open {
		return false
	}
	done := in.done
	more, err := in.exchange()
	switch {
	case err != nil:
		in.fail()
	case more || in.stream.blocked():
		// A socket with room is writable at once, so this also brings the next step for buffered
		// input.
		in.stream.await(waitset.Writable)
	default:
		in.stream.await(waitset.Readable)
	}
	return in.done != done
}

// progressEvery is how often, at most, the receiver of a long request sends a response only to show
// that it is alive. It equals the lowest allowed Config.Unreachable, so that it suits every
// writer's timeout.
const progressEvery = leastUnreachable

// exchange reads requests, executes them, and sends their responses together. It returns true if
// requests may be left that need no more input from the socket.
func (in *inbound) exchange() (more bool, err error) {
	if err := in.flush(); err != nil || in.stream.blocked() {
		return true, err
	}
	n, err := in.stream.tryRead(in.in[len(in.in):cap(in.in)])
	if err != nil {
		return false, err
	}
	in.in = in.in[:len(in.in)+n]
	filled, done := len(in.in) == cap(in.in), in.done
	responseDue, err := in.work()
	if wake := in.region.wake.Load(); wake != nil && in.done != done {
		(*wake)()
	}
	now := in.owner.now()
	switch {
	case err == errDenied:
		in.respond(response{kind: tellDenied, value: in.done})
	case err != nil && err != errNoRoom:
	case responseDue, n > 0 && len(in.in) > 0 && now-in.respondedAt >= int64(progressEvery):
		in.respond(response{kind: tellDone, value: in.done})
		in.respondedAt = now
	}
	unsent := in.flush()
	if err == nil || err == errNoRoom {
		return filled || err == errNoRoom, unsent
	}
	return false, err
}

// work executes the complete requests in in.in, and removes them. It reports whether the peer waits
// for a response to any of them. Each piece of a long WRITE gets one, as a sign of life.
func (in *inbound) work() (responseDue bool, err error) {
	rest := in.in
	for len(rest) >= requestBytes {
		q := takeRequest(rest)
		whole := requestBytes
		if q.kind == askWrite || q.kind == askQuietWrite {
			if q.length > maxPiece {
				return false, errBadFrame
			}
			whole += int(q.length)
		}
		if len(rest) < whole {
			break
		}
		if err = in.do(&q, rest[requestBytes:whole]); err != nil {
			break
		}
		responseDue = responseDue || q.kind != askQuietWrite
		rest = rest[whole:]
	}
	in.in = in.in[:copy(in.in, rest)]
	return responseDue, err
}

func (in *inbound) do(q *request, data []byte) error {
	switch q.kind {
	case askWrite, askQuietWrite:
		if err := in.region.write(in, q, data); err != nil {
			return err
		}
		if q.last == 1 {
			in.done++
		}
	case askRead:
		if err := in.read(q); err != nil {
			return err
		}
		in.done++
	case askPing:
	case askBye:
		in.owner.saidBye(in.from, in.incarnation)
		return errBye
	default:
		return errBadFrame
	}
	return nil
}

// read executes a READ, and queues its data in pieces of at most maxPiece bytes. It takes the
// region's lock for each piece. If in.out is full, read returns errNoRoom, and the next call
// continues the READ. There is always room left for one response without data.
func (in *inbound) read(q *request) error {
	for in.readBytes < q.length {
		left := q.length - in.readBytes
		piece := int(min(left, maxPiece))
		at := len(in.out)
		if at+piece+2*responseBytes > cap(in.out) {
			return errNoRoom
		}
		frame := in.out[at : at+responseBytes+piece]
		if err := in.region.read(in, q.offset+in.readBytes, left, frame[responseBytes:]); err != nil {
			return err
		}
		response{kind: tellData, length: uint32(piece), value: in.done}.put(frame)
		in.out = in.out[:at+len(frame)]
		in.readBytes += uint64(piece)
	}
	in.readBytes = 0
	return nil
}

func (in *inbound) respond(r response) {
	at := len(in.out)
	in.out = in.out[:at+responseBytes]
	r.put(in.out[at:])
}

// flush sends the queued responses and then a new write epoch, as far as the socket has room.
func (in *inbound) flush() error {
	for {
		taken, err := in.stream.tryWrite(in.out)
		if !taken {
			return err
		}
		in.out = in.out[:0]
		if in.epoch.Load() == 0 {
			return nil
		}
		in.respond(response{kind: tellEpoch, value: in.epoch.Swap(0)})
	}
}

// announceEpoch sends the writer the new write epoch, which is the count of revocations of its
// write permission. The writer's WRITEs are refused until they carry that count.
//
// The owner loop calls announceEpoch, so it must not block. If the connection's goroutine is in a
// step, that goroutine sends the epoch afterwards.
func (in *inbound) announceEpoch(epoch uint64) {
	in.epoch.Store(epoch)
	in.sendEpoch()
}

// sendEpoch sends a new write epoch between two steps. If the connection waits for room in its
// socket, the next step sends the epoch instead. If the socket only now turns out to be full, the
// connection ends, because its goroutine may be waiting for input and not for room.
func (in *inbound) sendEpoch() {
	for later := false; !later && in.epoch.Load() != 0 && in.mu.TryLock(); in.mu.Unlock() {
		later = !in.open || in.stream.awaited == waitset.Writable
		if !later && (in.flush() != nil || in.stream.blocked()) {
			in.fail()
		}
	}
}

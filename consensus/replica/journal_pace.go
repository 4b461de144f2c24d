package replica

import (
	"io"
	"time"
)

// Long work on the disk's files comes to all replicas at about the same time. Done in one go it
// keeps processors for which commands wait, so it is done in slices, with pauses between them.
const (
	paceSlice = 300 * time.Microsecond // of work, at least
	// paceCounted is how much of a slice counts at most: for longer it has waited, not worked.
	paceCounted = 2 * time.Millisecond
	pacePiece   = 64 << 10 // bytes that are written without a look at the clock
)

// pacer paces the work of one goroutine.
type pacer struct {
	rest  func(time.Duration) bool // false: the replica ends
	ratio time.Duration            // of pauses to work
	since time.Time                // the end of the last pause
}

// pause rests if a slice is over.
func (p *pacer) pause() (goOn bool) {
	worked := time.Since(p.since)
	if worked < paceSlice {
		return true
	}
	goOn = p.rest(p.ratio * min(worked, paceCounted))
	p.since = time.Now()
	return goOn
}

// pacedState is a state that is written with pauses, except while that is urgent. Once it is late,
// the pauses are only as long as the work.
type pacedState struct {
	pacer
	state        io.WriterTo
	urgent, late func() bool
	w            io.Writer
}

func (p *pacedState) pause() (goOn bool) {
	if p.late() {
		p.ratio = 1
	}
	return p.pacer.pause()
}

func (p *pacedState) WriteTo(w io.Writer) (int64, error) {
	p.w = w
	return p.state.WriteTo(p)
}

// Pause paces the journal when it reads the state back.
func (p *pacedState) Pause() { _ = p.urgent() || p.pause() }

func (p *pacedState) Write(b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		if !p.urgent() && !p.pause() {
			return n, ErrStopping
		}
		var written int
		written, err = p.w.Write(b[n:min(n+pacePiece, len(b))])
		n += written
	}
	return n, err
}

package daemon

import (
	"bytes"
	"io"
)

// logQueue passes lines to a writer that may be slow. Write never waits for that writer: when the
// queue is full, it drops the oldest line.
type logQueue struct {
	lines          chan []byte
	closing, ended chan struct{}
}

func newLogQueue(out io.Writer, lines int) *logQueue {
	q := &logQueue{lines: make(chan []byte, lines), closing: make(chan struct{}), ended: make(chan struct{})}
	go q.run(out)
	return q
}

// Write queues a copy of one line. Any goroutine may call it, also after close.
func (q *logQueue) Write(line []byte) (int, error) {
	for kept := bytes.Clone(line); ; {
		select {
		case q.lines <- kept:
			return len(line), nil
		default:
		}
		select {
		case <-q.lines:
		default:
		}
	}
}

// close waits until the queued lines are written.
func (q *logQueue) close() {
	close(q.closing)
	<-q.ended
}

func (q *logQueue) run(out io.Writer) {
	defer close(q.ended)
	for {
		select {
		case line := <-q.lines:
			_, _ = out.Write(line) // a reader that is gone must not end the replica
		case <-q.closing:
			if len(q.lines) == 0 {
				return
			}
		}
	}
}

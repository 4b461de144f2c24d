package bench

import (
	"errors"
	"io"
	"testing"
)

func TestAFailedTurnIsRepeatedAtThePresentLeader(t *testing.T) {
	for _, c := range []struct {
		name              string
		replicated        bool
		failures, repeats int
		counted           int // turns in the figures
		err               error
	}{
		{name: "a steady leader", replicated: true, counted: 1},
		{name: "two changes of leader", replicated: true, failures: 2, repeats: 2, counted: 1},
		{name: "no leader lasts", replicated: true, failures: 100, repeats: mostRepeats, err: io.EOF},
		{name: "a plain server", failures: 1, err: io.EOF},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, reconnects, lines := new(peer), 0, 0
			works := func() error { return nil }
			batch := func() error {
				if reconnects < c.failures {
					return io.EOF
				}
				return nil
			}
			for i := range p.clients {
				p.clients[i] = benchClient{write: works, read: works, batch: batch, inBatch: 1}
			}
			if c.replicated {
				p.reconnect = func() error {
					reconnects++
					return nil
				}
			}

			err := p.measure(func(string) { lines++ }, func() error { return p.turn(0) })
			if !errors.Is(err, c.err) || reconnects != c.repeats || lines != c.repeats {
				t.Errorf("%v after %d repeats and %d lines, want %v after %d", err, reconnects, lines, c.err, c.repeats)
			}
			if len(p.writes) != c.counted || len(p.reads) != c.counted || p.pipelined != int64(c.counted*benchClients) {
				t.Errorf("%d writes, %d reads and %d pipelined writes count, want those of %d turns",
					len(p.writes), len(p.reads), p.pipelined, c.counted)
			}
		})
	}
}

package main

import (
	"bufio"
	"encoding/binary"
	"encoding/gob"
	"io"
	"net"
	"sync/atomic"
	"time"

	"exchange/consensus/replica"
)

// machine runs the book as a replica.Machine. Each command is the leader's time and one order, and
// gets an answer of its own.
type machine struct {
	service *replica.Service
	book    *book
	trades  atomic.Uint64 // a copy of book.Trades for other goroutines
}

func (m *machine) Apply(command []byte) []byte {
	reports := m.book.enter(binary.BigEndian.Uint64(command), command[timeBytes:])
	if m.trades.Load() != m.book.Trades { // a store costs as much as the matching
		m.trades.Store(m.book.Trades)
	}
	return reports
}

func (m *machine) Snapshot(w io.Writer) error { return gob.NewEncoder(w).Encode(m.book) }

func (m *machine) Restore(r io.Reader) error {
	loaded := new(book)
	if err := gob.NewDecoder(r).Decode(loaded); err != nil {
		return err
	}
	m.book = loaded
	m.trades.Store(loaded.Trades)
	return nil
}

// serve submits the orders that have arrived, and sends their reports, until anything fails. The
// client then tries the next replica.
func (m *machine) serve(conn net.Conn) {
	reports, err := readLogin(conn)
	if err != nil {
		return
	}
	in, pipeline := bufio.NewReaderSize(conn, readBytes), m.service.Pipeline()
	command := make([]byte, timeBytes+orderBytes)
	for {
		if _, err := conn.Write(reports); err != nil {
			return
		}
		submitted := 0
		for submitted == 0 || in.Buffered() > 0 {
			order, err := readOrder(in)
			if err != nil {
				return
			}
			if order == nil {
				continue
			}
			if submitted == 0 {
				binary.BigEndian.PutUint64(command, uint64(time.Now().UnixNano()))
			}
			copy(command[timeBytes:], order)
			if pipeline.Submit(command) != nil {
				return
			}
			submitted++
		}
		reports = reports[:0]
		for range submitted {
			if reports, err = pipeline.Answer(reports); err != nil {
				return
			}
		}
	}
}

// readOrder waits for a packet, and returns the result of orderIn. It is valid until the next read.
func readOrder(in *bufio.Reader) ([]byte, error) {
	length, err := in.Peek(2)
	if err != nil {
		return nil, err
	}
	packet, err := in.Peek(2 + int(binary.BigEndian.Uint16(length)))
	if err != nil {
		return nil, err
	}
	_, _ = in.Discard(len(packet)) // these bytes are in the buffer
	return orderIn(packet[2:])
}

package orderflow

import (
	"errors"
	"fmt"
	"io"
	"strconv"
)

// LOBSTER's message files are lines of seconds since midnight, type, order id, size, price x
// 10,000, and the direction of the resting order (1 buy, -1 sell).
const (
	LobsterAdd     = 1
	LobsterReduce  = 2
	LobsterDelete  = 3
	LobsterVisible = 4 // execution of a visible order
	LobsterHidden  = 5 // of a hidden one
	LobsterCross   = 6
	LobsterHalt    = 7

	lobsterTick = 100 // LOBSTER's price units in a cent
)

// ErrLobster: not a message file of LOBSTER's, or a damaged one.
var ErrLobster = errors.New("not a LOBSTER message file")

// Lobster is what a message file of LOBSTER's says, as flow.
type Lobster struct {
	*File
	// Reported has, for each record that stands for an execution, the id of the order that was
	// executed, and 0 for the others.
	Reported []uint64
	// Unknown counts lines about orders that were in the book before the file begins, Unseen those
	// about hidden executions and crosses. Both are left out.
	Unknown, Unseen int
	// Offset is what was added to the prices in ticks, so that the lowest is not below BasePrice.
	Offset int64
}

// LobsterLine is one line of a message file.
type LobsterLine struct {
	Number          int     // of the line
	Time            float64 // in seconds after midnight
	Type, Direction int
	ID, Size        uint64
	// Price is in 1/10,000. In a line about a halt it is 1 if trading resumes.
	Price int64
}

// DecodeLobster makes flow of a message file: an order added is a limit order, what is taken off is
// a reduce or a cancel, and the execution of a visible order stands for an immediate-or-cancel
// order of the other side at its price. It ends at a halt. Ids are numbered anew, from 1.
func DecodeLobster(r io.Reader) (*Lobster, error) {
	l := &Lobster{File: &File{Symbols: 1}}
	ids := map[uint64]uint64{}
	next := uint64(0)
	lowest, highest := int64(1<<62), int64(0)
	for line, err := range LobsterLines(r) {
		if err != nil {
			return nil, err
		}
		if line.Type == LobsterHalt {
			break
		}
		if line.Type == LobsterHidden || line.Type == LobsterCross {
			l.Unseen++
			continue
		}
		if line.Price%lobsterTick != 0 || line.Price/lobsterTick > 1<<31-1 {
			return nil, fmt.Errorf("%w: line %d: price %d: replay needs whole cents; use `exchange play`",
				ErrLobster, line.Number, line.Price)
		}
		line.Price /= lobsterTick
		side := uint8(0)
		if line.Direction < 0 {
			side = 1
		}
		id, known := ids[line.ID]
		if known == (line.Type == LobsterAdd) {
			if known {
				return nil, fmt.Errorf("%w: line %d: order %d is added again", ErrLobster, line.Number, line.ID)
			}
			l.Unknown++
			continue
		}
		rec, reported := Record{Side: side, Qty: uint32(line.Size), ID: id, Price: line.Price}, uint64(0)
		switch line.Type {
		case LobsterAdd:
			next++
			ids[line.ID] = next
			rec.Op, rec.ID = Add, next
		case LobsterReduce:
			rec.Op, rec.Price = Reduce, 0
		case LobsterDelete:
			delete(ids, line.ID)
			rec.Op, rec.Price, rec.Qty = Cancel, 0, 0
		case LobsterVisible:
			next++
			rec.Op, rec.Side, rec.ID, reported = IOC, 1-side, next, id
		}
		if rec.Price != 0 {
			lowest, highest = min(lowest, rec.Price), max(highest, rec.Price)
		}
		l.Records, l.Reported = append(l.Records, rec), append(l.Reported, reported)
	}
	if len(l.Records) == 0 {
		return nil, fmt.Errorf("%w: it has no orders", ErrLobster)
	}
	l.Offset = max(0, BasePrice-lowest)
	for i := range l.Records {
		if rec := &l.Records[i]; rec.Price != 0 {
			rec.Price += l.Offset
		}
	}
	l.Span = int(highest + l.Offset - BasePrice + 1)
	return l, nil
}

// readLobsterLine reads a line.
func readLobsterLine(fields []string) (line LobsterLine, seconds float64, err error) {
	if len(fields) < 6 { // some files have a seventh, of attributions
		return line, 0, fmt.Errorf("%d fields, there must be 6: time, type, order id, size, price, direction", len(fields))
	}
	if seconds, err = strconv.ParseFloat(fields[0], 64); err != nil || !(seconds >= 0 && seconds <= 86400) {
		return line, 0, fmt.Errorf("time %q: it is seconds since midnight", fields[0])
	}
	var v [5]int64
	for i := range v {
		v[i], err = strconv.ParseInt(fields[i+1], 10, 64)
		if err != nil {
			return line, 0, fmt.Errorf("field %d, %q: not a whole number in digits alone", i+2, fields[i+1])
		}
	}
	line = LobsterLine{Type: int(v[0]), ID: uint64(v[1]), Size: uint64(v[2]), Price: v[3], Direction: int(v[4])}
	switch {
	case line.Type < LobsterAdd || line.Type > LobsterHalt:
		return line, 0, fmt.Errorf("type %d: types are 1 to %d", line.Type, LobsterHalt)
	case line.Type >= LobsterHidden: // of these only the type counts
		return line, seconds, nil
	case line.Direction != 1 && line.Direction != -1:
		return line, 0, fmt.Errorf("direction %d: it is 1 or -1", line.Direction)
	case v[2] < 1 || v[2] > 1<<32-1:
		return line, 0, fmt.Errorf("size %d: it is 1 to %d", v[2], uint32(1<<32-1))
	case line.Price < 1:
		return line, 0, fmt.Errorf("price %d: it is above 0", line.Price)
	}
	return line, seconds, nil
}

package play

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"
)

// LOBSTER's message files are lines of seconds since midnight, type, order id, size, price x
// 10,000, and the direction of the resting order (1 buy, -1 sell).
const (
	lobsterAdd     = 1
	lobsterReduce  = 2
	lobsterDelete  = 3
	lobsterVisible = 4 // execution of a visible order
	lobsterHidden  = 5 // of a hidden one
	lobsterCross   = 6
	lobsterHalt    = 7

	lobsterTick = 100 // LOBSTER's price units in a cent
)

// errLobster means that a file is no message file of LOBSTER, or a damaged one.
var errLobster = errors.New("not a LOBSTER message file")

// lobsterLine is one line of a message file.
type lobsterLine struct {
	Time            float64 // in seconds after midnight
	Type, Direction int
	ID, Size        uint64
	// Price is in 1/10,000. In a line about a halt it is 1 if trading resumes.
	Price int64
	// Further is set if the line has values in further columns, such as attributions.
	Further bool
}

// lobsterLines yields the lines of a LOBSTER message file. An error is the last value.
func lobsterLines(r io.Reader) iter.Seq2[lobsterLine, error] {
	return func(yield func(lobsterLine, error) bool) {
		in, last := newColumns(r), 0.0
		for in.next() {
			line, seconds, err := readLobsterLine(in.fields)
			if err == nil && seconds < last {
				err = errors.New("the time is earlier than in the line before")
			}
			if err != nil {
				yield(line, fmt.Errorf("%w: line %d: %w", errLobster, in.line, err))
				return
			}
			line.Time, last = seconds, seconds
			if !yield(line, nil) {
				return
			}
		}
		if err := in.in.Err(); err != nil {
			yield(lobsterLine{}, fmt.Errorf("%w: line %d: %w", errLobster, in.line+1, err))
		}
	}
}

// readLobsterLine reads a line.
func readLobsterLine(fields []string) (line lobsterLine, seconds float64, err error) {
	if len(fields) < 6 {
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
	line = lobsterLine{Type: int(v[0]), ID: uint64(v[1]), Size: uint64(v[2]), Price: v[3], Direction: int(v[4]),
		Further: slices.ContainsFunc(fields[6:], filled)}
	switch {
	case line.Type < lobsterAdd || line.Type > lobsterHalt:
		return line, 0, fmt.Errorf("type %d: types are 1 to %d", line.Type, lobsterHalt)
	case line.Type >= lobsterHidden: // of these only the type counts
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

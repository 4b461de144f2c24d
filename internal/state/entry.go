package state

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"exchange/book"
	"exchange/consensus/journal"
	"exchange/consensus/replica"
)

// decodedAtOnce bounds how many commands of an entry are decoded before they are applied: enough
// for the market to look ahead, and few enough to stay in the nearest cache.
const decodedAtOnce = 64

// DecodeError says that a payload has a command which this program cannot read.
type DecodeError struct {
	Offset int // of the command in the payload
	Err    error
}

func (e *DecodeError) Error() string { return e.Err.Error() }
func (e *DecodeError) Unwrap() error { return e.Err }

// decode appends the commands of a payload from an offset on, until dst has most of them. It
// returns the offset of the next one. After an error dst has the commands before the damage.
func decode(dst []book.Command, payload []byte, offset, most int) ([]book.Command, int, error) {
	for offset < len(payload) && len(dst) < most {
		n := len(dst)
		dst = slices.Grow(dst, 1)[:n+1]
		size, err := book.DecodeCommand(payload[offset:], &dst[n])
		if err != nil {
			return dst[:n], offset, &DecodeError{offset, err}
		}
		offset += size
	}
	return dst, offset, nil
}

// AppendCommands appends the commands of a payload. After an error it returns the commands before
// the damage.
func AppendCommands(dst []book.Command, payload []byte) ([]book.Command, error) {
	dst, _, err := decode(dst, payload, 0, math.MaxInt)
	return dst, err
}

// Payload returns the payload of an entry as a journal has it. An entry of the replica host, such
// as a change of members, has none.
func Payload(entry []byte) []byte {
	payload, _ := replica.ApplicationPayload(entry)
	return payload
}

// EntryTime returns the time of an entry as a journal has it, ns since the Unix epoch; 0: it has no
// command.
func EntryTime(entry []byte) int64 {
	first, _, _ := decode(nil, Payload(entry), 0, 1)
	if len(first) == 0 {
		return 0
	}
	return first[0].Time
}

// LastTimeIn returns the EntryTime at the end of the journal in a directory; 0: none is found.
func LastTimeIn(dir string) (at int64) {
	const entriesRead = 8
	view, err := journal.Inspect(dir, journal.Options{Disk: journal.ReadOnlyDisk()})
	if err != nil {
		return 0
	}
	last := view.Last().Index
	records, err := view.Read(max(last-min(last, entriesRead), view.First().Index))
	if err != nil {
		return 0
	}
	defer records.Close()
	for e, err := records.Next(); err == nil; e, err = records.Next() {
		at = cmp.Or(EntryTime(e.Payload), at)
	}
	return at
}

// Executor executes entries. It keeps its buffers from one entry to the next, so it allocates
// nothing once they have grown. The zero value is ready for use.
type Executor struct {
	// Before, unless nil, is called before each command, which is then applied by itself. Its error
	// ends the entry. No command is applied unless all of them decode.
	Before func(*book.Command) error

	commands []book.Command
	events   []book.Event
}

// NewExecutor returns an executor whose buffers need not grow for usual entries.
func NewExecutor() Executor {
	return Executor{commands: make([]book.Command, 0, decodedAtOnce), events: make([]book.Event, 0, 1024)}
}

// Execute applies the commands of a payload to a market, and calls then with each command and its
// events, as book.Market.ApplyInParts does. The error is a *DecodeError, or that of Before.
func (x *Executor) Execute(m *book.Market, payload []byte, then func(*book.Command, []book.Event)) (err error) {
	if x.Before != nil {
		return x.executeSingly(m, payload, then)
	}
	for offset := 0; offset < len(payload); {
		x.commands, offset, err = decode(x.commands[:0], payload, offset, decodedAtOnce)
		if err != nil {
			return err
		}
		x.events = m.ApplyInParts(x.commands, x.events, then)
	}
	return nil
}

func (x *Executor) executeSingly(m *book.Market, payload []byte, then func(*book.Command, []book.Event)) (err error) {
	x.commands, err = AppendCommands(x.commands[:0], payload)
	if err != nil {
		return err
	}
	for i := range x.commands {
		if err := x.Before(&x.commands[i]); err != nil {
			return err
		}
		x.events = m.ApplyInParts(x.commands[i:i+1], x.events, then)
	}
	return nil
}

// PanicAsError is deferred by callers that survive a market's panic: its tables are too small, or
// it does not know the rules.
func PanicAsError(err *error) {
	switch p := recover().(type) {
	case nil:
	case error:
		*err = p
	default:
		*err = fmt.Errorf("%v", p)
	}
}

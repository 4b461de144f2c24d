package book

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// playedCommand is a command that the oracle test has applied, kept for a replay. A replay that
// leaves out earlier commands must adjust InSeq and Epoch, or the market would drop the command.
// The field numbered is true if InSeq was the expected sequence number, and the field present is
// true if Epoch was the session's current epoch.
type playedCommand struct {
	Command
	numbered, present bool
}

// again replays commands in a new real market and a new naive market, the simple reference
// implementation. It returns the first difference as an error.
func again(tb testing.TB, l Limits, pieces int, commands []playedCommand, often bool) error {
	o := &oracle{limits: l, feed: newFeedBook(), often: often}
	o.market, o.naive = openMarket(tb, l, 3, 4)
	o.endInPieces(pieces)
	for _, p := range commands {
		c := p.Command
		if p.numbered {
			c.InSeq = o.naive.nextIn[c.Session]
		}
		if p.present {
			c.Epoch = o.naive.epoch[c.Session]
		}
		if _, err := o.play(c, false); err != nil {
			return err
		}
	}
	return nil
}

// shortest removes the commands that are not needed to reproduce a difference between the two
// markets, and returns the remaining commands as text. It stops shrinking when it has replayed a
// fixed number of commands.
func shortest(tb testing.TB, l Limits, pieces int, commands []playedCommand) string {
	budget := 400_000 // commands to play
	fails := func(some []playedCommand, often bool) bool {
		budget -= len(some)
		return again(tb, l, pieces, some, often) != nil
	}
	often := false
	if !fails(commands, false) {
		// The difference shows only in the checks that do not run after every command. So run all
		// checks after each command.
		often = true
		if len(commands) > 5000 || !fails(commands, true) {
			return "the same commands once more give no difference; the seed does"
		}
	}
	leaveOut := func() {
		for size := len(commands) / 2; size > 0; size /= 2 {
			for at := 0; at < len(commands) && budget > 0; {
				some := slices.Delete(slices.Clone(commands), at, min(at+size, len(commands)))
				if len(some) > 0 && fails(some, often) {
					commands = some
				} else {
					at += size
				}
			}
		}
	}
	leaveOut()
	if !often && len(commands) >= 50 && fails(commands, true) { // running all checks may allow a shorter sequence
		often = true
		leaveOut()
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%d commands show it:\n", len(commands))
	for _, p := range commands {
		b.WriteString("  " + brief(p.Command) + "\n")
	}
	fmt.Fprintf(&b, "%v", again(tb, l, pieces, commands, often))
	return b.String()
}

// brief formats the non-zero fields of a command or an event.
func brief(c any) string {
	var words []string
	v := reflect.ValueOf(c)
	for i := range v.NumField() {
		f := v.Field(i)
		if f.IsZero() {
			continue
		}
		if id, ok := f.Interface().(ClientID); ok {
			words = append(words, v.Type().Field(i).Name+"="+id.Text())
			continue
		}
		words = append(words, fmt.Sprintf("%s=%v", v.Type().Field(i).Name, f.Interface()))
	}
	return strings.Join(words, " ")
}

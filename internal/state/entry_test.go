package state

import (
	"errors"
	"io"
	"slices"
	"testing"

	"exchange/book"
)

// ticks returns a payload with the times 1 to n.
func ticks(n int) (payload []byte, times []int64) {
	for time := range int64(n) {
		payload, times = (&book.Command{Kind: book.Tick, Time: time + 1}).AppendTo(payload), append(times, time+1)
	}
	return payload, times
}

// execute returns the times of the commands that an executor applies to a new market.
func execute(x Executor, payload []byte) (times []int64, err error) {
	err = x.Execute(book.InitialMarket(book.Limits{}), payload, func(c *book.Command, _ []book.Event) { times = append(times, c.Time) })
	return times, err
}

func TestEveryCommandOfAnEntryIsAppliedOnce(t *testing.T) {
	singly := Executor{Before: func(*book.Command) error { return nil }}
	for _, n := range []int{0, 1, decodedAtOnce, decodedAtOnce + 1, 3 * decodedAtOnce} {
		payload, want := ticks(n)
		for _, x := range []Executor{{}, NewExecutor(), singly} {
			if got, err := execute(x, payload); err != nil || !slices.Equal(got, want) {
				t.Errorf("of %d commands, %v are applied: %v", n, got, err)
			}
		}
	}
}

func TestBeforeEndsAnEntry(t *testing.T) {
	payload, _ := ticks(5)
	got, err := execute(Executor{Before: func(c *book.Command) error {
		if c.Time == 3 {
			return io.EOF
		}
		return nil
	}}, payload)
	if err != io.EOF || !slices.Equal(got, []int64{1, 2}) {
		t.Errorf("%v are applied: %v", got, err)
	}
}

func TestADamagedEntryNamesItsOffset(t *testing.T) {
	whole, _ := ticks(2)
	payload, _ := ticks(3)
	payload = payload[:len(payload)-1]
	for _, x := range []Executor{{}, {Before: func(*book.Command) error { return nil }}} {
		got, err := execute(x, payload)
		if damage, ok := errors.AsType[*DecodeError](err); !ok || damage.Offset != len(whole) || !errors.Is(err, book.ErrShort) || got != nil {
			t.Errorf("%v are applied: %#v", got, err)
		}
	}
	if commands, err := AppendCommands(nil, payload); len(commands) != 2 || err == nil {
		t.Errorf("%d commands are before the damage: %v", len(commands), err)
	}
}

func TestExecutingAllocatesNothing(t *testing.T) {
	payload, _ := ticks(2 * decodedAtOnce)
	x, m, then := NewExecutor(), book.InitialMarket(book.Limits{}), func(*book.Command, []book.Event) {}
	if n := testing.AllocsPerRun(10, func() { _ = x.Execute(m, payload, then) }); n != 0 {
		t.Errorf("%v allocations for an entry", n)
	}
}

package play

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"time"

	"exchange/book"
	"exchange/internal/fixedpoint"
	"exchange/internal/lab/orderflow"
)

// Instrument is an instrument of the market that gets the flow. Tick and Lot are in the units of
// its Decimals.
type Instrument struct {
	Symbol, FeedSymbol string
	Decimals           book.Decimals
	Tick, Lot          int64
}

// Flow is the input of a player. It is played once, unless it has a way to begin again.
type Flow struct {
	instruments []Instrument
	// read passes each step to emit, in order. It returns emit's error unchanged.
	read func(emit func(step) error) error
	// rewind prepares another read; nil: there can be none.
	rewind func() error
	close  func()
	// done returns the part that has been read, 0 to 1; nil: the size is unknown.
	done func() float64
	// notice gets the warnings of the Result; it may be nil.
	notice func(string)
	// hasBackstops is set if the flow has steps with opBackstop.
	hasBackstops bool
	// renews is set if the flow replaces all its orders within seconds, so that the player need not
	// enter lost orders again.
	renews bool
}

// Close releases the flow's file.
func (f *Flow) Close() {
	if f.close != nil {
		f.close()
	}
}

// step is one thing that a recorded trader did. The ops mean what they do in an order-flow file.
type step struct {
	op         orderflow.Op
	side       book.Side
	instrument int // index in Flow.instruments
	time       time.Duration
	id, newID  uint64
	// turn is a recorded order's time priority, the lowest first, and its id in the trade hash. It
	// equals id until the order grows.
	turn uint64
	// price and qty are in the instrument's units, or tooFine or tooLarge.
	price, qty int64
	// unfitQty is the quantity in those units if qty is tooFine or tooLarge, and otherwise 0.
	unfitQty float64
	// target is the id of the order whose execution an IOC stands for, or 0. queued is set if
	// further recorded orders are behind the target, at the same price.
	target uint64
	queued bool
	// ofLevel is set if the target is a level. A later opConfirm then says that the trade has
	// really lowered the level.
	ofLevel bool
	// aside is set if the target is not in the market, and is entered just for this execution.
	aside bool
	// kept is set if the recorded book has the order after this step. A later Add may then have the
	// same id, and a later step without kept ends the order.
	kept bool
	// crossing is set if the recorded book has orders that this Add trades with.
	crossing bool
}

// matches reports whether the step enters an order that may trade with any of the flow's orders.
func (s *step) matches() bool {
	switch s.op {
	case orderflow.Add:
		return s.crossing || !s.kept
	case orderflow.IOC, orderflow.Market, orderflow.Replace:
		return s.target == 0
	}
	return false
}

// resting returns the step that would add the target of an execution, with the executed quantity.
func (s *step) resting() *step {
	return &step{op: orderflow.Add, id: s.target, instrument: s.instrument, side: opposite(s.side), price: s.price,
		qty: s.qty}
}

// setQuantity takes a file's quantity, and converts it from the file's decimals to others.
func (s *step) setQuantity(units uint64, from, to int) {
	s.qty = rescale(int64(units), from, to)
	if s.qty < 0 {
		s.unfitQty = float64(units) * math.Pow10(to-from)
	}
}

// The further ops of steps.
const (
	// opSweep cancels what is left of an order that the record shows as executed. Usually nothing
	// is left, so a sweep is not counted.
	opSweep orderflow.Op = 100 + iota
	// opUnknown stands for a message about an order that the file has not added, and opHidden for
	// a trade that the displayed book did not take part in. Both are only counted.
	opUnknown
	opHidden
	// opRecorded counts a trade of the file. The steps that make the trade are separate.
	opRecorded
	// opStale cancels an order that a later line of the file has proved gone. opNotStale takes
	// that back in the count, when the file shows that the order was open.
	opStale
	opNotStale
	// opConfirm says that a line shows a level lower by qty, after trades of at least as much.
	opConfirm
	// opLevel gives the order that stands for a price level its open quantity, which is not above
	// the recorded one.
	opLevel
	// opBackstop gives the backstop of a side its price and quantity; see backstops.go.
	opBackstop
	// opRewind ends one pass of a loop.
	opRewind
)

// These values stand for a price or quantity that the instrument's decimals cannot express.
const (
	tooFine  = -1
	tooLarge = -2
)

// rescale converts units with some decimals into units with others.
func rescale(units int64, from, to int) int64 {
	if to >= from {
		return times(units, fixedpoint.One(to-from))
	}
	if unit := fixedpoint.One(from - to); units >= 0 && units%unit == 0 {
		return units / unit
	}
	return tooFine
}

// times returns n steps of a size.
func times(n, size int64) int64 {
	if n < 0 || n > math.MaxInt64/size {
		return tooLarge
	}
	return n * size
}

// Max is the speed without pauses.
const Max = math.MaxFloat64

// ParseSpeed reads a factor on the recorded pace, or "max".
func ParseSpeed(text string) (float64, error) {
	if text == "max" {
		return Max, nil
	}
	speed, err := strconv.ParseFloat(text, 64)
	if err != nil || !(speed >= 0.001 && speed <= 1e6) {
		return 0, fmt.Errorf("speed %q: write a factor from 0.001 to 1000000, like 10, or max", text)
	}
	return speed, nil
}

var timeOfDay = regexp.MustCompile(`^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d(?:\.\d{1,9})?))?$`)

// ParseTime reads a time of day as the time since midnight.
func ParseTime(text string) (time.Duration, error) {
	parts := timeOfDay.FindStringSubmatch(text)
	if parts == nil {
		return 0, fmt.Errorf("%q is not a time of day; write it like 09:30 or 09:30:15.250", text)
	}
	return time.ParseDuration(parts[1] + "h" + parts[2] + "m0" + parts[3] + "s")
}

func formatTime(t time.Duration) string { return time.Time{}.Add(t).Format(time.TimeOnly) }

var errNoOrders = errors.New("it has no orders")

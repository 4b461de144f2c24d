package book

// From IsolationBehaviour on, matching has a budget of steps, so that no order delays the log:
//
//  1. A fill takes fillSteps, and so does each stop or queued order that is moved or comes in. To
//     look at an order takes one step.
//  2. Each command earns commandSteps. What commands do not use is saved, up to savedSteps.
//  3. An instrument whose work the budget does not cover becomes busy (match_backlog.go). Each Tick gives
//     one busy instrument a piece of savedSteps.
//  4. Some work cannot be divided, such as a fill-or-kill order. It begins only if the budget
//     covers all of it, or as the first work of a piece. MaxFillsAtOnce bounds it.
//
// So n commands in a row take at most savedSteps + n * commandSteps, besides the pieces of Ticks.
// The budget is part of the state: it decides which command an event belongs to.
const (
	fillSteps    = 128
	commandSteps = 8 * fillSteps
	savedSteps   = 256 * fillSteps
	// retrySteps is what a participant's all-or-none orders may take in one search (match_all_or_none.go).
	retrySteps = 1024
)

// MaxFillsAtOnce is how many resting orders and parts of icebergs an order may meet for the
// quantity that it must trade at once: all of a fill-or-kill or all-or-none order, or a minimum
// quantity.
const MaxFillsAtOnce = 4096

// workSizes are those constants. Tests make them smaller.
type workSizes struct{ command, saved, fill, look, atOnce, retry int }

const endless = 1 << 50

var (
	boundedWork = workSizes{commandSteps, savedSteps, fillSteps, 1, MaxFillsAtOnce, retrySteps}
	unbounded   = workSizes{endless, endless, 0, 0, endless, endless}
)

// work is the budget.
type work struct {
	left int
	// first: the piece has completed no work yet, so its next work may take any number of steps.
	first bool
	workSizes
	// looked counts the orders and levels that were looked at, whatever the budget. It is no part
	// of the state: the search for the worst case reads it.
	looked uint64
}

// boundWork brings the budget into force.
func (m *Market) boundWork() {
	m.work.workSizes, m.work.left = boundedWork, savedSteps
	for i := range m.trails {
		m.trails[i].still = [2]int64{-endless, -endless} // restored markets may differ in it until now
	}
}

func (w *work) earn()                  { w.left = min(w.left+w.command, w.saved) }
func (w *work) affords(steps int) bool { return steps <= w.left || w.first }

// step pays for a look at one order.
func (w *work) step() { w.left, w.looked = max(w.left-w.look, 0), w.looked+1 }

// complete pays for work that has changed the book.
func (w *work) complete(steps int) { w.left, w.first = max(w.left-steps, 0), false }

package book

// From IsolationBehaviour on, matching has a budget of steps, so that no order can delay the
// commands after it for long:
//
//  1. A fill costs fillSteps. Moving or executing a triggered stop or a queued order costs the
//     same. Examining an order costs one step.
//  2. Each command adds commandSteps to the budget. Unused steps are saved, up to savedSteps.
//  3. If the budget does not cover an instrument's work, the instrument becomes busy
//     (match_backlog.go). Each Tick command does one piece of work, of savedSteps, for one busy
//     instrument.
//  4. Some work cannot be divided, such as a fill-or-kill order. Such work begins only if the
//     budget covers all of it, or if it is the first work of a piece. MaxFillsAtOnce bounds it.
//
// So n commands in a row take at most savedSteps + n * commandSteps, not counting the pieces that
// Ticks do. The budget is part of the replicated state, because it decides which command produces
// an event.
const (
	fillSteps    = 128
	commandSteps = 8 * fillSteps
	savedSteps   = 256 * fillSteps
	// retrySteps is how many steps one search may spend on a participant's all-or-none orders
	// (match_all_or_none.go).
	retrySteps = 1024
)

// MaxFillsAtOnce is the maximum number of resting orders and iceberg parts that an order may match
// for a quantity that must trade at once. That is the whole quantity of a fill-or-kill or
// all-or-none order, or a minimum quantity.
const MaxFillsAtOnce = 4096

// workSizes holds the costs and limits of the work budget. They are variables so that tests can
// make them smaller.
type workSizes struct{ command, saved, fill, look, atOnce, retry int }

const endless = 1 << 50

var (
	boundedWork = workSizes{commandSteps, savedSteps, fillSteps, 1, MaxFillsAtOnce, retrySteps}
	unbounded   = workSizes{endless, endless, 0, 0, endless, endless}
)

// work is the budget of steps for matching.
type work struct {
	left int
	// A Tick does one batch of work, called a piece. The field first is true until the piece has
	// completed its first action. That action may exceed the budget, so that every piece makes
	// progress.
	first bool
	workSizes
	// looked counts the orders and levels that were examined, regardless of the budget. It is not
	// part of the replicated state. The tests that search for the worst case read it.
	looked uint64
}

// boundWork puts the work budget into effect, when the cluster version reaches IsolationBehaviour.
func (m *Market) boundWork() {
	m.work.workSizes, m.work.left = boundedWork, savedSteps
	for i := range m.trails {
		// Older snapshots lack the threshold, so replicas may have different values. Reset it.
		m.trails[i].threshold = [2]int64{-endless, -endless}
	}
}

func (w *work) earn()                  { w.left = min(w.left+w.command, w.saved) }
func (w *work) affords(steps int) bool { return steps <= w.left || w.first }

// step charges the budget for examining one order.
func (w *work) step() { w.left, w.looked = max(w.left-w.look, 0), w.looked+1 }

// complete charges the budget for an action that has changed the book.
func (w *work) complete(steps int) { w.left, w.first = max(w.left-steps, 0), false }

package leader

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/planted"
	"exchange/internal/reference"
	"exchange/internal/server/peers"

	"github.com/rs/zerolog"
)

// Replica is what a Leader needs from its replica. The functions are called on the loop.
type Replica struct {
	Config *config.Config
	Log    zerolog.Logger
	// Market returns the present market, and MarketSession the id by which it knows the feed's
	// session.
	Market        func() *book.Market
	MarketSession func() string

	// Monotonic never falls. Wall is the time of day, ns since the Unix epoch, and may jump.
	Monotonic, Wall func() int64
	// LastTime returns the time of the last command that was proposed or applied. AppliedAt returns
	// when the last entry was applied, monotonic ns.
	LastTime, AppliedAt func() int64
	// ClocksAgree reports whether a majority of the replicas' clocks agrees with Wall.
	ClocksAgree func() bool
	// Peers returns nil for a replica in virtual time. Plan returns the schedule in its own file.
	Peers func() *peers.Monitor
	Plan  func() *peers.Plan

	// NewestRules brings the newest rules into effect before the first order, without asking peers.
	NewestRules bool
	// Secret decides the random ends of calls. It is not 0.
	Secret uint64
	// FileFollowed is set once the reference data in the replica's own file has been followed.
	// UnwatchedFile returns that file if no goroutine follows it, so that the Leader has to.
	FileFollowed  *atomic.Bool
	UnwatchedFile func() *reference.File

	// Opened is called when the market's start is complete.
	Opened func()
	// AppendChores appends the commands that other parts of the replica have due.
	AppendChores func(now int64, queue []book.Command) []book.Command
	// CancelOnDisconnect returns the command that ends an absent session's orders, and its grace.
	CancelOnDisconnect func(session uint16) (c book.Command, grace time.Duration, applies bool)
	// TakeOverCancel reports whether the gateway sees to such a command, which is due since a
	// monotonic time, because a logon came before that.
	TakeOverCancel func(c *book.Command, due int64) bool
	// SetTimeZones tells the gateways by which zones they read dates.
	SetTimeZones func([]*time.Location)
	// Fail ends the replica.
	Fail func(error)
}

// Leader does what a leader does besides passing clients' commands on. All that it wants done
// becomes a command in its queue. Every replica has one, which is idle while the replica follows.
// Only the loop calls the methods, unless they say otherwise.
type Leader struct {
	r Replica
	leadership
	// started is when this process began, monotonic ns.
	started int64
	// shown is the calendar of ScheduleStatus.
	shown calendar
	// editing is held by who changes the reference data.
	editing sync.Mutex
}

// leadership is all that counts only from Begin to End.
type leadership struct {
	active bool           // this replica leads, and its state is current
	ready  bool           // the market's start is complete, and clients' commands are taken
	queue  []book.Command // to be proposed before anything from the inbox
	// asked is the market's index when all that was queued for its start or the day's end is
	// applied: until then more seems to be missing than is.
	asked uint64
	// refused are the symbols that the market would not list.
	refused []book.ClientID
	// editor may change the reference data; nil: nobody has asked.
	editor *Editor
	// takesFile: the market's start waits for the leader's own file. proposedFile: see awaitsFile.
	takesFile, proposedFile bool
	// changesDay: a NewDay is proposed and not applied. No client's command may come after it
	// until the new day has begun (book.Market.Opening).
	changesDay bool

	clock    clockWatch
	pieces   pieceWatch
	day      dayWatch
	founding founding
	phases   phaseWatch
	outage   outageWatch
}

// New returns a Leader that is idle.
func New(r Replica) *Leader { return &Leader{r: r, started: r.Monotonic()} }

// Begin starts a leadership: nothing of an earlier one counts. The commands come before all others.
func (l *Leader) Begin(first ...book.Command) {
	l.leadership = leadership{active: true, queue: append(l.queue[:0], first...)}
	l.outage.happened = l.followsOutage()
	if len(first) > 0 {
		l.asked = l.r.Market().Index() + uint64(len(first))
	}
}

// End stops the leadership, and drops the queue.
func (l *Leader) End() { l.leadership = leadership{queue: l.queue[:0]} }

// Active reports whether this replica leads, with a state that is current.
func (l *Leader) Active() bool { return l.active }

// Ready reports whether it has also brought the market to its start.
func (l *Leader) Ready() bool { return l.ready }

// Queued returns how many commands wait in the queue.
func (l *Leader) Queued() int { return len(l.queue) }

// takesRequests reports whether operators' requests may be queued.
func (l *Leader) takesRequests() bool { return l.active && (l.ready || l.takesFile) }

// Propose queues the commands that f makes for an operator.
func (l *Leader) Propose(f func(*book.Market) ([]book.Command, error)) error {
	if !l.takesRequests() {
		return errors.New(ErrNotLeader.Error()) // without admin.ErrUndecided: it is not tried again
	}
	commands, err := f(l.r.Market())
	if err == nil {
		l.queue = append(l.queue, commands...)
	}
	return err
}

// AwaitsDay reports whether clients' commands must wait, because they belong to the next day.
func (l *Leader) AwaitsDay(m *book.Market) bool {
	return l.changesDay || m.Opening() || l.day.holdsOrders(l.r.Wall)
}

// AwaitsClocks reports whether clients' commands must wait for a phase that is due by this
// replica's clock alone.
func (l *Leader) AwaitsClocks() bool { return l.phases.holdsOrders }

// Take returns the leader's own next command, for an entry that will have a time of day.
func (l *Leader) Take(wall int64, c *book.Command) bool {
	if len(l.outage.cancels) != 0 {
		l.queueDueCancels(wall)
	}
	if len(l.queue) == 0 && wall/phasesEvery != l.phases.looked {
		l.watchPhases(wall)
	}
	if len(l.queue) == 0 {
		if l.pieces.stage != overdue {
			return false
		}
		l.takePiece(c)
		return true
	}
	*c = l.queue[0]
	if c.Kind == book.NewDay {
		l.changesDay = true
		l.chooseResets(c)
	}
	if c.Kind == book.SetPhase {
		l.FollowSchedule()
		l.r.Market().NoteDuePoint(c, max(wall, l.r.LastTime()), l.day.zone)
	}
	if len(l.queue) > 1 {
		l.queue = l.queue[1:] // not copied: it may have thousands of listings
	} else {
		l.queue = l.queue[:0]
	}
	return true
}

// Tend looks after the market's start and the sessions.
func (l *Leader) Tend(now int64) {
	if !l.active || len(l.queue) > 0 || l.r.Market().Index() < l.asked || l.changesDay || l.r.Market().Opening() {
		return
	}
	if !l.ready {
		if l.r.NewestRules && l.r.Market().Behaviour() < int(book.KnownBehaviour()) {
			l.queue = append(l.queue, l.raiseRules(book.KnownBehaviour()))
			l.asked = l.r.Market().Index() + 1
			return
		}
		if l.starts(now) || l.requiresCover() || l.returnFromOutage() {
			return
		}
		if !planted.Bug("gateways open before the day that is due") && l.beginDueDay(now) {
			return
		}
		l.ready = true
		l.r.Opened()
	}
	if phase := l.r.Market().Phase(); phase == book.EndOfMarketHours || phase == book.EndOfSystemHours {
		l.queue = admin.EndOfDay(l.r.Market(), l.queue)
		l.asked = l.r.Market().Index() + uint64(len(l.queue))
	}
	if next := l.r.Market().NextDay(); next != "" && l.r.Market().Unfinished() == 0 {
		// the day's orders have ended; what else was asked for is known
		l.queue = append(l.queue, admin.NewDay(next, false))
		return
	}
	l.queue = l.r.AppendChores(now, l.queue)
	if !l.beginDueDay(now) && !l.requiresCover() {
		l.watchRules(now)
	}
}

// Applied takes each command that the market has applied, on every replica.
func (l *Leader) Applied(c *book.Command, events []book.Event) {
	switch c.Kind {
	case book.Tick:
		l.pieces.tickApplied()
		if book.SetsTime(c) && l.active {
			l.FollowSchedule()
			l.outage.cancels = nil // the gateways time the graces
		}
	case book.NewDay:
		l.changesDay = false
		if l.active {
			l.FollowSchedule()
		}
	case book.RecordPart, book.ListInstrument:
		if c.Kind == book.RecordPart && l.active {
			l.FollowSchedule() // a changed schedule may be due before the next chores
		}
		l.followListing(c, events)
		l.phases.looked = 0 // a new calendar holds before the next order
	}
}

package server

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/replica"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/gateway/eventloop"
	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"
	"exchange/internal/server/peers"
	"exchange/internal/store/oldids"
	"exchange/marketdata/feed"
	"exchange/rdmaio"

	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
)

// Virtual is a replica whose loop is called, for simulations: the same state machine, consensus,
// stores and gateways as a served one, without a goroutine, socket, file or clock of its own.
// Everything that it does is done within a call. What lies between processes is the caller's:
// memory by the provider, client connections by Connect, states by State, Entries and TakeState.
type Virtual struct {
	r     *Replica
	loop  *replica.Replica
	wants bool // the state of another replica
	// clocks is VirtualConfig.Clocks.
	clocks func() peers.Readings
}

// VirtualConfig is what a Virtual is told.
type VirtualConfig struct {
	Config   *config.Config
	Provider rdmaio.Provider
	// Incarnation counts the starts of this replica from 1; Learner: an earlier one had a memory,
	// which is lost.
	Incarnation uint64
	Learner     bool
	// Stored is the list of members that the replica has stored; nil: none.
	Stored *replica.Membership
	// Limits of the state machine; the same on all replicas.
	Limits book.Limits
	// Newest has a leader bring the newest rules into force at once; otherwise the first ones stay.
	Newest bool
	// EntriesPerTurn bounds how many entries the state machine takes in one turn: so slow is it.
	// Zero: as a served replica.
	EntriesPerTurn int
	// Monotonic never falls, Wall is the time of day in ns and may jump.
	Monotonic, Wall func() int64
	// Clocks, if not nil, returns how far the hosts' clocks are ahead of Wall, which must not jump
	// back then. The replica keeps its time from them as a served one does (ReadClocks).
	Clocks func() peers.Readings
	// Check, if not nil, is called before a client's credentials are checked, within
	// VirtualConnection.Receive. It may let virtual time pass before it returns; nothing else is to
	// be called on that connection meanwhile. false: the replica has ended.
	Check func() bool
	Log   zerolog.Logger
	// IDFile asks another replica for its Virtual.IDFile, within TakeState.
	IDFile oldids.Peer
	// Applied is told of each command after it was applied, with its events; neither is to be kept.
	Applied func(c *book.Command, events []book.Event)
	// Executes, if not nil, is told of each entry's payload before it is applied.
	Executes func(index uint64, payload []byte)
}

// virtualHashes is how many state hashes a Virtual remembers: nobody asks for them from outside.
const virtualHashes = 64

// OpenVirtual makes a replica. Turn runs it.
func OpenVirtual(c VirtualConfig) (*Virtual, error) {
	cfg := *c.Config
	cfg.Gateway.MaxPerAddress, cfg.Gateway.NewPerAddress = 0, 0 // its clients have no addresses
	r := &Replica{cfg: &cfg, log: logOf(&cfg, c.Log), hashes: peers.NewHashes(virtualHashes)}
	r.host = host{
		monotonic: c.Monotonic, wall: c.Wall, limits: c.Limits, newest: c.Newest, applied: c.Applied, check: c.Check,
		secret: c.Incarnation<<8 | uint64(cfg.ID),
		pause:  func(time.Duration) { panic("server: invariant violated: a gateway blocks on a full queue") },
		ids:    oldids.Options{Peers: slices.Values([]oldids.Peer{c.IDFile}), Go: func(work func()) { work() }},
	}
	if c.Clocks != nil {
		r.clock = peers.NewClock(c.Clocks().Own)
		r.host.steady, r.host.ahead = c.Wall, r.clock.Ahead
		r.host.wall = func() int64 { return c.Wall() + r.clock.Ahead() }
	}
	r.chores.status = math.MaxInt64 / 2 // nobody asks for it
	r.assemble()
	r.ids.free.Store(math.MaxInt64)
	r.outbox.AwaitReleases()
	on, err := c.Config.Host()
	if err != nil {
		return nil, err
	}
	on.Notice, on.EntriesPerTurn, on.Stored = r.notice, c.EntriesPerTurn, c.Stored
	v := &Virtual{r: r, wants: c.Learner, clocks: c.Clocks}
	var app replica.Application = r
	if c.Executes != nil {
		app = journaled{r, c.Executes}
	}
	v.loop, err = replica.Embed(on, app, c.Provider, c.Incarnation, c.Learner, func() { v.wants = true })
	if err != nil {
		return nil, err
	}
	r.loop, r.streams = v.loop, v.loop.Streams()
	r.outbox.Beat = v.loop.Node().Beat
	return v, nil
}

// Turn is one turn of the loop. A state that cannot be is an error, as is the end of the replica:
// there is nothing more to be called then.
func (v *Virtual) Turn(now int64) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("replica %d: invariant violated: %v", v.r.cfg.ID, p)
		}
	}()
	v.loop.Turn(now)
	return v.loop.Err()
}

// ReadClocks has the replica read the hosts' clocks.
func (v *Virtual) ReadClocks() {
	var market peers.MarketTime
	if v.HaveState() {
		market = v.r.marketTime()
	}
	v.r.clock.Follow(v.clocks(), market)
}

// Clock returns the time that the replica keeps.
func (v *Virtual) Clock() *peers.Clock { return v.r.clock }

// Node is the replica's consensus.
func (v *Virtual) Node() *consensus.Node { return v.loop.Node() }

// Members is the newest list that the replica knows.
func (v *Virtual) Members() replica.Membership { return v.loop.Members() }

// Hear gives the replica the list of another one.
func (v *Virtual) Hear(list replica.Membership) { v.loop.Hear(list) }

// StepChange has a leader propose the next step of a change of members.
func (v *Virtual) StepChange(c replica.Change) error { return v.loop.StepChange(c) }

// Market is the replica's state machine; not to be changed.
func (v *Virtual) Market() *book.Market { return v.r.market }

// Feed is the replica's feed store.
func (v *Virtual) Feed() *feed.Store { return v.r.outbox.Feed }

// FeedSession is the id of the session that Feed has.
func (v *Virtual) FeedSession() string { return v.r.outbox.FeedSession() }

// Applied is the log position of the state.
func (v *Virtual) Applied() consensus.Position { return v.loop.Progress().Applied }

// HaveState tells whether the replica has one: a learner has none until it was given one.
func (v *Virtual) HaveState() bool { return v.loop.Progress().HaveState }

// Serving tells whether the replica takes connections and orders.
func (v *Virtual) Serving() bool { return v.r.entry.Serving() }

// Leads tells whether the replica is the leader, and has brought the market to its start.
func (v *Virtual) Leads() bool { return v.r.leader.Ready() }

// Holds tells whether reports of applied entries wait for their release.
func (v *Virtual) Holds() bool { return v.r.outbox.HeldEntries() > 0 }

// Waiting is how many commands wait in the inbox.
func (v *Virtual) Waiting() int { return v.r.entry.Waiting() }

// LastReport is the number of the last message kept for the session.
func (v *Virtual) LastReport(session uint16) uint64 {
	last, _ := v.r.outbox.Reports.Last(session)
	return last
}

// Report reads the session's message with the number, if it is kept.
func (v *Virtual) Report(session uint16, number uint64) (book.Event, bool) {
	var e [1]book.Event
	n, first := v.r.outbox.Reports.Read(session, number, e[:])
	return e[0], n == 1 && first == number
}

// Hold lets the state machine take no decided entries, as one that is slow does, until it is called
// with false. Consensus goes on.
func (v *Virtual) Hold(held bool) { v.loop.Hold(held) }

// WantsState tells whether the replica waits for the state of another.
func (v *Virtual) WantsState() bool { return v.wants }

// Has says what of the state the replica has already, for State of another one.
func (v *Virtual) Has() string { return v.r.Stage().Has() }

// State writes the replica's state as it is carried to another, which has that already, and keeps
// the entries that follow it for Entries.
func (v *Virtual) State(has string, w io.Writer) error { return v.answer(stateRequest+"?has="+has, w) }

// Entries gives what was decided behind the entry with the index since State was called, as it is
// carried.
func (v *Virtual) Entries(index uint64) ([]byte, error) {
	var b bytes.Buffer
	err := v.answer(fmt.Sprintf("%s%d", entriesRequest, index), &b)
	return b.Bytes(), err
}

// IDFile gives a file of older client ids.
func (v *Virtual) IDFile(mark uint64) (io.ReadCloser, error) { return v.r.ids.store.Open(mark) }

func (v *Virtual) answer(request string, w io.Writer) error {
	a, err := v.loop.Answer(request)
	if err == nil {
		_, err = a.WriteTo(w)
	}
	return err
}

const (
	stateRequest   = replicaapi.StatePath
	entriesRequest = replicaapi.EntriesPath + "?after="
)

// TakeState installs the state of another replica, which then gives the entries behind it. An error
// says that it does not help, and the replica goes on waiting for one.
func (v *Virtual) TakeState(state []byte, entries func(index uint64) ([]byte, error)) error {
	if !v.wants {
		return errors.New("this replica does not need a state")
	}
	err := v.loop.TakeState(func(request string) (io.ReadCloser, error) {
		answer := state
		if after, is := strings.CutPrefix(request, entriesRequest); is {
			index, err := strconv.ParseUint(after, 10, 64)
			if err == nil {
				answer, err = entries(index)
			}
			if err != nil {
				return nil, err
			}
		} else if !strings.HasPrefix(request, stateRequest+"?") {
			return nil, errors.ErrUnsupported // the stores come with the state
		}
		return io.NopCloser(bytes.NewReader(answer)), nil
	})
	v.wants = err != nil
	return err
}

// VirtualConnection is the venue's end of a FIX or OUCH connection.
type VirtualConnection = eventloop.Virtual

// Connect opens a connection; nil: it was closed at once. What the venue writes goes to the socket
// given, whose Read is not called.
func (v *Virtual) Connect(protocol book.Protocol, socket net.Conn) *VirtualConnection {
	return v.r.entry.Connect(protocol, socket)
}

// Handle answers a private request over REST; false: its path is another one. Unlike the other
// methods it needs a goroutine of its own, since it waits for Turn.
func (v *Virtual) Handle(c *fasthttp.RequestCtx) bool { return v.r.web.Handle(c) }

// Submit puts a command into the inbox, as a gateway does; false: it is full.
func (v *Virtual) Submit(c *book.Command) bool { return v.r.entry.Submit(c) }

// SetSchedule takes the schedule of another configuration, as a restart with that file would.
func (v *Virtual) SetSchedule(c *config.Config) { v.r.plan = peers.PlanOf(c) }

// Operate has a leader propose what an operator asks for. It does not wait for the decision.
func (v *Virtual) Operate(o *admin.Operation, request url.Values) error {
	if _, err := o.Serve(calledReplica{operated{v.r}}, request); !errors.Is(err, errNotAwaited) {
		return err
	}
	return nil
}

// calledReplica is an admin.Replica whose loop stands still during the operation.
type calledReplica struct{ operated }

var errNotAwaited = fmt.Errorf("the commit is not awaited: %w", admin.ErrUndecided)

func (o calledReplica) Read(func(*book.Market, bool)) error { return errNotAwaited }

func (o calledReplica) Propose(f func(*book.Market) ([]book.Command, error)) error {
	return o.r.leader.Propose(f)
}

// NewRequest takes no random number: a simulation repeats.
func (o calledReplica) NewRequest() uint64 {
	return o.r.market.Index()<<32 | uint64(o.r.leader.Queued()+1)<<16
}

func (o calledReplica) Edit() (admin.Editor, error) {
	e, err := o.r.leader.Edit(func(f func()) bool {
		f()
		return true
	}, o.NewRequest)
	return calledEditor{e}, err
}

// calledEditor proposes the first batch of a change.
type calledEditor struct{ *leader.Editor }

func (e calledEditor) Decide(records []book.Record) ([]book.Event, error) {
	if proposed, err := e.Propose(records); !proposed {
		return nil, cmp.Or(err, errors.New("the day is changing"))
	}
	return nil, errNotAwaited
}

// ProposeRecord queues the parts of a record, as an operator's change does; false: not now.
func (v *Virtual) ProposeRecord(parts []book.Command) bool {
	l := v.r.leader
	return l.Ready() && !l.DayIsChanging() && l.Propose(func(*book.Market) ([]book.Command, error) { return parts, nil }) == nil
}

package replica

import "io"

// Application is what is replicated. Its state must follow from the applied payloads alone: no
// clock, no random number, no map order.
//
// The replica's loop, which also runs elections and replication, calls all methods. None may wait
// for a socket, a disk, or a lock whose holder does. For an application with commands from many
// goroutines and an answer to each, Machine is simpler.
type Application interface {
	// Apply takes the next decided payload: all replicas get the same ones in the same order. It is
	// valid until Apply returns. An empty payload says that what a leader sent in part will not be
	// continued: a new leader proposed what follows, or the leader's Propose had nothing more.
	Apply(payload []byte)
	// Lead says that this replica is the leader and has applied everything that earlier leaders
	// decided: its answers are current.
	Lead()
	// Follow says that this replica is no longer the leader. Payloads that it proposed and did not
	// apply may still be decided. keep: the state is that of the applied payloads; false: the
	// application has executed ahead of them and needs the state of another replica.
	Follow(reason string) (keep bool)
	// Propose appends the next payload to dst, at most room bytes, or returns dst unchanged. The
	// loop calls it on the leader only, in every turn.
	Propose(now int64, dst []byte, room int) []byte
	// Turn is called at the end of each turn of the loop, to send answers and check timers. worked:
	// there was something to do.
	Turn(now int64) (worked bool)
	// Rest is called before the loop sleeps; false: there is work, so it does not sleep. Whoever
	// adds work afterwards calls Replica.Wake.
	Rest() bool

	// State returns the state after the last applied payload, for a replica that already has the
	// part described by has (see Staged.Has).
	State(has string) (State, error)
	// Stage begins to load the state of another replica. The application keeps its present state
	// until the new one is installed.
	Stage() Staged
}

// Paced is implemented by an application that passes on what it applies, to another process for
// example, and bounds what waits there.
type Paced interface {
	// Room tells whether the next payload can be applied now. false: it waits, and consensus
	// continues; whoever makes room calls Replica.Wake. The loop calls it before each Apply.
	Room() bool
}

// Prompt is implemented by an application whose clients wait for single answers. Its leader begins
// each turn with Receive, Propose, Apply and Answer. The rest of the turn, with Application.Turn,
// follows the answer, and is left out for up to 50 µs while such commands follow each other.
type Prompt interface {
	// Receive reads what clients have sent, and tells whether commands wait for Propose.
	Receive(now int64) (waiting bool)
	// Answer sends what has followed from the payloads that are applied and released. soon: a
	// client may have its next command within microseconds, so the rest of the turn waits for that.
	Answer(now int64) (soon bool)
}

// State is an application's state at one moment, on its way to another replica. Both methods run
// outside the loop.
type State interface {
	// Copy copies what Apply would change. Nothing is applied until it returns.
	Copy() error
	// WriteTo writes the copied state, while the application continues.
	io.WriterTo
}

// Staged is the state of another replica while it is loaded. One goroutine outside the loop calls
// it; only Install runs on the loop.
type Staged interface {
	// Has describes the part of the state that is there already, as a value in a URL's query.
	// Sources may leave that part out.
	Has() string
	// Restore reads the state that a source's State wrote. An error leaves the Staged unchanged, or
	// wraps ErrStaged.
	Restore(state io.Reader) error
	// Apply applies a payload that was decided since.
	Apply(payload []byte) error
	// Install makes the staged state the application's own.
	Install() error
}

// Discarder is a Staged that wants to know that it will not be installed: its memory may serve the
// next one.
type Discarder interface{ Discard() }

func discard(s Staged) {
	if d, ok := s.(Discarder); ok {
		d.Discard()
	}
}

// Completer is a Staged whose state refers to files of the application.
type Completer interface {
	// Complete is called before Install, not by the loop, and gets what is missing. It may be
	// called again after further payloads. After an error the state is not installed.
	Complete() error
}

func complete(s Staged) error {
	if c, ok := s.(Completer); ok {
		return c.Complete()
	}
	return nil
}

// Replayer is a Staged that saves work for entries far from the journal's end.
type Replayer interface {
	// Replay is Apply for an entry that at least so many bytes of payloads follow.
	Replay(payload []byte, following uint64) error
}

// Interruptible is a State whose copy can be given up, so that a follower that is elected in the
// middle of a snapshot leads at once.
type Interruptible interface {
	// CopyUnless is called instead of Copy. It asks stop often, and ends when that says so.
	CopyUnless(stop func() bool) (copied bool)
}

// Trimmer is a State that can leave out of a snapshot what its application has on disk already.
type Trimmer interface {
	// Trim is called between Copy and WriteTo, not by the loop.
	Trim()
}

// Stores is a Staged whose state consists mostly of stores that only grow. They are fetched first,
// in pieces, while the source continues; State then has to contain what is new since. Its
// application implements PieceOf.
type Stores interface {
	// LoadPiece reads a piece; more: there may be another.
	LoadPiece(piece io.Reader) (more bool, err error)
}

// PieceOf is implemented by an application with Stores: it returns a piece of limited size that
// follows what the other replica has. The loop calls it.
type PieceOf interface {
	Piece(has string) (io.WriterTo, error)
}

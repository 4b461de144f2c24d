package replica

import "io"

// Application is the state machine that the replicas run. Its state must depend only on the applied
// payloads: not on a clock, on random numbers or on the order of a map.
//
// While the replica's loop runs, only that loop calls the methods. It also runs elections and
// replication, so no method may wait for a socket or a disk, or for a lock whose holder waits for
// one. If commands come from many goroutines and each gets one answer, Machine is simpler to use.
type Application interface {
	// Apply executes the next committed payload. All replicas get the same payloads in the same
	// order. The payload is valid only until Apply returns.
	//
	// An application may split a long command over several payloads. An empty payload means that
	// such an incomplete command will not be continued. Either a new leader has taken over, or the
	// leader's Propose had nothing more to append.
	Apply(payload []byte)
	// Lead is called when this replica is the leader and has applied everything that earlier
	// leaders committed. From then on its answers are up to date. A Releaser with an open stream
	// (see Streamer) may get the call before those entries are released.
	Lead()
	// Follow is called when a leadership that began with Lead has ended. Payloads that this replica
	// proposed and has not applied may still be committed.
	//
	// Follow returns true if the state contains exactly the applied payloads. It returns false if
	// the application has executed commands before they were committed. The replica then fetches
	// the state of another replica.
	Follow(reason string) (keep bool)
	// Propose appends the next payload to dst. The parameter room limits the payload's size, in
	// bytes. Propose returns dst unchanged if there is nothing to propose. The replica's loop calls
	// it only between Lead and Follow, normally in every iteration.
	Propose(now int64, dst []byte, room int) []byte
	// Turn is called at the end of an iteration of the replica's loop, so that the application can
	// send answers and check its timers. It reports whether there was any work. An idle loop calls
	// it about every 10 ms, or more often.
	Turn(now int64) (worked bool)
	// Rest is called before the loop sleeps. It returns false if work is waiting, and the loop then
	// does not sleep. A goroutine that adds work after this call must call Replica.Wake.
	Rest() bool

	// State returns the state after the last applied payload, for a snapshot or for another
	// replica. The parameter has is the result of the receiver's Staged.Has, and may be empty. It
	// describes the part of the state that can be left out.
	State(has string) (State, error)
	// Stage returns a Staged into which a snapshot, or the state of another replica, is loaded. The
	// application keeps its current state until the new state is installed.
	Stage() Staged
}

// Paced is implemented by an application that cannot always take the next payload. For example, it
// passes payloads on to another process through a bounded queue.
type Paced interface {
	// Room reports whether the next payload can be applied. The loop calls it before each Apply. If
	// it returns false, the payload waits while consensus continues. The goroutine that makes room
	// must then call Replica.Wake.
	Room() bool
}

// Prompt is implemented by an application whose clients wait for each answer before they send the
// next command. To answer sooner, the leader begins each iteration of its loop with Receive. If a
// command is waiting, it calls Propose, Apply and Answer next. The rest of the iteration, including
// Application.Turn, comes after the answer. That rest is skipped for up to 50 µs while such
// commands keep arriving.
type Prompt interface {
	// Receive reads what clients have sent, and reports whether any command is waiting for Propose.
	Receive(now int64) (waiting bool)
	// Answer sends the answers to the payloads that are applied and meet the durability policy. It
	// returns true if a client may send its next command within microseconds. The loop then polls
	// briefly for that command before it does its other work.
	Answer(now int64) (soon bool)
}

// State is an application's state at one moment, to be saved as a snapshot or sent to another
// replica. Both methods run outside the loop.
type State interface {
	// Copy copies everything that Apply could change. No payload is applied until Copy returns.
	Copy() error
	// WriteTo writes the copied state, while the application applies further payloads.
	io.WriterTo
}

// Staged is a state that is being loaded, from a snapshot or from another replica. Only Install
// runs on the loop. One goroutine outside the loop calls the other methods.
type Staged interface {
	// Has describes the part of the state that is already loaded, so that the sending replica can
	// leave that part out. The text is sent as a value in a URL's query.
	Has() string
	// Restore reads a state that State.WriteTo wrote. If it fails, it must either leave the Staged
	// unchanged, or return an error that wraps ErrStaged.
	Restore(state io.Reader) error
	// Apply executes the next payload that was committed after the loaded state.
	Apply(payload []byte) error
	// Install replaces the application's state with the staged state.
	Install() error
}

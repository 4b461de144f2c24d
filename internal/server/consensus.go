package server

import (
	"errors"
	"fmt"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/consensus/replica"
	"exchange/internal/state"
)

// moveTime is for how long after a failure or a change of role clients may be on their way to the
// next leader, ns.
const moveTime = 30_000_000

// electionTime bounds how long connections wait for a candidate: many times as long as an election
// takes, and short for a client that had better try the next address.
const electionTime = 20 * time.Millisecond

// clientsMove tells whether work that can wait should. A replica that has just returned reads its
// archive and rebuilds the feed's books for seconds, and it may be the next leader.
func (r *Replica) clientsMove() bool { return replica.Now() < r.movedBy.Load() }

// notice writes a line about each change of the node, and gets ready for clients that move.
func (r *Replica) notice(e consensus.Event) {
	if e.Kind == consensus.RoleChanged && e.Role == consensus.Candidate {
		r.entry.Expect(electionTime)
	}
	if e.Kind == consensus.PeerDied || e.Kind == consensus.PeerSilent {
		r.peers.ForgetProgram(int(e.Peer))
	}
	switch e.Kind {
	case consensus.PeerDied, consensus.PeerSilent, consensus.RoleChanged:
		r.movedBy.Store(replica.Now() + moveTime)
		r.keepAwake.Expects(r.host.monotonic())
	}
	line := r.log.Info().Uint64("entry", r.loop.Progress().Applied.Index)
	if e.Peer != 0 {
		line = line.Int("peer", int(e.Peer))
	}
	if e.Kind == consensus.RoleChanged {
		line = line.Str("role", e.Role.String())
	}
	if e.Reason != "" {
		line = line.Str("reason", e.Reason)
	}
	line.Msg(e.Kind.String())
}

// replayed writes a line while the journal is replayed at the start, and at the end.
func (r *Replica) replayed(p replica.Replay) {
	r.log.Info().Uint64("snapshot", p.Snapshot).Uint64("entry", p.At).Uint64("of",
		p.Of).Dur("took", p.Took).Msg("journal replayed")
}

// snapshotFailed writes a line when there is no new snapshot on disk.
func (r *Replica) snapshotFailed(err error) {
	r.log.Error().Err(err).Msg("no snapshot was saved; the journal has every entry, and a start takes longer")
}

// volatile writes a line if the journal has no memory that outlasts the process.
func (r *Replica) volatile(why string) {
	r.log.Warn().Str("why",
		why).Msg("if this process is killed, entries that are not on disk yet are lost here")
}

// damaged writes a line when something in the journal was damaged.
func (r *Replica) damaged(why error, from int) {
	if from != 0 {
		r.log.Warn().Int("from",
			from).Err(why).Msg("the journal was damaged, and is repaired; check the disk")
		return
	}
	r.log.Error().Err(why).Msg("the journal is damaged; check the disk")
}

// setAside writes a line when entries have left the journal.
func (r *Replica) setAside(a journal.Aside) {
	r.log.Warn().Str("folder", a.Folder).Uint64("first_entry", a.First).Uint64("last_entry", a.Last).
		Uint64("orders", a.Orders).Int("snapshots", a.Snapshots).Int64("bytes", a.Bytes).Str("why", a.Why).
		Msgf("entries with %d orders were set aside; exchange journal dump --dir FOLDER reads them", a.Orders)
}

// ordersOf counts the new orders in an entry of the journal.
func ordersOf(entry []byte) (orders int) {
	commands, _ := state.AppendCommands(nil, state.Payload(entry)) // those that can be read count
	for i := range commands {
		if commands[i].Kind == book.Enter {
			orders++
		}
	}
	return orders
}

// inForce writes a line when the leader has brought another durability into force.
func (r *Replica) inForce(durability string) {
	line := r.log.Info()
	if durability != r.cfg.Durability {
		line = r.log.Warn()
	}
	line.Str("in_force", durability).Str("configured", r.cfg.Durability).
		Msg("the durability in effect has changed")
}

// BehaviourVersion is the version of the rules under which the next entry is applied.
func (r *Replica) BehaviourVersion() uint32 { return uint32(r.market.Behaviour()) }

// stateTaken begins what needs a state, when one was taken over.
func (r *Replica) stateTaken(t replica.Transfer, err error) {
	if errors.Is(err, book.ErrTables) && r.loop.Status().NonVoter {
		r.fail(fmt.Errorf("%w: %w", ErrStaysOut, err))
		return
	}
	if err != nil {
		r.log.Info().Int("from", t.From).Err(err).Msg("replica has sent no state yet")
		return
	}
	r.log.Info().Int("from", t.From).Int64("bytes", t.Bytes).Int64("bytes_state", t.State).Int64("bytes_entries",
		t.Entries).
		Dur("stores", t.Pieces).Dur("took", t.Took).Msg("state installed")
	if err := r.feed.Start(); err != nil {
		r.fail(err)
	}
}

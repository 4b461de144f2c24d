package server

import (
	"io"
	"slices"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/state"
)

// The exchange's part in snapshots and state transfers. Package consensus/replica carries a state,
// and package state writes and loads it. This file connects it with the rest of the replica.

// State refers to the state as it is now, without the messages that the asking replica has.
func (r *Replica) State(has string) (replica.State, error) {
	source := r.source()
	if r.cfg.JournalDir() != "" {
		source.Entry, source.HasJournal = r.loop.Progress().Applied.Index, true
	}
	copied, err := source.State(has)
	if err != nil {
		return nil, err
	}
	return copied, nil
}

// Piece refers to a piece of the stores, after the messages that the asking replica has.
func (r *Replica) Piece(has string) (io.WriterTo, error) { return r.source().Piece(has) }

func (r *Replica) source() state.Source {
	return state.Source{Market: r.market, Outbox: &r.outbox, Archive: r.archive, IDs: r.ids.store,
		Limits: r.host.limits, Memory: &r.memory}
}

// HasClients reports whether FIX or OUCH clients are connected here.
func (r *Replica) HasClients() bool {
	fix, ouch := r.entry.Connections()
	return fix+ouch > 0
}

// staged is a state that is being loaded for a replica.
type staged struct {
	*state.Staged
	r *Replica
}

// Stage begins a state with the messages that the replica has. The first one is loaded into the
// memory of the replica's empty market.
func (r *Replica) Stage() replica.Staged {
	o := state.StageOptions{Limits: r.host.limits, Memory: &r.memory, IDs: r.ids.store,
		Gateways: outboxGateways{r: r, history: new(r.history), staged: true},
		// A replica may wait long with its journal's state, for an operator too.
		Restored: r.operators.follow, Applied: r.followStaged}
	if r.placeholder == nil && r.market.Index() == 0 {
		r.placeholder = book.NewMarket(book.Limits{})
		o.Spare, r.market = r.market, r.placeholder
		r.entry.Directory().DescribedBy(r.market)
	} else {
		o.Spare = r.memory.TakeSpare()
	}
	return &staged{r.outbox.Stage(o), r}
}

// followStaged takes the events of a command that a staged state has applied.
func (r *Replica) followStaged(m *book.Market, c *book.Command, events []book.Event) {
	if c.Kind == book.RecordPart && slices.ContainsFunc(events, changesOperator) {
		r.operators.follow(m)
	}
	if r.host.planted != nil {
		r.host.planted(c)
	}
}

// Install makes the state the replica's own. The loop calls it.
func (s *staged) Install() error {
	r := s.r
	if err := s.MoveTo(&r.outbox); err != nil {
		return err
	}
	r.entry.Directory().FollowInstruments(s.Market)
	if r.market != r.placeholder {
		r.memory.Retire(r.market)
	}
	r.market = s.Market
	r.ids.follow(r.market)
	r.entry.Directory().DescribedBy(r.market)
	r.namePeriods()
	r.followLogons()
	r.publishHistories()
	r.ledger.Review()
	r.hashes.Store(r.market.Index(), r.market.StreamHash())
	r.hashes.Publish()
	return nil
}

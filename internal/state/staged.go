package state

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/store/oldids"
)

// StageOptions say how a state is loaded.
type StageOptions struct {
	Limits book.Limits
	// Spare is an empty market with these limits, whose memory the state uses; nil: there is none.
	Spare *book.Market
	// Memory gets the market's memory if the state is discarded.
	Memory *Memory
	// IDs saves the client ids that the market forgets.
	IDs *oldids.Store
	// Gateways are those of the staged outbox. They may be nil, like the two functions.
	Gateways Gateways
	// Restored is called when the market of a snapshot is loaded, and Applied after each later
	// command.
	Restored func(*book.Market)
	Applied  func(*book.Market, *book.Command, []book.Event)
}

// Staged is a state that is being loaded, from disk or from another replica. The pieces that it has
// loaded stay if their source fails. It has most methods of a replica.Staged.
type Staged struct {
	Market *book.Market // nil until Restore or BeginEmpty
	Outbox Outbox

	options  StageOptions
	entry    uint64 // the last one applied; 0: nothing is held
	executor Executor
	early    earlyOrders
	then     func(*book.Command, []book.Event) // followed, bound once
}

// Stage begins a state with the messages that an outbox has: they are the same on all replicas.
func (o *Outbox) Stage(options StageOptions) *Staged {
	s := &Staged{Outbox: NewOutbox(o.cfg, o.Reports.Clone(), options.Gateways), options: options}
	s.Outbox.session, s.Outbox.Feed, s.then = o.session, o.Feed.Clone(), s.followed
	return s
}

// Has describes the messages that are loaded, so that the source can skip them.
func (s *Staged) Has() string {
	has := since{session: s.Outbox.session, feed: s.Outbox.Feed.Next(), reports: s.Outbox.Reports.Has()}
	return has.String()
}

// LoadPiece loads a piece, and reports whether more may follow.
func (s *Staged) LoadPiece(piece io.Reader) (more bool, err error) {
	b, err := io.ReadAll(piece)
	if err != nil {
		return false, err
	}
	return len(b) >= storesFull, s.Outbox.loadStores(b)
}

// BeginEmpty takes the place of Restore for a journal without a snapshot. It needs a spare market.
func (s *Staged) BeginEmpty() { s.Market, s.options.Spare = s.options.Spare, nil }

// Restore loads a snapshot: the market, and the rest of the stores.
func (s *Staged) Restore(snapshot io.Reader) error {
	in, err := readSections(snapshot)
	if err != nil {
		return err
	}
	loaded, spare := make(chan error, 1), s.options.Spare
	go func() { loaded <- s.Outbox.loadStores(in.stores) }() // they need nothing of the market
	s.options.Spare = nil
	market, err := restoreMarket(spare, s.options.Limits, in.market)
	if ofStores := <-loaded; err != nil {
		return fmt.Errorf("%w: %w", replica.ErrStaged, err) // the stores have taken their part
	} else if ofStores != nil {
		return ofStores
	}
	if in.figures.all == nil {
		if err := in.figures.recount(s.Outbox.Feed); err != nil {
			return fmt.Errorf("%w: %w", replica.ErrStaged, err)
		}
	}
	in.figures.followRules(market)
	s.Market, s.entry, s.Outbox.held, s.Outbox.figures = market, in.entry, in.held, in.figures
	s.Outbox.relist(market)
	if s.options.Restored != nil {
		s.options.Restored(market)
	}
	return s.keepSealed()
}

// keepSealed has the market's sealed table of ids saved. So a replay is no faster than the disk.
func (s *Staged) keepSealed() error {
	t := s.Market.Sealed()
	if t == nil {
		return nil
	}
	s.options.IDs.Keep(t)
	return s.options.IDs.Await(s.Market.AllForgotten())
}

// Complete gets the files of the ids that the market has forgotten.
func (s *Staged) Complete() error { return s.options.IDs.Complete(s.Market.AllForgotten()) }

// Apply executes an entry that was decided after the snapshot.
func (s *Staged) Apply(payload []byte) error { return s.Replay(payload, 0) }

// ApplyEach is Apply that calls begin before each command, so that a death can be traced to its
// command.
func (s *Staged) ApplyEach(payload []byte, begin func()) error {
	s.executor.Before = func(*book.Command) error {
		begin()
		return nil
	}
	defer func() { s.executor.Before = nil }()
	return s.Apply(payload)
}

// Skip counts a change of members as an entry without commands.
func (s *Staged) Skip() { _ = s.Apply(nil) }

// Replay is Apply for an entry that so many bytes of entries follow. It holds the entry's events,
// unless so many follow that it must have been released.
func (s *Staged) Replay(payload []byte, following uint64) (err error) {
	defer func() {
		// A wrong program or too small tables refuse the start. Any other panic counts as a death
		// at this entry, which an operator could then set aside.
		p := recover()
		failure, _ := p.(error)
		switch {
		case p == nil:
		case errors.Is(failure, book.ErrTables):
			err = failure
		case slices.ContainsFunc(s.executor.commands, raisesToUnknownRules):
			err = fmt.Errorf("%v", p)
		default:
			panic(p)
		}
	}()
	o := &s.Outbox
	o.Reports.BeginBatch()
	defer o.Reports.EndBatch()
	if mayWait := 2 * heldAtMost(o.cfg); s.entry != 0 {
		s.entry++
		if following > uint64(mayWait) {
			o.held.trim(0, o.file)
			o.holds = false
		} else {
			o.BeginEntry(s.entry, len(payload))
			defer o.held.trim(mayWait, o.file)
		}
	}
	if err := s.executor.Execute(s.Market, payload, s.then); err != nil {
		return err
	}
	o.Feed.Publish()
	o.figures.all.Earlier().Pack()
	return s.keepSealed()
}

// followed takes the events of a command.
func (s *Staged) followed(c *book.Command, events []book.Event) {
	m, o := s.Market, &s.Outbox
	s.early.check(m, &s.options.Limits, events)
	o.NoteCommand(m, c)
	o.Take(m.WithTradeLog(events))
	if o.holds {
		o.held.trimEvents(replayedEventsAtMost, o.file)
		o.holds = o.held.waiting() > 0
	}
	o.touched = o.touched[:0] // nobody flushes this outbox
	if s.options.Applied != nil {
		s.options.Applied(m, c, events)
	}
}

// MoveTo gives the stores and the held events to a replica's outbox. The caller takes the market.
func (s *Staged) MoveTo(o *Outbox) error { return o.adopt(&s.Outbox, s.Market) }

// Discard keeps the market's memory for the next state.
func (s *Staged) Discard() {
	if s.Market != nil && s.Market.Large() {
		s.options.Memory.keep(s.Market)
		s.Market = nil
	}
}

func raisesToUnknownRules(c book.Command) bool {
	return c.Kind == book.RaiseBehaviour && c.Code > book.KnownBehaviour()
}

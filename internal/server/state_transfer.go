package server

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/store/reports"
	"exchange/marketdata/feed"
)

// The exchange's state on its way to a replica that comes back (consensus/replica has the way
// itself). The stores of reports and feed messages are most of it and only grow, so they are taken
// first, in pieces, while the source goes on; the rest is of one moment. What is carried, little
// endian:
//
//	u64 length, market snapshot      book.Market.AppendSnapshot; a piece of the stores has none
//	u64 entry, output held           only if the length has withHeld: the last entry applied, and what is not released yet (pending_output.go)
//	"EXFIGS01", figures              only under book.FiguresBehaviour, and not in a piece: trades and candles (feed_figures.go)
//	"EXCANC01", trade cancels        only behind figures, under book.VenueBehaviour
//	"EXFEEDAT", u8 length, id        only if the other replica has another session of the feed, of which nothing is needed
//	feed                             the feed store's export: messages with their numbers
//	reports                          reports.Export
const (
	// storesPiece bounds a piece of the stores, roughly: so much of the feed, and so much of all
	// reports.
	storesPiece = 4 << 20
	// storesFull is less than what a piece has that was cut off: a smaller one is all that there
	// was.
	storesFull = storesPiece / 4
	// sessionMagic comes before the id of a session of the feed.
	sessionMagic = "EXFEEDAT"
	// withHeld, in the length of the market, says that the state has held output.
	withHeld = 1 << 63
)

// stateCopy is the state at one moment: the market copied, the stores by reference to what they
// held then.
type stateCopy struct {
	source  *book.Market  // nil: a piece of the stores alone
	r       *Replica      // of the source
	entry   uint64        // the last one applied
	held    *held         // nil: with this durability there is none
	figures *tradeFigures // nil: under these rules a state has none
	market  book.StateCopy
	session string // of the feed, if the other replica has another one
	feed    feed.Export
	onDisk  archivedFeed // its archive is nil if there is none
	reports reports.Export
	// saved waits until the ids that the market has forgotten are on disk; lacks is its error.
	saved func() error
	lacks error
}

// since is what a replica that asks has already: the feed's next number, and of each session's
// reports the last one's number and command.
type since struct {
	session string // of the feed, empty: the configured one
	feed    uint64
	reports []reports.LastReport // by reports.Place
}

// String is since as a replica asks with it: the feed's next number, with the id of its session if
// that is not the configured one, then session.number.command of each session with reports.
func (s *since) String() string {
	b := fmt.Appendf(nil, "%d", s.feed)
	if s.session != "" {
		b = fmt.Appendf(b, "@%s", s.session)
	}
	for place, l := range s.reports {
		if l.Number > 0 {
			b = fmt.Appendf(b, "-%d.%d.%d", reports.SessionAt(place), l.Number, l.Command)
		}
	}
	return string(b)
}

func parseSince(has string) (s since) {
	next, sessions, _ := bytes.Cut([]byte(has), []byte("-"))
	next, feedSession, _ := bytes.Cut(next, []byte("@"))
	s.session = string(feedSession)
	_, _ = fmt.Sscan(string(next), &s.feed)
	for _, part := range bytes.Split(sessions, []byte("-")) {
		var session, number, command uint64
		if n, _ := fmt.Sscanf(string(part), "%d.%d.%d", &session, &number, &command); n != 3 ||
			session >= reports.MaxSessions && session != uint64(book.TradeLog) {
			continue
		}
		place := reports.Place(uint16(session))
		for len(s.reports) <= place {
			s.reports = append(s.reports, reports.LastReport{})
		}
		s.reports[place] = reports.LastReport{Number: number, Command: command}
	}
	return s
}

// newest is the highest command that the asking replica has a report of.
func (s *since) newest() (command uint64) {
	for _, l := range s.reports {
		command = max(command, l.Command)
	}
	return command
}

// State refers to the state as it is now, without what the asking replica has.
func (r *Replica) State(has string) (replica.State, error) {
	s, err := r.export(has)
	if err != nil {
		return nil, err
	}
	s.source, s.r, s.figures = r.market, r, r.outbox.figures.copied()
	r.copying.Add(1)
	s.onDisk = archivedFeed{r.outbox.feed, r.archive}
	forgotten := r.market.AllForgotten()
	s.saved = func() error { return r.ids.store.Await(forgotten) }
	if r.cfg.JournalDir() != "" {
		s.entry, s.held = r.loop.Progress().Applied.Index, r.outbox.held.copied()
	}
	return s, nil
}

func (r *Replica) export(has string) (*stateCopy, error) {
	from := parseSince(has)
	other := from.session != r.outbox.session
	if !other && from.feed > r.outbox.feed.Next() || other && r.outbox.session == "" ||
		from.newest() > r.market.Index() {
		return nil, errors.New("this replica is behind the state that is already there; try again")
	}
	s := &stateCopy{feed: r.outbox.feed.Export(), reports: r.outbox.reports.Export(from.reports)}
	if other {
		s.session = r.outbox.session
	} else {
		s.feed = s.feed.From(from.feed)
	}
	return s, nil
}

// Piece refers to a piece of the stores, from behind what the asking replica has.
func (r *Replica) Piece(has string) (io.WriterTo, error) {
	s, err := r.export(has)
	if err != nil {
		return nil, err
	}
	s.feed = s.feed.Within(storesPiece)
	s.reports = s.reports.Within(storesPiece / book.MaxEventLen)
	return s, nil
}

// Copy copies the market. Nobody but the loop changes it, and the loop applies nothing meanwhile.
func (s *stateCopy) Copy() error {
	s.CopyUnless(func() bool { return false })
	return nil
}

// CopyUnless is Copy that gives up when stop says so.
func (s *stateCopy) CopyUnless(stop func() bool) (copied bool) {
	s.market, copied = s.source.CopyUnless(stop)
	s.r.copying.Add(-1)
	return copied
}

// Trim leaves the feed's older messages to the archive, if that has all of them: so snapshots and
// restarts do not grow with the day. For the same reason a snapshot relies on the files of ids.
func (s *stateCopy) Trim() {
	s.lacks = s.saved()
	if a := s.onDisk.archive; a != nil && s.feed.Next() > snapshotMessages {
		s.feed = s.feed.From(min(s.feed.Next()-snapshotMessages, a.Synced(s.onDisk)))
	}
}

// WriteTo carries the state out, or the piece of the stores.
func (s *stateCopy) WriteTo(w io.Writer) (int64, error) {
	if s.lacks != nil {
		return 0, s.lacks
	}
	out := &countingWriter{w: w}
	if s.source != nil {
		market := s.market.Snapshot()
		length := uint64(len(market))
		if s.held != nil {
			length |= withHeld
		}
		if _, err := out.Write(binary.LittleEndian.AppendUint64(nil, length)); err != nil {
			return out.n, err
		}
		if _, err := out.Write(market); err != nil {
			return out.n, err
		}
		if s.held != nil {
			if _, err := out.Write(binary.LittleEndian.AppendUint64(nil, s.entry)); err != nil {
				return out.n, err
			}
			if err := s.held.encode(out); err != nil {
				return out.n, err
			}
		}
	}
	if s.figures != nil {
		if err := s.figures.encode(out); err != nil {
			return out.n, err
		}
	}
	if s.session != "" {
		if _, err := out.Write(append(append([]byte(sessionMagic), byte(len(s.session))), s.session...)); err != nil {
			return out.n, err
		}
	}
	if _, err := s.feed.WriteTo(out); err != nil {
		return out.n, err
	}
	return out.n, s.reports.Encode(out)
}

type countingWriter struct {
	w io.Writer
	n int64
}

func (c *countingWriter) Write(b []byte) (int, error) {
	n, err := c.w.Write(b)
	c.n += int64(n)
	return n, err
}

// staged is a state that is being taken over. What came of the stores stays whatever becomes of its
// source.
type staged struct {
	r      *Replica
	outbox outbox
	market *book.Market
	entry  uint64       // the last one in it, if output is held: 0
	spare  *book.Market // an unused one, nil: there is none

	decided []book.Command // of an entry, decodedAtOnce at most
	then    func(*book.Command, []book.Event)
	// begin is called before each command, which is then applied by itself; nil: nobody asks.
	begin func()
}

// Stage begins with what the replica has itself: everything of a stream that is the same on all.
func (r *Replica) Stage() replica.Staged {
	s := &staged{r: r, outbox: newOutbox(r.cfg, r.entry.Directory(), r.outbox.reports.Clone())}
	var early earlyOrders
	s.then = func(c *book.Command, events []book.Event) {
		early.check(s.market, &r.host.limits, events)
		if marksHistory(c) {
			s.outbox.noteHistory(c, s.market.Index())
		}
		if c.Kind == book.RaiseBehaviour {
			s.outbox.figures.followRules(s.market)
		}
		if c.Kind == book.RecordPart && slices.ContainsFunc(events, changesOperator) {
			r.operators.follow(s.market)
		}
		if s.outbox.take(s.market.WithTradeLog(events)); s.outbox.holds {
			s.outbox.held.trimEvents(replayedEventsAtMost, s.outbox.file)
			s.outbox.holds = s.outbox.held.waiting() > 0
		}
		if r.host.planted != nil {
			r.host.planted(c)
		}
	}
	s.outbox.session, s.outbox.history, s.outbox.feed = r.outbox.session, r.outbox.history, r.outbox.feed.Clone()
	if r.standIn == nil && r.market.Index() == 0 {
		r.standIn = book.NewMarket(book.Limits{})
		s.spare, r.market = r.market, r.standIn
		r.entry.Directory().DescribedBy(r.market)
	} else {
		s.spare = r.renewed.Swap(nil)
	}
	return s
}

// Discard keeps the market's memory for the next state: to allocate as much anew takes seconds
// where it was used before.
func (s *staged) Discard() {
	if s.market != nil && s.market.Large() {
		s.r.renewed.Store(s.market.Renewed())
		s.market = nil
	}
}

// Has says what is there.
func (s *staged) Has() string {
	has := since{session: s.outbox.session, feed: s.outbox.feed.Next(), reports: s.outbox.reports.Has()}
	return has.String()
}

// LoadPiece takes a piece of the stores in.
func (s *staged) LoadPiece(piece io.Reader) (more bool, err error) {
	b, err := io.ReadAll(piece)
	if err != nil {
		return false, err
	}
	return len(b) >= storesFull, s.outbox.loadStores(b)
}

// readState reads all of a state. One from disk says how long it is: a buffer that grows would copy
// a gigabyte several times.
func readState(state io.Reader) ([]byte, error) {
	from, ok := state.(interface{ Len() int })
	if !ok {
		return io.ReadAll(state)
	}
	b := make([]byte, from.Len()) // the most that there is
	n, err := io.ReadFull(state, b)
	if err == io.ErrUnexpectedEOF || err == io.EOF {
		err = nil
	}
	return b[:n], err
}

// Restore takes the market, and the rest of the stores.
func (s *staged) Restore(state io.Reader) error {
	b, err := readState(state)
	if err != nil {
		return err
	}
	if len(b) < 8 || uint64(len(b)-8) < binary.LittleEndian.Uint64(b)&^withHeld {
		return io.ErrUnexpectedEOF
	}
	length := binary.LittleEndian.Uint64(b) &^ withHeld
	snapshot, stores := b[8:8+length], b[8+length:]
	var waits held
	if binary.LittleEndian.Uint64(b)&withHeld != 0 {
		if len(stores) < 8 {
			return io.ErrUnexpectedEOF
		}
		s.entry = binary.LittleEndian.Uint64(stores)
		if stores, err = waits.decode(stores[8:]); err != nil {
			return err
		}
	}
	var carried tradeFigures
	if stores, err = carried.decode(stores); err != nil {
		return err
	}
	loaded := make(chan error, 1)
	go func() { loaded <- s.outbox.loadStores(stores) }() // they need nothing of the market
	market := s.spare
	if s.spare = nil; market != nil {
		market, err = book.RestoreInto(market, snapshot)
	} else {
		market, err = book.RestoreMarket(s.r.host.limits, snapshot)
	}
	if ofStores := <-loaded; err != nil {
		return fmt.Errorf("%w: %w", replica.ErrStaged, err) // the stores have taken their part
	} else if ofStores != nil {
		return ofStores
	}
	if carried.all == nil {
		if err := carried.recount(s.outbox.feed); err != nil {
			return fmt.Errorf("%w: %w", replica.ErrStaged, err)
		}
	}
	carried.followRules(market)
	s.market, s.outbox.held, s.outbox.figures = market, waits, carried
	s.outbox.relist(market)
	s.r.operators.follow(market) // a replica may wait long with its journal's state, for an operator too
	return s.keepSealed()
}

// keepSealed has the market's sealed table of ids saved. It goes no faster than the disk.
func (s *staged) keepSealed() error {
	t := s.market.Sealed()
	if t == nil {
		return nil
	}
	s.r.ids.store.Keep(t)
	return s.r.ids.store.Await(s.market.AllForgotten())
}

// Complete gets the files of the ids that the market has forgotten.
func (s *staged) Complete() error { return s.r.ids.store.Complete(s.market.AllForgotten()) }

// Apply applies an entry that was decided since.
func (s *staged) Apply(payload []byte) error { return s.Replay(payload, 0) }

// Skip counts a change of members as an entry without commands.
func (s *staged) Skip() { _ = s.Apply(nil) }

// Replay holds the entry's output, unless so much follows that it must have been released.
func (s *staged) Replay(payload []byte, following uint64) (err error) {
	defer func() {
		if p := recover(); p != nil {
			if err, _ = p.(error); !errors.Is(err, book.ErrTables) {
				panic(p)
			}
		}
	}()
	s.outbox.reports.BeginBatch()
	defer s.outbox.reports.EndBatch()
	if mayWait := 2 * heldAtMost(s.r.cfg); s.entry != 0 {
		if s.entry++; following > uint64(mayWait) {
			s.outbox.held.trim(0, s.outbox.file)
			s.outbox.holds = false
		} else {
			s.outbox.begin(s.entry, len(payload))
			defer s.outbox.held.trim(mayWait, s.outbox.file)
		}
	}
	for len(payload) > 0 {
		s.decided = s.decided[:0]
		for len(payload) > 0 && len(s.decided) < decodedAtOnce {
			s.decided = append(s.decided, book.Command{})
			n, err := book.DecodeCommand(payload, &s.decided[len(s.decided)-1])
			if err != nil {
				return err
			}
			if payload = payload[n:]; s.begin != nil {
				s.begin()
				break
			}
		}
		s.outbox.events = s.market.ApplyInParts(s.decided, s.outbox.events, s.then)
		s.outbox.touched = s.outbox.touched[:0]
	}
	s.outbox.feed.Publish()
	s.outbox.figures.all.Earlier().Pack()
	return s.keepSealed()
}

// Install lets the loop change over to the state.
func (s *staged) Install() error {
	r := s.r
	if err := r.outbox.adopt(&s.outbox, s.market); err != nil {
		return err
	}
	// or somebody still reads it
	if old := r.market; old != r.standIn && old.Large() && r.copying.Load() == 0 {
		go func() { r.renewed.Store(old.Renewed()) }()
	}
	r.market = s.market
	r.ids.follow(r.market)
	r.entry.Directory().DescribedBy(r.market)
	r.outbox.nameStreams(r.market)
	r.followLogons()
	r.publishHistories()
	r.lastTime = max(r.lastTime, r.market.Time())
	r.hashes.store(r.market.Index(), r.market.StreamHash())
	r.hashes.publish()
	return nil
}

// loadStores takes in what writes of a stateCopy carry of the stores.
func (o *outbox) loadStores(b []byte) error {
	if rest, other := bytes.CutPrefix(b, []byte(sessionMagic)); other {
		if len(rest) == 0 || len(rest) <= int(rest[0]) {
			return io.ErrUnexpectedEOF
		}
		o.session, o.feed, b = string(rest[1:1+rest[0]]), feed.NewStore(o.cfg.Feed.MaxKeptBytes), rest[1+rest[0]:]
	}
	rest, err := o.feed.Load(b)
	if err == nil {
		err = o.reports.Load(rest)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", replica.ErrStaged, err)
	}
	return nil
}

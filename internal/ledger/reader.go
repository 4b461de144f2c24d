package ledger

import (
	"cmp"
	"context"
	"math"
	"path/filepath"
	"slices"
	"time"

	"exchange/book"
	"exchange/internal/config"
)

// Query selects the ledger rows that match all of its non-zero fields. A query must set
// Participant, Transfers, or both.
type Query struct {
	Participant, Currency string
	// Transfers selects only deposits, withdrawals and transfers. Kind and Sign narrow such a
	// query: Kind selects one of the three kinds, and Sign selects credits (1) or debits (-1).
	Transfers bool
	Kind      book.LedgerKind
	Sign      int
	// Low and High are exclusive bounds for the rows' ids. From (inclusive) and To (exclusive) are
	// bounds for the rows' times, in nanoseconds since the Unix epoch.
	Low, High ID
	From, To  int64
	// Limit is the maximum number of rows in the answer. The answer has the newest matching rows,
	// or the oldest matching rows if Oldest is true.
	Limit  int
	Oldest bool
}

func (q *Query) wants(c *class) bool {
	return (q.Currency == "" || c.Currency == q.Currency) && (q.Kind == 0 || c.Kind == q.Kind) &&
		(q.Sign == 0 || c.Negative == (q.Sign < 0))
}

func (q *Query) has(r *book.LedgerRow) bool {
	return q.wants(&class{Currency: r.Currency, Kind: r.Kind, Negative: r.Amount.IsNegative()}) &&
		(!q.Transfers || r.TransferID != "") && q.Low.before(rawID(r)) && rawID(r).before(q.High) &&
		r.Time >= q.From && r.Time < q.To
}

// Page holds the rows that a Query has found, and says whether any may be missing.
type Page struct {
	// Rows holds the matching rows, sorted from newest to oldest.
	Rows []Row
	// Missing is empty if the page is complete. Otherwise it tells the client why older rows may be
	// missing, and from which time on the rows are complete.
	Missing string
	// Next is the cursor that the client should use as Query.Low in its next poll, after a poll
	// that has found no rows. If Next is zero, the client keeps its old cursor.
	Next ID
}

// Reader answers a replica's queries for ledger rows, fills and ended orders. It is safe for
// concurrent use.
type Reader struct {
	// Jumps returns the offsets that takeovers have added to row ids, the oldest first. It may be
	// nil, and must not change after the first query. List calls it while reading the live market.
	Jumps func() []Jump

	// store is nil if the replica has no journal.
	store *store
}

// NewReader returns a Reader for the given source. The caller must then call Run, which builds the
// segments. A replica without a journal passes nil, and gets a Reader that uses only the live
// market.
func NewReader(from *Source) *Reader {
	if from == nil {
		return new(Reader)
	}
	s := &store{Source: *from, wake: make(chan struct{}, 1), damaged: map[*segment]bool{}}
	s.catalog.dir, s.catalog.partitions = filepath.Join(from.JournalDir, config.StatementsDir), map[owner][]*partitionState{}
	s.MemtableBytes = min(max(s.MemtableBytes, smallestMemtable), largestMemtable)
	s.asked.Store(1)
	return &Reader{store: s}
}

// HasRecords reports whether the replica has a journal, so that the Reader can find items that are
// no longer in the live market.
func (r *Reader) HasRecords() bool { return r.store != nil }

// Making reports whether the replica is still making its segments after its start, so that queries
// may fail. That takes long with a new disk. Making also ends when the work cannot continue: the
// disk is short or fails, or missing entries could not be fetched.
func (r *Reader) Making() bool { return r.store != nil && !r.store.begun.Load() && r.store.mayFill() }

// Run builds the segment files until the context is cancelled.
func (r *Reader) Run(ctx context.Context) {
	if r.store != nil {
		r.store.run(ctx)
	}
}

// Reconcile asks the builder to compare the segments with the records, and returns at once. Queries
// do not use the segments until that comparison is done. The replica calls Reconcile when it loads
// another replica's state, and when a day is added to or removed from the records.
func (r *Reader) Reconcile() {
	if r.store != nil {
		r.store.askToReconcile()
	}
}

// liveResult is the part of a query's result that comes from the live market.
type liveResult struct {
	// rows is sorted from newest to oldest.
	rows  []Row
	since uint64
	jumps jumps
	// The result covers all rows whose command index is above the field after. These include all
	// rows whose time is later than wholeAfter.
	after      uint64
	wholeAfter int64
	// through is the index of the last command that the market has executed.
	through uint64
}

// List returns the ledger rows that a query selects. It calls look once, and look must run the
// given function with exclusive access to the live market.
func (r *Reader) List(look func(func(*book.Market)) error, q Query) (p Page, err error) {
	var live liveResult
	if r.store != nil {
		live.after = r.store.lastCommand()
	}
	err = look(func(m *book.Market) {
		if r.Jumps != nil {
			live.jumps = r.Jumps()
		}
		q.Low, q.High = live.jumps.rawID(q.Low), cmp.Or(live.jumps.rawID(q.High), ID{Index: math.MaxUint64})
		q.To = cmp.Or(q.To, math.MaxInt64)
		live.read(m, &q)
	})
	if err != nil {
		return Page{}, err
	}
	p.Rows = live.rows
	switch {
	case live.after == 0 || live.after < q.Low.Index || !q.Oldest && len(p.Rows) == q.Limit:
	case r.store != nil:
		err = p.addStored(r.store, &q, &live)
	case q.From <= live.wholeAfter:
		p.setMissing("this replica keeps no journal, so it has only the newest rows of the ledger", live.wholeAfter)
	}
	// Each row's id gets the takeover offset that was in effect when the row was created.
	for i := range p.Rows {
		p.Rows[i].skipped = live.jumps.at(p.Rows[i].Index)
	}
	if len(p.Rows) == 0 && p.Missing == "" {
		p.Next = r.nextCursor(&q, &live)
	}
	return p, err
}

// setMissing notes in the page that rows up to the given time may be missing, and why.
func (p *Page) setMissing(why string, until int64) {
	from := time.Unix(0, until).Truncate(time.Millisecond).Add(time.Millisecond)
	p.Missing = why + "; the rows are complete from " + from.UTC().Format(time.RFC3339Nano)
}

// numberOf returns the number of the participant with the given name, even if that participant has
// been removed. An empty name gives 0, which stands for all participants.
func numberOf(m *book.Market, name string) (uint16, bool) {
	if number, known := m.ParticipantByName(name); known || name == "" {
		return number, true
	}
	for number := uint16(1); int(number) <= m.NumParticipants(); number++ {
		if e := m.ParticipantEntry(number); e.Name == name && !e.Replaced {
			return number, true
		}
	}
	return 0, false
}

// read copies the matching rows from the live market. It runs on the replica's loop, so it saves
// time by leaving out the rows that the segments already have.
func (n *liveResult) read(m *book.Market, q *Query) {
	n.wholeAfter, n.through = m.Time(), m.Index()
	number, known := numberOf(m, q.Participant)
	if !known {
		// The market no longer knows the participant, so only the segments can have its rows.
		n.after = m.Index()
		return
	}
	accounts := book.AccountsOf(m)
	all, after := accounts.NewestRows(number, q.Transfers)
	// The iterator for one participant skips the rows of other participants internally, so the loop
	// below could not stop it at n.after. The iterator over all rows is therefore preferred if it
	// goes back far enough.
	if everybodys, lost := accounts.NewestRows(0, false); n.after >= lost {
		all = everybodys
	}
	n.since, n.after = accounts.Since(number), max(min(n.after, m.Index()), after)
	var found []*book.LedgerRow
	for row := range all {
		if row.Index <= n.after || !q.Oldest && len(found) == q.Limit {
			break
		}
		n.wholeAfter = row.Time
		if (number == 0 || row.Participant == number) && q.has(row) {
			found = append(found, row)
		}
	}
	for _, row := range found[max(len(found)-q.Limit, 0):] {
		n.rows = append(n.rows, Named(m, row))
	}
}

// addStored completes the page with rows from the segments. These rows are older than the rows that
// came from the live market.
func (p *Page) addStored(from *store, q *Query, live *liveResult) error {
	high := q.High
	if older := (ID{live.after + 1, 0}); older.before(high) {
		high = older
	}
	s := search{owner: owner{rows, q.Participant, live.since}, wants: q.wants, low: q.Low.sortKey(), high: high.sortKey(),
		from: q.From, to: q.To, limit: q.Limit, rising: q.Oldest}
	if q.Transfers {
		s.owner.List = transfers
	}
	if !q.Oldest {
		s.limit -= len(p.Rows)
	}
	found, err := from.find(s, min(high.Index, live.after))
	if err != nil {
		return err
	}
	p.Rows = slices.Grow(p.Rows, len(found.items))
	for _, it := range inOrder(found.items, !q.Oldest) {
		p.Rows = append(p.Rows, it.row())
	}
	p.Rows = p.Rows[max(len(p.Rows)-q.Limit, 0):]
	switch h := found.lacks; {
	case h == nil:
	case h.from == boundary{}:
		p.setMissing("this replica's records no longer have the first rows of the ledger", h.to.Time)
	default:
		p.setMissing("this replica's records lack some entries", h.to.Time)
	}
	return nil
}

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

// Query selects rows. All fields that are set must hold. It needs a Participant, or Transfers.
type Query struct {
	Participant, Currency string
	// Transfers leaves out the rows of trades and fees. Of those, Kind wants only one kind, Sign 1
	// only amounts that the participant gets, and -1 only those that it gives.
	Transfers bool
	Kind      book.LedgerKind
	Sign      int
	// The rows lie between the ids Low and High, and from the time From to before To, ns.
	Low, High ID
	From, To  int64
	// The answer has the newest Limit rows, or with Oldest the oldest ones.
	Limit  int
	Oldest bool
}

func (q *Query) wants(c *class) bool {
	return (q.Currency == "" || c.Currency == q.Currency) && (q.Kind == 0 || c.Kind == q.Kind) &&
		(q.Sign == 0 || c.Negative == (q.Sign < 0))
}

func (q *Query) has(r *book.LedgerRow) bool {
	return q.wants(&class{Currency: r.Currency, Kind: r.Kind, Negative: r.Amount.IsNegative()}) &&
		(!q.Transfers || r.TransferID != "") && q.Low.before(placeOf(r)) && placeOf(r).before(q.High) &&
		r.Time >= q.From && r.Time < q.To
}

// Page is the answer to a Query.
type Page struct {
	Rows []Row // the newest first
	// Missing says which rows the page may lack because the records do; empty: none.
	Missing string
	// Next is a higher Low for the next poll, if this one has found no row; zero: Low stays.
	Next ID
}

// Reader answers queries at one replica. Any goroutine may call it.
type Reader struct {
	// Jumps returns those of the live market, the oldest first; nil: there are none. It is set
	// before the first query, and called within look.
	Jumps func() []Jump

	store *store // nil: the replica has no journal
}

// NewReader takes nil for a replica without a journal. Any other Reader needs Run.
func NewReader(from *Source) *Reader {
	if from == nil {
		return new(Reader)
	}
	s := &store{Source: *from, wake: make(chan struct{}, 1), damaged: map[*segment]bool{}}
	s.shelf.dir, s.shelf.keys = filepath.Join(from.JournalDir, config.StatementsDir), map[owner][]*keyState{}
	s.DraftBytes = min(max(s.DraftBytes, smallestDraft), largestDraft)
	s.asked.Store(1)
	return &Reader{store: s}
}

// HasRecords reports whether the Reader reaches further back than the live market.
func (r *Reader) HasRecords() bool { return r.store != nil }

// Run makes the files until the context ends.
func (r *Reader) Run(ctx context.Context) {
	if r.store != nil {
		r.store.run(ctx)
	}
}

// Review has the files compared with the records before the next query uses them. The replica calls
// it when it takes another state, and when the records have lost or gained a day. It does not wait.
func (r *Reader) Review() {
	if r.store != nil {
		r.store.askForReview()
	}
}

// newest is what the live market has of a query.
type newest struct {
	rows  []Row // the newest first
	since uint64
	jumps jumps
	// It has looked at all rows whose Index is above after, and so at all whose time is above
	// wholeAfter.
	after      uint64
	wholeAfter int64
	through    uint64 // the last command
}

// List answers a query. look calls a function with the live market, once.
func (r *Reader) List(look func(func(*book.Market)) error, q Query) (p Page, err error) {
	var live newest
	if r.store != nil {
		live.after = r.store.reach()
	}
	err = look(func(m *book.Market) {
		if r.Jumps != nil {
			live.jumps = r.Jumps()
		}
		q.Low, q.High = live.jumps.place(q.Low), cmp.Or(live.jumps.place(q.High), ID{Index: math.MaxUint64})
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
		p.lack("this replica keeps no journal, so it has only the newest rows of the ledger", live.wholeAfter)
	}
	for i := range p.Rows { // they may be from before a takeover
		p.Rows[i].skipped = live.jumps.at(p.Rows[i].Index)
	}
	if len(p.Rows) == 0 && p.Missing == "" {
		p.Next = r.nextCursor(&q, &live)
	}
	return p, err
}

// lack says why the page may lack rows up to a time.
func (p *Page) lack(why string, until int64) {
	from := time.Unix(0, until).Truncate(time.Millisecond).Add(time.Millisecond)
	p.Missing = why + "; the rows are complete from " + from.UTC().Format(time.RFC3339Nano)
}

// numberOf also finds a participant that was removed.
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

// read runs on the replica's loop. It takes only the rows that the store does not have yet.
func (n *newest) read(m *book.Market, q *Query) {
	n.wholeAfter, n.through = m.Time(), m.Index()
	number, known := numberOf(m, q.Participant)
	if !known {
		n.after = m.Index() // its number has gone to another participant
		return
	}
	accounts := book.AccountsOf(m)
	all, after := accounts.NewestRows(number, q.Transfers)
	// The sequence of one participant passes over the others' rows without a chance to stop it.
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

// addStored adds the rows that are older than those of the live market.
func (p *Page) addStored(from *store, q *Query, live *newest) error {
	high := q.High
	if older := (ID{live.after + 1, 0}); older.before(high) {
		high = older
	}
	s := search{owner: owner{rows, q.Participant, live.since}, wants: q.wants, low: q.Low.place(), high: high.place(),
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
	case h.from == edge{}:
		p.lack("this replica's records no longer have the first rows of the ledger", h.to.Time)
	default:
		p.lack("this replica's records lack some entries", h.to.Time)
	}
	return nil
}

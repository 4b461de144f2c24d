package ledger

import (
	"errors"
	"slices"
	"sync"
	"time"

	"exchange/book"
	"exchange/internal/records"
)

// Query selects rows. All fields that are set must hold.
type Query struct {
	Participant, Currency string
	// Transfers leaves out the rows of trades and fees. Sign 1 wants only amounts that the
	// participant gets, and -1 only those that it gives.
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

func (q *Query) has(r *book.LedgerRow) bool {
	return (q.Currency == "" || r.Currency == q.Currency) && (!q.Transfers || r.TransferID != "") &&
		(q.Kind == 0 || r.Kind == q.Kind) && (q.Sign == 0 || r.Amount.IsNegative() == (q.Sign < 0)) &&
		q.Low.before(placeOf(r)) && (q.High == ID{} || placeOf(r).before(q.High)) && r.Time >= q.From &&
		(q.To == 0 || r.Time < q.To)
}

func (q *Query) hasNamed(r *Row) bool {
	return (q.Participant == "" || r.Owner == q.Participant) && q.has(&r.LedgerRow)
}

// Page is the answer to a Query.
type Page struct {
	Rows []Row // the newest first
	// Missing says which rows the page may lack because the records do; empty: none.
	Missing string

	wholeAfter int64 // no row with a later time is missing, ns
}

// full reports whether no older row can belong to the page.
func (p *Page) full(q *Query) bool { return !q.Oldest && len(p.Rows) >= q.Limit }

// add takes a row that is older than those so far.
func (p *Page) add(q *Query, r Row) {
	if len(p.Rows) == q.Limit {
		p.Rows = p.Rows[1:]
	}
	p.Rows = append(p.Rows, r)
}

// ErrReading says that the replay for a query is still under way. It goes on, so a later try finds
// its result.
var ErrReading = errors.New("earlier rows of the ledger are being read from the records: try again")

// replayWait is how long a query waits for replays. It is less than the 10 s that ccxt waits.
const replayWait = 6 * time.Second

// Reader answers queries at one replica. Any goroutine may call it.
type Reader struct {
	// Jumps returns those of the live market, the oldest first; nil: there are none. It is set
	// before the first query, and called within look.
	Jumps func() []Jump

	open     func() (*records.Reader, error)
	stopping func() bool

	mu   sync.Mutex // guards the rest
	days map[string]*day
	// replaying is closed when the one replay that runs has ended; nil: none runs. The next one
	// begins no earlier than restedAt.
	replaying chan struct{}
	restedAt  time.Time
	// answers has the results of replays of days whose rows are not all remembered.
	answers map[question]answer
}

// NewReader takes a function that opens the replica's records; nil: it keeps none. A replay ends
// when stopping says so.
func NewReader(open func() (*records.Reader, error), stopping func() bool) *Reader {
	return &Reader{open: open, stopping: stopping, days: map[string]*day{}, answers: map[question]answer{}}
}

// List answers a query. look calls a function with the live market, once.
func (r *Reader) List(look func(func(*book.Market)) error, q Query) (p Page, err error) {
	var after uint64
	p.Rows = make([]Row, 0, q.Limit)
	var all jumps
	if err := look(func(m *book.Market) {
		if r.Jumps != nil {
			all = r.Jumps()
		}
		q.Low, q.High = all.place(q.Low), all.place(q.High)
		after = p.addNewest(m, &q)
	}); err != nil {
		return Page{}, err
	}
	for i := range p.Rows { // they may be from before a takeover
		p.Rows[i].skipped = all.at(p.Rows[i].Index)
	}
	if older := (ID{after + 1, 0}); q.High == (ID{}) || older.before(q.High) {
		q.High = older
	}
	if after == 0 || p.full(&q) || after < q.Low.Index || q.From > p.wholeAfter {
		return p, nil
	}
	if err = r.addOlder(&p, &q); p.Missing != "" {
		from := time.Unix(0, p.wholeAfter).Truncate(time.Millisecond).Add(time.Millisecond)
		p.Missing += "; the rows are complete from " + from.UTC().Format(time.RFC3339Nano)
	}
	return p, err
}

// addNewest adds the rows that a market remembers. Those up to the index that it returns are older.
func (p *Page) addNewest(m *book.Market, q *Query) (after uint64) {
	number := uint16(0)
	p.wholeAfter = m.Time()
	for n := uint16(1); q.Participant != "" && number == 0; n++ {
		if int(n) > m.NumParticipants() {
			return m.Index() // its number has gone to another participant
		} else if m.Participant(n) == q.Participant {
			number = n
		}
	}
	rows, after := book.AccountsOf(m).NewestRows(number, q.Transfers)
	var found []*book.LedgerRow
	for row := range rows {
		if p.wholeAfter = row.Time; !q.Oldest && len(found) == q.Limit {
			break
		} else if q.has(row) {
			found = append(found, row)
		}
	}
	for _, row := range found[max(len(found)-q.Limit, 0):] {
		p.Rows = append(p.Rows, Named(m, row))
	}
	return after
}

// addOlder goes back day by day, until the page is full or no earlier day can have a row for it.
func (r *Reader) addOlder(p *Page, q *Query) error {
	if r.open == nil {
		p.Missing = "this replica keeps no journal, so it has only the newest rows of the ledger"
		return nil
	}
	all, err := r.open()
	if err != nil {
		return err
	}
	deadline, days := time.After(replayWait), all.Days()
	r.forgetRemoved(days)
	for _, stored := range slices.Backward(days) {
		if q.To != 0 && !stored.Began.IsZero() && stored.Began.UnixNano() >= q.To {
			continue
		}
		d, rows, err := r.rowsOfDay(stored, *q, deadline)
		if err != nil {
			return err
		}
		for i := len(rows) - 1; i >= 0 && !p.full(q); i-- {
			p.add(q, rows[i])
		}
		if d.missing != "" {
			p.Missing = d.missing
		} else if p.Missing == "" && !stored.Began.IsZero() {
			p.wholeAfter = min(p.wholeAfter, stored.Began.UnixNano())
		}
		if p.full(q) || d.first != 0 && (!d.afterFunds || d.first < q.Low.Index) ||
			stored.Began.UnixNano() <= q.From && q.From != 0 {
			return nil
		}
	}
	if p.Missing == "" && (len(days) == 0 || days[0].First > 1) {
		p.Missing = "this replica's records no longer have the first rows of the ledger"
	}
	return nil
}

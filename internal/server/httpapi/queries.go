package httpapi

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/marketdata/bulk"
	"exchange/internal/marketdata/web"
	"exchange/internal/replicaapi"
	"exchange/internal/server/ports"
)

// Some requests need the whole state: its full hash, the text of all books, or a copy. They must
// not delay orders, so the hash and the books are read like this:
//
//  1. The loop freezes the market, which means that it applies no entries (tryRead).
//  2. The request's goroutine reads the market, and often checks whether the loop needs it back.
//  3. If the loop does, the reader gives up and thaws the market. It tries again after a pause,
//     until queryTimeout has passed (read).

// queries answers the requests that need the whole state. It reads the state for one query at a
// time. Concurrent requests for the hash, or for the books, share one result.
type queries struct {
	r     *Replica
	one   sync.Mutex // held while the market is read
	full  web.Shared[*replicaapi.Status]
	books web.Shared[*booksText]
	// q.states and q.pieces are semaphores. They limit the concurrent transfers of the whole state,
	// and of smaller parts.
	states, pieces chan struct{}
	stateAgain     time.Time // earliest time for the next copy of the state; guarded by queries.one
	// logs is a semaphore that limits the readers of the log.
	logs chan struct{}
}

const (
	// queryRest is the pause after a query for the hash or the books, as a multiple of the query's
	// duration. web.Shared limits the pause to 2 s, and skips it after a short or failed query.
	queryRest = 9
	// stateRest limits how often clients can have the state copied. After a copy that took the time
	// d, the next copy may begin stateRest * d after that copy began, or after a minute if that is
	// sooner. The factor is large because a copy cannot be interrupted. A copy that takes at most
	// shortCopy causes no such wait.
	stateRest = 200
	shortCopy = 10 * time.Millisecond
	// queryTimeout is how long a query keeps trying while orders interrupt it. queryPause is the
	// first pause between two attempts, and each further pause is twice as long.
	queryTimeout = 500 * time.Millisecond
	queryPause   = 2 * time.Millisecond
	// statesAtOnce is how many whole states are sent at the same time. piecesAtOnce is the same
	// limit for smaller transfers, such as a few megabytes of the report store.
	statesAtOnce = 2
	piecesAtOnce = 8
	// textOfOrder is the approximate length of one order in the text of the books, in bytes.
	textOfOrder = 48
	// A transfer may take sendTimeout, plus one second for every minBytesPerSecond bytes that it
	// has sent.
	sendTimeout       = 10 * time.Second
	minBytesPerSecond = 64 << 10
)

// errBusy means that incoming orders interrupted a query.
var errBusy = errors.New("this replica is busy with orders")

func newQueries(r *Replica) *queries {
	q := &queries{r: r, states: make(chan struct{}, statesAtOnce), pieces: make(chan struct{}, piecesAtOnce)}
	q.logs = make(chan struct{}, logsAtOnce)
	q.full = web.Shared[*replicaapi.Status]{Make: q.makeFull, Rest: queryRest}
	q.books = web.Shared[*booksText]{Make: q.makeBooks, Rest: queryRest}
	return q
}

// read lets f read the market while the replica's loop applies no entries. Before each call of f,
// the loop calls first, so both callbacks see the same state.
//
// f must often call its argument stop, and must give up and return false if stop returns true. The
// method read then tries again after a pause, and returns an error once queryTimeout has passed. It
// fails at once if the loop is not running, or if the replica has no state.
func (q *queries) read(first func(), f func(m *book.Market, stop func() bool) bool) (err error) {
	q.one.Lock()
	defer q.one.Unlock()
	pause := queryPause
	for until := time.Now().Add(queryTimeout); ; pause *= 2 {
		whole, lasting := false, false
		whole, lasting, err = q.tryRead(first, f)
		if whole || lasting {
			return err
		}
		if time.Now().Add(pause).After(until) {
			return fmt.Errorf("%w: ask another one%s, or later", err, ports.Elsewhere(q.r.Config, q.r.Config.Inner))
		}
		time.Sleep(pause)
	}
}

// tryRead makes one attempt for queries.read. The first result is true if f has finished. The
// second result is true if the attempt has failed and another attempt would fail too.
func (q *queries) tryRead(first func(), f func(m *book.Market, stop func() bool) bool) (whole, lasting bool,
	err error) {
	var market *book.Market
	r := q.r
	if !r.loop.Do(func() {
		if err = r.loop.Freeze(); err == nil {
			market = r.Market()
			first()
		} else {
			lasting = !r.loop.Progress().HaveState
		}
	}) {
		return false, true, admin.ErrStopping
	}
	if err != nil {
		return false, lasting, err
	}
	defer r.loop.Thaw()
	if !f(market, q.stop()) {
		return false, false, errBusy
	}
	return true, false, nil
}

// stop returns a function that tells a reader of the market when to give up. On a follower, that
// function also yields the processor from time to time, because the leader may run on the same
// host.
func (q *queries) stop() func() bool {
	leads, work := q.r.loop.Status().Current, new(bulk.Work)
	return func() bool {
		if !leads {
			work.Pace()
		}
		return q.r.loop.Needed()
	}
}

// makeFull returns the status with the hashes of the whole state. If it cannot compute the hashes,
// Status.FullHashMissing says why.
func (q *queries) makeFull() (*replicaapi.Status, error) {
	var s replicaapi.Status
	var whole, books uint64
	err := q.read(func() {
		q.r.PublishStatus()
		s = *q.r.Status()
	}, func(m *book.Market, stop func() bool) (ok bool) {
		whole, books, ok = m.HashUnless(stop)
		return ok
	})
	switch {
	case errors.Is(err, admin.ErrStopping):
		return nil, err
	case err != nil:
		s = *q.r.Status()
		s.FullHashMissing = err.Error()
	default:
		s.FullHash, s.BookHash = replicaapi.HashText(whole), replicaapi.HashText(books)
	}
	return &s, nil
}

// booksText has all books as text, and the feed number of the last message that they include.
type booksText struct {
	text []byte
	feed uint64
}

func (q *queries) makeBooks() (*booksText, error) {
	// Allocate the buffer first, so that the market is not frozen meanwhile.
	b := booksText{text: make([]byte, 0, textOfOrder*q.r.Status().Resting)}
	err := q.read(func() {
		q.r.PublishFeed()
		b.feed = q.r.Market().NextFeedSeq() - 1
	}, func(m *book.Market, stop func() bool) (ok bool) {
		b.text, ok = replicaapi.AppendBooksUnless(b.text[:0], m, stop)
		return ok
	})
	return &b, err
}

// state copies the state for a client that is not a replica. It refuses the request if the previous
// copy was too recent (stateRest).
func (q *queries) state() (io.WriterTo, error) {
	q.one.Lock()
	defer q.one.Unlock()
	began := time.Now()
	if wait := q.stateAgain.Sub(began); wait > 0 {
		return nil, fmt.Errorf("the state was copied a moment ago; try again in %d s", wait/time.Second+1)
	}
	state, err := q.r.loop.Answer(replicaapi.StatePath)
	if took := time.Since(began); err == nil && took > shortCopy {
		q.stateAgain = began.Add(min(stateRest*took, time.Minute))
	}
	return state, err
}

// places returns the semaphore that limits the transfers of a route, or nil if the route has no
// limit.
func (q *queries) places(path string) chan struct{} {
	switch path {
	case replicaapi.StatePath:
		return q.states
	case replicaapi.MembersPath: // the answer is short, and a replica needs it to start
		return nil
	}
	return q.pieces
}

// take acquires a place in a semaphore without waiting. It returns false if all places are in use.
// A nil semaphore has no limit.
func take(places chan struct{}) bool {
	if places == nil {
		return true
	}
	select {
	case places <- struct{}{}:
		return true
	default:
		return false
	}
}

func leave(places chan struct{}) {
	if places != nil {
		<-places
	}
}

// pacedWriter is a writer that fails if the receiver reads too slowly. If the field bulk is set, it
// also limits the rate of sending.
type pacedWriter struct {
	w     io.Writer
	began time.Time
	n     int64
	bulk  bool
}

func (p *pacedWriter) Write(b []byte) (int, error) {
	if p.bulk {
		p.began = p.began.Add(bulk.Send(len(b)))
	}
	n, err := p.w.Write(b)
	p.n += int64(n)
	if allowed := sendTimeout + time.Duration(p.n/minBytesPerSecond)*time.Second; err == nil &&
		time.Since(p.began) > allowed {
		err = fmt.Errorf("only %d bytes were read in %v", p.n, allowed)
	}
	return n, err
}

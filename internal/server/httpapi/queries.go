package httpapi

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/replicaapi"
	"exchange/internal/server/ports"
	"exchange/marketdata/bulk"
	"exchange/marketdata/web"
)

// queries answers what needs the whole state: its hash, the books, copies for other replicas. One
// is made at a time, for all who ask meanwhile, and clients come first: a replica goes on with
// their orders as soon as there are any, and begins again when it is quiet.
type queries struct {
	r     *Replica
	one   sync.Mutex // held while the market is read
	full  web.Shared[*replicaapi.Status]
	books web.Shared[*booksText]
	// states and pieces bound what is on its way to other replicas.
	states, pieces chan struct{}
	stateAgain     time.Time // under one
	// logs bounds the readers of the log.
	logs chan struct{}
}

const (
	// queryRest leaves nine tenths of the time to others.
	queryRest = 9
	// stateRest is the same for a copy of the state, which cannot pause; shortCopy needs no rest.
	stateRest = 200
	shortCopy = 10 * time.Millisecond
	// queryTimeout is how long a quiet moment is looked for, queryPause the first pause between
	// two tries.
	queryTimeout = 500 * time.Millisecond
	queryPause   = 2 * time.Millisecond
	// statesAtOnce and piecesAtOnce are how many states, and pieces of a few megabytes, are sent at
	// a time.
	statesAtOnce = 2
	piecesAtOnce = 8
	// textOfOrder is about how long an order is in the text of the books.
	textOfOrder = 48
	// sendTimeout and slowestReplica are how long a state may take at most: so many bytes a second
	// have to be read.
	sendTimeout    = 10 * time.Second
	slowestReplica = 64 << 10
)

// errBusy: orders came all the time.
var errBusy = errors.New("this replica is busy with orders")

func newQueries(r *Replica) *queries {
	q := &queries{r: r, states: make(chan struct{}, statesAtOnce), pieces: make(chan struct{}, piecesAtOnce)}
	q.logs = make(chan struct{}, logsAtOnce)
	q.full = web.Shared[*replicaapi.Status]{Make: q.makeFull, Rest: queryRest}
	q.books = web.Shared[*booksText]{Make: q.makeBooks, Rest: queryRest}
	return q
}

// read lets a function read the market while no entry is applied. first runs on the loop, at the
// moment to which the market belongs. The function returns false if it gave up because stop said
// so, and is called again later.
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

// tryRead reports whether the function came to its end; lasting: it is of no use to try again.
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

// stop tells a reader when to give up. A follower's reader has time, and leaves the processor to
// others now and then: the leader may be on the same host.
func (q *queries) stop() func() bool {
	leads, work := q.r.loop.Status().Current, new(bulk.Work)
	return func() bool {
		if !leads {
			work.Pace()
		}
		return q.r.loop.Needed()
	}
}

// makeFull returns the status with the hashes of the whole state, or says in it why there are none.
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

// booksText is the books as text, and the number of the feed's last message before them.
type booksText struct {
	text []byte
	feed uint64
}

func (q *queries) makeBooks() (*booksText, error) {
	// the market is not held for that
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

// state copies the state for somebody who is no replica.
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

// places returns those that a request for a part of the state needs; nil: it needs none.
func (q *queries) places(path string) chan struct{} {
	switch path {
	case replicaapi.StatePath:
		return q.states
	case replicaapi.MembersPath: // short, and needed to begin
		return nil
	}
	return q.pieces
}

// take reserves a place; false: there is none.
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

// pacedWriter ends what is read too slowly.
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
	if allowed := sendTimeout + time.Duration(p.n/slowestReplica)*time.Second; err == nil &&
		time.Since(p.began) > allowed {
		err = fmt.Errorf("only %d bytes were read in %v", p.n, allowed)
	}
	return n, err
}

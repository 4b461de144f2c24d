package client

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"exchange/marketdata/depth"
)

// Market follows the feed and maintains its order books. It works in these steps:
//
//  1. If Snapshot is set, Market fetches the books, and continues at the snapshot's feed number.
//     With a Mold, it subscribes to the MoldUDP64 streams first, and later drops the messages that
//     the snapshot already includes. Without a Snapshot, Market reads the feed from its first
//     message.
//  2. Market applies each message to the books, and then calls Handle.
//  3. It starts again at step 1 if the feed has moved to a new session without ending the old one,
//     unless a particular session was requested. With a Snapshot, it also starts again if no
//     replica has the next message.
//  4. When the session ends, Market returns, or waits for the next session if Ended says so. If
//     that session is over too by then, Market reads it from its first message, also with a
//     Snapshot.
type Market struct {
	// Exactly one of Soup and Mold must be set, as the source of the messages. Run decides at which
	// message the source starts, so it overrides the source's From, FromNow and Join. It may also
	// change the source's Session.
	Soup *Soup
	Mold *Mold
	// Snapshot, if not nil, is the source of the initial books. If it is nil, Market builds the
	// books from the feed's first message.
	Snapshot *Snapshot
	// Guard, if not nil, is locked while the books change, and while Begun and Handle run. Another
	// goroutine can lock Guard to read the books between two messages.
	Guard sync.Locker
	// Begun, if not nil, is called with the books at the start, and with the new books each time
	// Market starts again. The argument next is the feed number of the first message that will be
	// applied to them. Market keeps these books up to date until it calls Begun again.
	Begun func(books *depth.Builder, next uint64)
	// Handle, if not nil, is called with each message and its change, after the message was
	// applied. The message's bytes are valid only during the call. An error ends Run.
	Handle func(number uint64, message []byte, change *depth.Change) error
	// Ended, if not nil, is called after the last message of a feed session, without the Guard. If
	// it returns true, Market waits for the next trading day's session, and starts again with new
	// books. A Mold then needs RequestServers or a Snapshot for the first messages.
	Ended func() (goOn bool)
}

// lostAfter is how long a Market waits by default for a message that no replica provides, before it
// fetches a new snapshot. Soup.NotServedAfter and Mold.LostAfter override it.
const lostAfter = 2 * time.Second

// Run follows the feed. It returns nil when the session ends, unless Ended tells it to go on, and
// the context's error when the context ends. It returns an error if Handle fails, if a message
// contradicts the books (see package depth), or if the Soup, Mold or Snapshot gives up. It returns
// ErrDayMissed rather than skip a trading day.
func (m *Market) Run(ctx context.Context) error {
	if (m.Soup == nil) == (m.Mold == nil) {
		return errors.New("feed client: a market needs either a Soup or a Mold")
	}
	anySession := *m.session() == ""
	var f following
	var last course // the last session of which the caller has got something
	for {
		err := m.follow(ctx, &f)
		switch {
		case ctx.Err() != nil:
			return err
		case err == nil && m.Ended != nil && m.Ended():
			anySession, f.begun = true, true
		case errors.Is(err, ErrNewSession) && anySession:
		case m.Snapshot != nil && (errors.Is(err, ErrLost) || errors.Is(err, ErrNotServed)):
			continue
		default:
			return err
		}
		if f.begun || last.session.ID.Blank() {
			last = f.course
		}
		*m.session() = "" // so that another Run begins with the current session
		next, err := m.awaitSessionAfter(ctx, last)
		if err != nil {
			return err
		}
		if next.Is(f.session) && next.Day != 0 {
			return fmt.Errorf("feed client: %w: session %s; start again to follow the current day", ErrDayMissed, next.ID)
		}
		f = following{course: last.then(next)}
	}
}

// following is a Market's progress in one session.
type following struct {
	course
	begun bool // whether the caller has got a snapshot or a message of the session
	tried bool // whether the Market has asked for a snapshot of the session
}

// session returns the field Session of the source.
func (m *Market) session() *string {
	if m.Soup != nil {
		return &m.Soup.Session
	}
	return &m.Mold.Session
}

// follow gets the initial books, and applies the feed to them until the Soup or Mold returns.
func (m *Market) follow(ctx context.Context, f *following) error {
	var books *depth.Builder
	guard := m.Guard
	if guard == nil {
		guard = new(sync.Mutex) // no other goroutine reads the books
	}
	begin := func(ctx context.Context) (from uint64, err error) {
		books, from = depth.NewBuilder(), 1
		if m.Snapshot != nil {
			taken, err := m.Snapshot.take(ctx, &f.course)
			if err == nil {
				books, from, f.begun = taken.Books, taken.Next, true
			} else if f.begun || f.tried || !errors.Is(err, ErrNewSession) {
				return 0, err
			}
			f.tried = true
		}
		if !f.session.ID.Blank() {
			*m.session() = f.session.ID.String()
		}
		if m.Begun != nil {
			guard.Lock()
			m.Begun(books, from)
			guard.Unlock()
		}
		return from, nil
	}
	handler := func(number uint64, message []byte) error {
		guard.Lock()
		defer guard.Unlock()
		f.begun = true
		change, err := books.ApplyBytes(message)
		if err != nil {
			return fmt.Errorf("feed message %d: %w", number, err)
		}
		if m.Handle == nil {
			return nil
		}
		return m.Handle(number, message, &change)
	}
	if m.Soup != nil {
		from, err := begin(ctx)
		if err != nil {
			return err
		}
		m.Soup.From, m.Soup.FromNow = from, false
		if m.Snapshot != nil && m.Soup.NotServedAfter == 0 {
			m.Soup.NotServedAfter = lostAfter
		}
		return m.Soup.run(ctx, &f.course, handler)
	}
	m.Mold.FromNow = false
	if m.Snapshot != nil && m.Mold.LostAfter == 0 {
		m.Mold.LostAfter = lostAfter
	}
	return m.Mold.run(ctx, &f.course, begin, handler)
}

package client

import (
	"context"
	"errors"
	"time"

	"exchange/internal/handshake"
	"exchange/marketdata/feed"
	"exchange/marketdata/internal/soupport"
	"exchange/ouch/soupbin"
)

// A witness shows a Soup that its replica has failed (see leave.go):
//
//  1. When the feed pauses, the witness logs in at another replica for the reader's next message.
//  2. If it gets a message that the reader still waits for, it checks whether the reader's replica
//     reacts to a new connection. If not, the Soup moves to the witness's replica at once.
//  3. A replica that reacts may be slow for a moment, or cut off from the cluster. It gets the
//     time staleGrace to send the message.
//  4. If the other replica has only later sessions, the reader's replica gets the same time. The
//     Soup then goes round the addresses, and so finds the rest of its session, or that it is over.
//  5. The witness leaves after witnessFor, and asks the next replica at the next pause. So a busy
//     feed is not read twice, and a witness does not stay at a replica that has failed itself.
//
// The witness says what it is, so that it takes no subscriber's place. If the replica does not
// confirm that, the witness only looks whether the replica is ahead, once in witnessFor.
//
// Except in step 4, each move is to a replica that has the next message, so moves cannot repeat
// without progress.
const (
	witnessFor = 2 * time.Second
	staleGrace = 500 * time.Millisecond
)

// witness holds the state of the goroutine that watches one connection of a Soup.
type witness struct {
	soup   *Soup
	place  int // the index of the reader's address
	reader *progress
	// The field trustsLogin is true if the reader's replica has just served a witness. The reader
	// then waits for the answer to its login. Otherwise it could go round between slow replicas.
	trustsLogin bool
	// The field pause is the time between two attempts. It doubles with each one that fails, and is
	// otherwise as long as the last login took. A login may take loginPauses times as long.
	pause   time.Duration
	nextAt  time.Time // when the next attempt may begin
	aliveAt time.Time // when the reader's replica has last reacted to isAlive
}

const loginPauses = 5

// run returns the index of a replica at which the Soup must continue, or false if the context ends.
func (w *witness) run(ctx context.Context) (ahead int, found bool) {
	w.pause = lookInterval
	for attempt := 0; ; attempt++ {
		at, silent := w.reader.awaitSilence(ctx)
		if !silent {
			return 0, false
		}
		other := otherThan(w.place, attempt, len(w.soup.Addresses))
		w.nextAt = time.Now().Add(w.pause)
		move, over := w.listen(ctx, w.soup.Addresses[other], at)
		switch {
		case move:
			return other, true
		case over && w.reader.waitsAt(ctx, at, staleGrace):
			return otherThan(w.place, 0, len(w.soup.Addresses)), true
		}
		sleep(ctx, time.Until(w.nextAt))
	}
}

// listen follows the feed at another replica, from the reader's position on. It reports whether the
// Soup must move there, and whether that replica has a later session in the place of the reader's.
func (w *witness) listen(ctx context.Context, address string, at position) (move, over bool) {
	began := time.Now()
	connected, disconnect := context.WithCancel(ctx)
	defer disconnect()
	timeout := time.AfterFunc(loginPauses*w.pause, disconnect)
	defer timeout.Stop()
	w.pause = min(2*w.pause, defaultRetryAtMost)
	core := soupbin.MakeClient(at.session.ID, at.next)
	login := soupbin.AppendPacket(question(), soupbin.Debug, []byte(soupport.Witness))
	conn, hangUp, err := logIn(connected, address, w.soup.TLS, core.Login(login, w.soup.Username, w.soup.Password, 0),
		&handshake.Patience{First: handshake.Limit})
	if err != nil {
		return false, false
	}
	defer hangUp()
	confirmed := false
	var offer *feed.Offer
	followed := course{session: at.session}
	err = readAnswer(conn, &core, errNoAnswer, &offer, func(e soupbin.ClientEvent) (done bool, err error) {
		switch e.Kind {
		case soupbin.NothingFromServer: // No other such packet precedes Login Accepted.
			confirmed = true
		case soupbin.LoginWasAccepted:
			if err := followed.confirm(offer, e.Session); err != nil {
				return true, err
			}
			timeout.Reset(witnessFor)
			if !confirmed {
				timeout.Reset(lookInterval)
				w.nextAt = time.Now().Add(witnessFor)
			}
			w.pause = min(max(time.Since(began), lookInterval), defaultRetryAtMost)
			move = !w.trustsLogin && !at.accepted && w.reader.waitsAt(ctx, at, aliveWithin)
		case soupbin.SequencedData:
			move = w.isBehind(ctx, e.Session, e.Number)
		case soupbin.SessionEnded:
			move = w.isBehind(ctx, e.Session, e.Number)
			return true, nil
		}
		return move, nil
	})
	_, movedOn := followed.later(offer)
	return move, movedOn && at.session.Day != 0 && errors.Is(err, errUnavailable)
}

// isBehind waits until the reader has the message with the given number, which the witness has got.
// It returns true if the reader's replica fails to send its next message meanwhile.
func (w *witness) isBehind(ctx context.Context, session soupbin.Session, number uint64) bool {
	for ctx.Err() == nil {
		at := w.reader.get()
		if at.accepted && (at.session.ID != session || at.next > number) {
			return false
		}
		for waited := headStart; w.reader.waitsAt(ctx, at, headStart) && at.accepted; waited += headStart {
			if waited > staleGrace || !w.seemsAlive(ctx) {
				if w.reader.waitsAt(ctx, at, headStart) {
					return true
				}
			}
		}
	}
	return false
}

// seemsAlive reports whether the reader's replica reacts, or has done so lately.
func (w *witness) seemsAlive(ctx context.Context) bool {
	if time.Since(w.aliveAt) > aliveFor {
		if !isAlive(ctx, w.soup.Addresses[w.place], w.soup.TLS) {
			return false
		}
		w.aliveAt = time.Now()
	}
	return true
}

package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	"exchange/internal/handshake"
	"exchange/marketdata/depth"
	"exchange/marketdata/feed"
	"exchange/marketdata/glimpse"
	"exchange/ouch/soupbin"
)

// Snapshot fetches the current order books from a replica's snapshot port (GLIMPSE). A setting that
// is zero has its default value.
type Snapshot struct {
	// Addresses lists the replicas' snapshot ports as HOST:PORT. Take tries them in turn.
	Addresses []string
	// TLS, if not nil, makes the client connect with TLS. Addresses must then be glimpse_tls ports.
	TLS *tls.Config
	// Username and Password are needed only if the server requires them.
	Username, Password string
	// Session is the id of the feed session, or empty for the current session.
	Session string
	// RetryAfter is the pause after Take has tried every address (default 50 ms). The pause doubles
	// with each round, up to RetryAtMost (default 1 s).
	RetryAfter, RetryAtMost time.Duration
	// GiveUpAfter makes Take return an error when an attempt fails after this much time has passed.
	// It does not interrupt an attempt. By default, Take never gives up.
	GiveUpAfter time.Duration
	// Notice, if not nil, is called for each failed attempt, and when the snapshot is complete.
	Notice func(Notice)
}

// Taken is a complete snapshot, as Snapshot.Take returns it.
type Taken struct {
	// Books includes all messages of the feed session Session before the feed number Next. Address
	// is the replica that sent the snapshot.
	Books   *depth.Builder
	Next    uint64
	Session string
	Address string
}

// ErrSnapshotCut means that the connection or the session ended before the snapshot's last message.
var ErrSnapshotCut = errors.New("the snapshot is incomplete")

// Take fetches a complete snapshot. If a transfer fails, or its replica is dead or frozen, Take
// starts again at another replica.
//
// Take returns an error if a setting is invalid, if the context ends, if all reachable replicas
// reject the user, or if the time GiveUpAfter has passed.
func (s *Snapshot) Take(ctx context.Context) (*Taken, error) { return s.take(ctx, new(course)) }

// take is Take. If the course has a session, take accepts only a snapshot of that session, and
// returns ErrNewSession if a replica has begun a later one. Otherwise it sets the course's session.
func (s *Snapshot) take(ctx context.Context, c *course) (*Taken, error) {
	if len(s.Addresses) == 0 {
		return nil, errors.New("feed client: no snapshot port to connect to")
	}
	session, err := sessionNamed(s.Session)
	if err != nil {
		return nil, err
	}
	if !c.session.ID.Blank() && c.session.ID != session {
		session = soupbin.Session{} // a replica that has moved on then names its current session
	}
	pause := cmp.Or(max(s.RetryAfter, 0), defaultRetryAfter)
	start := time.Now()
	answers := answers{said: make([]error, len(s.Addresses))}
	var p handshake.Patience
	for at, moves := 0, 0; ; at++ {
		place := at % len(s.Addresses)
		address := s.Addresses[place]
		var taken *Taken
		var reader progress
		watch := func(ctx context.Context) (int, bool) { return s.awaitFailure(ctx, place, &reader) }
		// Each move drops what was received, so there are fewer moves than addresses.
		err := watched(ctx, len(s.Addresses)-moves, watch, func(ctx context.Context) (err error) {
			taken, err = s.from(ctx, address, session, c, &p, &reader)
			return err
		})
		switch {
		case err == nil:
			notify(s.Notice, Notice{Kind: SnapshotTaken, Address: address, Number: taken.Next})
			return taken, nil
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case errors.Is(err, ErrNewSession):
			return nil, err
		}
		notify(s.Notice, Notice{Kind: Disconnected, Address: address, Err: err})
		answers.note(place, false, err)
		if answers.all(errUnauthorized) {
			return nil, errAllRefuseUser
		}
		if limit := s.GiveUpAfter; limit > 0 && time.Since(start) > limit {
			return nil, fmt.Errorf("feed client: no replica sent a snapshot within %v; the last one, %s: %w", limit,
				address, err)
		}
		if behind := (behindError{}); errors.As(err, &behind) {
			at = behind.ahead - 1
			moves++
		} else if place == len(s.Addresses)-1 {
			p.NextRound()
			if pause, err = backOff(ctx, pause, s.RetryAtMost); err != nil {
				return nil, err
			}
		}
	}
}

// awaitFailure watches the transfer from the address with the index place (see leave.go). It
// returns another address's index once that replica reacts, while the reader's replica does not. A
// replica that takes long to build its snapshot still reacts.
func (s *Snapshot) awaitFailure(ctx context.Context, place int, reader *progress) (other int, found bool) {
	for attempt := 0; ; attempt++ {
		at, silent := reader.awaitSilence(ctx)
		if !silent {
			return 0, false
		}
		other = otherThan(place, attempt, len(s.Addresses))
		if isAlive(ctx, s.Addresses[other], s.TLS) && !isAlive(ctx, s.Addresses[place], s.TLS) &&
			reader.waitsAt(ctx, at, headStart) {
			return other, true
		}
		sleep(ctx, min(time.Duration(attempt)*aliveWithin, aliveFor))
	}
}

// sessionNamed converts a Session setting to a session id. An empty name gives the blank id, which
// means the current session.
func sessionNamed(name string) (session soupbin.Session, err error) {
	if name == "" {
		return session, nil
	}
	if session, err = soupbin.MakeSession(name); err != nil {
		return session, fmt.Errorf("feed client: %w", err)
	}
	return session, nil
}

// from makes one attempt to fetch a snapshot from one address.
func (s *Snapshot) from(ctx context.Context, address string, id soupbin.Session, c *course, p *handshake.Patience,
	reader *progress) (*Taken, error) {
	core := soupbin.MakeClient(id, 1)
	conn, hangUp, err := logIn(ctx, address, s.TLS, core.Login(question(), s.Username, s.Password, 0), p)
	if err != nil {
		return nil, err
	}
	defer hangUp()
	taken, confirmed := &Taken{Books: depth.NewBuilder(), Address: address}, *c
	var offer *feed.Offer
	err = readAnswer(conn, &core, ErrSnapshotCut, &offer, func(e soupbin.ClientEvent) (bool, error) {
		reader.set(position{next: e.Number})
		if e.Kind == soupbin.LoginWasAccepted {
			if err := confirmed.confirm(offer, e.Session); err != nil {
				return true, err
			}
		}
		return taken.apply(e)
	})
	if err == nil {
		*c = confirmed
	} else if _, movedOn := c.later(offer); movedOn && !c.session.ID.Blank() {
		err = fmt.Errorf("feed client: %w; session %s has ended", ErrNewSession, c.session.ID)
	}
	return taken, err
}

// apply handles one packet of the snapshot. done is true after the snapshot's last message.
func (t *Taken) apply(e soupbin.ClientEvent) (done bool, err error) {
	switch e.Kind {
	case soupbin.LoginWasAccepted:
		t.Session = e.Session.String()
	case soupbin.SessionEnded:
		return false, ErrSnapshotCut
	case soupbin.SequencedData:
		if len(e.Message) > 0 && e.Message[0] == glimpse.EndOfSnapshot {
			t.Next, err = glimpse.ParseEnd(e.Message)
			return true, err
		}
		if _, err := t.Books.ApplyBytes(e.Message); err != nil {
			return false, fmt.Errorf("snapshot message %d: %w", e.Number, err)
		}
	}
	return false, nil
}

package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"exchange/internal/handshake"
	"exchange/marketdata/feed"
	"exchange/ouch/soupbin"
)

// Soup.Run works in these steps:
//
//  1. It connects to the next address in the list, and logs in with the next feed number that it
//     needs.
//  2. It passes each message to the handler until the connection ends. If no messages arrive, it
//     watches whether another replica is ahead (witness.go).
//  3. It records how the connection ended (answers.go). It gives up if all reachable replicas
//     reject the user, if a new session has begun, or if a configured time limit has passed.
//  4. Otherwise it goes back to step 1. It pauses after each round through the list.

// Soup follows the feed over SoupBinTCP. A setting that is zero has its default value.
type Soup struct {
	// Addresses lists the replicas' feed ports as HOST:PORT. Run tries them in turn. Whenever the
	// feed pauses, it keeps a second connection to another one, to notice a failed replica.
	Addresses []string
	// TLS, if not nil, makes the client connect with TLS. Addresses must then name the replicas'
	// ports "itch_tls".
	TLS *tls.Config
	// Username and Password are needed only if the server requires them.
	Username, Password string
	// Session is the id of the feed session to follow, or empty for the current session. Run never
	// changes to another session. It returns ErrNewSession if the replicas have begun a new session
	// and the end of this one was not received.
	Session string
	// From is the feed number of the first message to deliver (default 1). If FromNow is true, Run
	// ignores From and delivers only the messages that are published after its first login.
	From    uint64
	FromNow bool
	// RetryAfter is the pause after Run has tried every address (default 50 ms). The pause doubles
	// with each unsuccessful round, up to RetryAtMost (default 1 s).
	RetryAfter, RetryAtMost time.Duration
	// GiveUpAfter makes Run return an error if it has not been logged in at any replica for this
	// long. By default, Run never gives up.
	GiveUpAfter time.Duration
	// NotServedAfter makes Run return ErrNotServed if all reachable replicas have rejected the next
	// feed number for this long. By default, Run keeps trying.
	NotServedAfter time.Duration
	// Notice, if not nil, is called when a login is accepted, and when a connection fails or is
	// lost.
	Notice func(Notice)
	// Capture, if not nil, gets a copy of every SoupBinTCP packet on the connections over which Run
	// follows the feed. The packets of successive connections follow each other in one stream. A
	// write error ends Run.
	Capture io.Writer
}

const (
	defaultRetryAfter  = 50 * time.Millisecond
	defaultRetryAtMost = time.Second
	dialTimeout        = 2 * time.Second
	// loginTimeout is how long the client waits for the answer to a login before it tries the next
	// server.
	loginTimeout = 3 * time.Second
	// tickInterval is how often the client runs its timers while no data arrives.
	tickInterval = 250 * time.Millisecond
	// receiveBuffer is the size of the read buffer. It holds many packets, and must be large enough
	// for the longest packet.
	receiveBuffer = 256 << 10
)

var (
	// ErrRejected is wrapped by every error for a rejected login.
	ErrRejected = errors.New("login rejected")
	// ErrNotServed means that no replica serves the next feed number. Either the message is no
	// longer kept, or the market was started again from the beginning. The caller can recover with
	// a snapshot.
	ErrNotServed = errors.New("no replica serves the next message")
	errNoAnswer  = errors.New("no answer to the login")
	errEnded     = errors.New("the session ended")
)

// stream holds the state of one call of Soup.Run.
type stream struct {
	soup    *Soup
	core    soupbin.Client
	handler Handler
	// failed is the error of the handler or of Capture. It ends Run.
	failed error
	start  time.Time
	in     []byte
	out    []byte
	// reason is the text of the connection's last debug packet, which may explain a rejected login.
	reason string
	// course has the session to follow, and offer is that of the connection's replica, or nil.
	course course
	offer  *feed.Offer
	// sessionSeen is true if the session is known to have begun. movedOn is true once a replica has
	// offered a later one.
	sessionSeen, movedOn bool
	// answers has each replica's answer to the latest login there. See answers.go.
	answers answers
	// patience has the timeout of the next TLS handshake.
	patience handshake.Patience
	// reader tells the witness what the connection waits for. See witness.go.
	reader progress
}

// Run calls the handler for every message of the feed session. It returns:
//
//   - nil when the session ends;
//   - the context's error when the context ends;
//   - the error of the handler or of Capture, if one of them fails;
//   - ErrNewSession if the replicas have begun a new session, and this session's end was not
//     received;
//   - ErrNotServed if the replicas have rejected the next feed number for the time NotServedAfter;
//   - another error if a setting is invalid, if the time GiveUpAfter has passed, or if all
//     reachable replicas reject the user.
//
// If the connected replica has no new messages while another replica has some, Run changes to that
// other replica. It does so within tens of milliseconds if the connected one is dead or frozen.
func (s *Soup) Run(ctx context.Context, handler Handler) error {
	return s.run(ctx, new(course), handler)
}

// run is Run. If the course has a session, that replaces Soup.Session. When run returns, the course
// has the session that was followed.
func (s *Soup) run(ctx context.Context, c *course, handler Handler) error {
	if len(s.Addresses) == 0 {
		return errors.New("feed client: no address to connect to")
	}
	session, err := sessionNamed(s.Session)
	if err != nil {
		return err
	}
	from := max(s.From, 1)
	if s.FromNow {
		from = 0
	}
	r := &stream{soup: s, course: *c, sessionSeen: !c.session.ID.Blank(), handler: handler, start: time.Now(),
		in: make([]byte, 0, receiveBuffer)}
	if !r.sessionSeen {
		r.course.session.ID = session
	}
	r.core = soupbin.MakeClient(r.course.session.ID, from)
	err = r.run(ctx)
	*c = r.course
	return err
}

// run follows the feed at one address after another, until Run has to return.
func (r *stream) run(ctx context.Context) error {
	pause := cmp.Or(max(r.soup.RetryAfter, 0), defaultRetryAfter)
	lastGood := time.Now()
	r.answers.said = make([]error, len(r.soup.Addresses))
	for at, moved := 0, false; ; at++ {
		place := at % len(r.soup.Addresses)
		address := r.soup.Addresses[place]
		accepted, err := r.followWatched(ctx, place, moved)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case r.failed != nil:
			return r.failed
		case errors.Is(err, errEnded):
			return nil
		case accepted:
			lastGood, r.movedOn = time.Now(), false
			pause = cmp.Or(max(r.soup.RetryAfter, 0), defaultRetryAfter)
		}
		notify(r.soup.Notice, Notice{Kind: Disconnected, Address: address, Number: r.core.NextNumber(), Err: err})
		r.answers.note(place, accepted, err)
		if r.answers.all(errUnauthorized) {
			return errAllRefuseUser
		}
		if refused := r.answers.refused(); refused > 0 {
			if errors.Is(err, errUnavailable) && r.isOver(ctx, address) {
				return fmt.Errorf("feed client: %w; session %s has ended", ErrNewSession, r.core.Session())
			}
			if limit := r.soup.NotServedAfter; limit > 0 && refused > limit {
				return fmt.Errorf("feed client: %w, %d; the last one tried was %s: %v", ErrNotServed,
					r.core.NextNumber(), address, err)
			}
		}
		var behind behindError
		if moved = errors.As(err, &behind); moved {
			at = behind.ahead - 1
			continue
		}
		if limit := r.soup.GiveUpAfter; limit > 0 && time.Since(lastGood) > limit {
			return fmt.Errorf("feed client: no replica sent message %d within %v; the last one, %s: %w",
				r.core.NextNumber(), limit, address, err)
		}
		if (at+1)%len(r.soup.Addresses) == 0 {
			r.patience.NextRound()
			if pause, err = backOff(ctx, pause, r.soup.RetryAtMost); err != nil {
				return err
			}
		}
	}
}

// isOver is called while all replicas reject the next feed number. It reports whether that is
// because a later session has begun. When a replica first offers one, all replicas are tried once
// more, because an earlier rejection may have had another cause.
func (r *stream) isOver(ctx context.Context, address string) bool {
	if r.movedOn || !r.sessionSeen { // without a login, the requested session may not have begun yet
		return r.movedOn
	}
	offer := r.offer
	if offer == nil {
		offer, _ = r.soup.offerAt(ctx, address)
	}
	_, r.movedOn = r.course.later(offer)
	if r.movedOn {
		clear(r.answers.said)
	}
	return false
}

func (r *stream) now() int64 { return int64(time.Since(r.start)) }

// followWatched is follow at the address with the given index, beside a witness. It returns a
// behindError if the witness has ended the connection. The argument moved is true if the previous
// connection has ended in that way.
func (r *stream) followWatched(ctx context.Context, place int, moved bool) (accepted bool, err error) {
	r.offer = nil
	r.reader.set(position{session: r.course.session, next: r.core.NextNumber()})
	w := witness{soup: r.soup, place: place, reader: &r.reader, trustsLogin: moved}
	err = watched(ctx, len(r.soup.Addresses), w.run, func(ctx context.Context) (err error) {
		accepted, err = r.follow(ctx, r.soup.Addresses[place])
		return err
	})
	return accepted, err
}

// follow logs in at one address, and delivers messages until the connection ends. accepted is true
// if the replica accepted the login.
func (r *stream) follow(ctx context.Context, address string) (accepted bool, err error) {
	conn, hangUp, err := logIn(ctx, address, r.soup.TLS,
		r.core.Login(question(), r.soup.Username, r.soup.Password, r.now()), &r.patience)
	if err != nil {
		return false, err
	}
	defer hangUp()
	r.in, r.reason = r.in[:0], ""
	answerBy := time.Now().Add(loginTimeout)
	for {
		conn.SetReadDeadline(time.Now().Add(tickInterval))
		n, err := conn.Read(r.in[len(r.in):cap(r.in)])
		r.in = r.in[:len(r.in)+n]
		if n > 0 {
			r.reader.setBusy()
			took, err := r.take(address)
			accepted = accepted || took
			if err != nil {
				return accepted, err
			}
			r.reader.set(position{session: r.course.session, next: r.core.NextNumber(), accepted: accepted})
		}
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			if r.reason != "" {
				err = fmt.Errorf("%w; the replica says %q", err, r.reason)
			}
			return accepted, err
		}
		if !accepted && time.Now().After(answerBy) {
			return false, errNoAnswer
		}
		r.out, err = r.core.Tick(r.out[:0], r.now())
		if err != nil {
			return accepted, err
		}
		if len(r.out) > 0 {
			if _, err := conn.Write(r.out); err != nil {
				return accepted, err
			}
		}
	}
}

var (
	errUnauthorized  = fmt.Errorf("%w: %s", ErrRejected, soupbin.NotAuthorized)
	errUnavailable   = fmt.Errorf("%w: %s", ErrRejected, soupbin.SessionNotAvailable)
	errAllRefuseUser = fmt.Errorf("feed client: every replica that answers says: %w", errUnauthorized)
)

// rejected returns the error for a login that was rejected with the given reason.
func rejected(reason soupbin.Reason) error {
	switch reason {
	case soupbin.NotAuthorized:
		return errUnauthorized
	case soupbin.SessionNotAvailable:
		return errUnavailable
	}
	return fmt.Errorf("%w: %s", ErrRejected, reason)
}

// take handles all complete packets in r.in, and removes them from the buffer. accepted is true if
// one of them was Login Accepted.
func (r *stream) take(address string) (accepted bool, err error) {
	used := 0
	defer func() { r.in = r.in[:copy(r.in, r.in[used:])] }()
	for {
		e, n, err := r.core.Receive(r.in[used:], r.now())
		if n > 0 && r.soup.Capture != nil {
			_, r.failed = r.soup.Capture.Write(r.in[used : used+n])
			if r.failed != nil {
				return accepted, r.failed
			}
		}
		used += n
		switch {
		case errors.As(err, new(*soupbin.GapError)):
			return accepted, fmt.Errorf("%w: %w", errUnavailable, err)
		case err != nil:
			return accepted, err
		case n == 0:
			return accepted, nil
		}
		switch e.Kind {
		case soupbin.LoginWasAccepted:
			if err := r.course.confirm(r.offer, e.Session); err != nil {
				return false, err
			}
			accepted, r.sessionSeen = true, true
			notify(r.soup.Notice, Notice{Kind: Connected, Address: address, Number: e.Number})
		case soupbin.LoginWasRejected:
			if r.reason != "" {
				return accepted, fmt.Errorf("%w; the replica says %q", rejected(e.Reason), r.reason)
			}
			return accepted, rejected(e.Reason)
		case soupbin.SequencedData:
			r.failed = r.handler(e.Number, e.Message)
			if r.failed != nil {
				return accepted, r.failed
			}
		case soupbin.SessionEnded:
			return accepted, errEnded
		default:
			text := debugText(r.in[used-n : used])
			if offer := feed.ParseOffer(text); offer != nil {
				r.offer = offer
			} else if text != "" {
				r.reason = text
			}
		}
	}
}

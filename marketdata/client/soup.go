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

	"exchange/ouch/soupbin"
)

// Soup follows the feed over SoupBinTCP. Zero settings mean the defaults.
type Soup struct {
	// Addresses of the replicas, HOST:PORT, tried in turn.
	Addresses []string
	// TLS, if not nil, is what the ports (itch_tls, glimpse_tls) are spoken to with.
	TLS *tls.Config
	// Username and Password, where the server asks for them.
	Username, Password string
	// Session wanted; empty: the one now active. Whichever it is, a Run stays in it, and ends with
	// ErrNewSession when the replicas have gone on to another.
	Session string
	// From is the number of the first message wanted (default 1); FromNow wants only what comes
	// after the login.
	From    uint64
	FromNow bool
	// RetryAfter is the pause once every address was tried without success (default 50 ms); it
	// doubles up to RetryAtMost (default 1 s).
	RetryAfter, RetryAtMost time.Duration
	// GiveUpAfter ends Run with an error when no replica took a login for so long (default: never).
	GiveUpAfter time.Duration
	// NotServedAfter ends Run with ErrNotServed when every replica that answers has refused the
	// next number for so long (default: never).
	NotServedAfter time.Duration
	// Notice, if not nil, is told of connections made and lost.
	Notice func(Notice)
	// Capture, if not nil, gets every packet that comes, whole and as it came: a stream of
	// SoupBinTCP, of several connections one after another if it took several. Its error ends Run.
	Capture io.Writer
}

const (
	defaultRetryAfter  = 50 * time.Millisecond
	defaultRetryAtMost = time.Second
	dialTimeout        = 2 * time.Second
	// loginPatience is how long a server may take to answer a login before the next one is tried.
	loginPatience = 3 * time.Second
	// tickInterval is how often the timers are looked at while nothing comes.
	tickInterval = 250 * time.Millisecond
	// receiveBuffer takes many packets at once, and at least the longest one.
	receiveBuffer = 256 << 10
)

var (
	// ErrRejected is wrapped by the error of a login that was refused.
	ErrRejected = errors.New("login rejected")
	// ErrNotServed is a number that no replica serves: it is no longer kept, or the market has
	// begun anew. A snapshot helps.
	ErrNotServed = errors.New("no replica serves the next message")
	errNoAnswer  = errors.New("no answer to the login")
	errEnded     = errors.New("the session ended")
)

// stream is one Run of a Soup.
type stream struct {
	soup    *Soup
	core    soupbin.Client
	handler Handler
	// failed is the handler's error: it ends Run.
	failed error
	start  time.Time
	in     []byte
	out    []byte
	// met: a login was accepted, so that the session is known to have been there.
	met bool
	// answers is what each address said last; see answers.go.
	answers answers
	// silent is since when the connection brings no message; elsewhere looks at the other replicas
	// then.
	silent    time.Time
	elsewhere elsewhere
}

// Run calls the handler with every message until the context ends (its error is returned), the
// session ends (nil), the handler fails (its error), the feed has begun a new session
// (ErrNewSession), or no replica takes a login any more (GiveUpAfter, or all that answer refuse the
// user).
//
// A replica that has no news while another one has some is left: see stale_check.go.
func (s *Soup) Run(ctx context.Context, handler Handler) error {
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
	r := &stream{soup: s, core: soupbin.MakeClient(session, from), handler: handler, start: time.Now(),
		in: make([]byte, 0, receiveBuffer)}
	return r.run(ctx)
}

// run connects to one address after another.
func (r *stream) run(ctx context.Context) error {
	pause := cmp.Or(max(r.soup.RetryAfter, 0), defaultRetryAfter)
	lastGood := time.Now()
	r.answers.said = make([]error, len(r.soup.Addresses))
	for at := 0; ; at++ {
		place := at % len(r.soup.Addresses)
		address := r.soup.Addresses[place]
		accepted, err := r.follow(ctx, address)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case r.failed != nil:
			return r.failed
		case errors.Is(err, errEnded):
			return nil
		case accepted:
			lastGood, pause = time.Now(), cmp.Or(max(r.soup.RetryAfter, 0), defaultRetryAfter)
		}
		notify(r.soup.Notice, Notice{Kind: Disconnected, Address: address, Number: r.core.NextNumber(), Err: err})
		r.answers.note(place, accepted, err)
		if r.answers.all(errUnauthorized) {
			return errAllRefuseUser
		}
		if refused := r.answers.refused(); refused > 0 {
			if r.inAnotherSession(ctx, address) {
				return fmt.Errorf("feed client: %w; session %s has ended", ErrNewSession, r.core.Session())
			}
			if limit := r.soup.NotServedAfter; limit > 0 && refused > limit {
				return fmt.Errorf("feed client: %w, %d; the last one tried was %s", ErrNotServed, r.core.NextNumber(),
					address)
			}
		}
		if errors.Is(err, errBehind) {
			at = r.elsewhere.leave() - 1
			continue
		}
		if limit := r.soup.GiveUpAfter; limit > 0 && time.Since(lastGood) > limit {
			return fmt.Errorf("feed client: no replica sent message %d within %v; the last one, %s: %w",
				r.core.NextNumber(), limit, address, err)
		}
		if (at+1)%len(r.soup.Addresses) == 0 {
			if pause, err = backOff(ctx, pause, r.soup.RetryAtMost); err != nil {
				return err
			}
		}
	}
}

func (r *stream) now() int64 { return int64(time.Since(r.start)) }

// follow is one connection: login, then messages until it breaks.
func (r *stream) follow(ctx context.Context, address string) (accepted bool, err error) {
	conn, hangUp, err := logIn(ctx, address, r.soup.TLS, r.core.Login(nil, r.soup.Username, r.soup.Password, r.now()))
	if err != nil {
		return false, err
	}
	defer hangUp()
	r.in = r.in[:0]
	answerBy := time.Now().Add(loginPatience)
	r.silent = time.Now()
	for {
		conn.SetReadDeadline(time.Now().Add(tickInterval))
		n, err := conn.Read(r.in[len(r.in):cap(r.in)])
		r.in = r.in[:len(r.in)+n]
		if n > 0 {
			took, err := r.take(address)
			accepted = accepted || took
			if err != nil {
				return accepted, err
			}
		}
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return accepted, err
		}
		if !accepted && time.Now().After(answerBy) {
			return false, errNoAnswer
		}
		if accepted && r.behind(ctx, address) {
			return accepted, errBehind
		}
		if r.out, err = r.core.Tick(r.out[:0], r.now()); err != nil {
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

// rejected is the error of a login that was refused.
func rejected(reason soupbin.Reason) error {
	switch reason {
	case soupbin.NotAuthorized:
		return errUnauthorized
	case soupbin.SessionNotAvailable:
		return errUnavailable
	}
	return fmt.Errorf("%w: %s", ErrRejected, reason)
}

// take handles the whole packets that have come.
func (r *stream) take(address string) (accepted bool, err error) {
	used := 0
	defer func() { r.in = r.in[:copy(r.in, r.in[used:])] }()
	for {
		e, n, err := r.core.Receive(r.in[used:], r.now())
		if n > 0 && r.soup.Capture != nil {
			if _, r.failed = r.soup.Capture.Write(r.in[used : used+n]); r.failed != nil {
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
			accepted, r.met = true, true
			notify(r.soup.Notice, Notice{Kind: Connected, Address: address, Number: e.Number})
		case soupbin.LoginWasRejected:
			return accepted, rejected(e.Reason)
		case soupbin.SequencedData:
			r.silent = time.Now()
			if r.failed = r.handler(e.Number, e.Message); r.failed != nil {
				return accepted, r.failed
			}
		case soupbin.SessionEnded:
			return accepted, errEnded
		}
	}
}

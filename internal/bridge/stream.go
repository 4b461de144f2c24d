package bridge

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"exchange/internal/wait"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// stream is the JetStream stream, and what the bridge knows of its end.
type stream struct {
	*Options
	kinds   kinds
	notices *notices

	conn      *nats.Conn
	api       jetstream.JetStream
	inbox     string
	answers   *nats.Subscription
	forbidden atomic.Pointer[error]

	// sequence is the stream's last sequence number, and last the position of the last message that
	// a bridge has published; zero: there is none.
	sequence uint64
	last     position
	// emptied: the stream has had messages, and none of a bridge is left. storedAt is when NATS
	// stored the last one; zero: it no longer knows.
	emptied  bool
	storedAt time.Time
	// lastCluster is the id in that message, if the stream was read for it. cluster gives that of
	// the next messages.
	lastCluster string
	cluster     func() string
	// exists: the stream was seen. batched: it takes many messages for one acknowledgement.
	exists, batched bool
	// window is the stream's duplicate window.
	window time.Duration
	// enabled is when the bridge last tried to enable batches.
	enabled time.Time
}

const (
	// duplicateWindow is short, because the bridge does not rely on it, and NATS keeps each key of
	// the window in memory.
	duplicateWindow = 5 * time.Second
	// mostForeign is how many messages of other publishers may follow the last one of a bridge.
	mostForeign = 10_000
)

// finalError is a failure that no further try can mend. unsettledError is one if it stays the same
// for settleTime.
type (
	finalError     struct{ error }
	unsettledError struct{ error }
)

// look reads sequence and last from the stream, which it creates if it has never seen it. It waits
// for NATS.
func (s *stream) look(ctx context.Context) error {
	var since time.Time
	for previous := ""; ; {
		err := s.lookOnce(ctx)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		if err.Error() != previous {
			previous, since = err.Error(), time.Now()
		}
		final, isFinal := errors.AsType[finalError](err)
		unsettled, isUnsettled := errors.AsType[unsettledError](err)
		switch refused := s.refused(); {
		case refused != nil:
			return refused
		case isFinal:
			return final.error
		case isUnsettled && time.Since(since) >= settleTime:
			return unsettled.error
		case !isUnsettled:
			s.notices.trouble("stream %s cannot be read: %v; trying again", s.Stream, err)
		}
		if err := wait.Sleep(ctx, retryPause); err != nil {
			return err
		}
	}
}

func (s *stream) lookOnce(ctx context.Context) error {
	call, cancel := context.WithTimeout(ctx, natsTimeout)
	defer cancel()
	js, err := s.api.Stream(call, s.Stream)
	switch notFound := errors.Is(err, jetstream.ErrStreamNotFound); {
	case notFound && s.exists:
		return unsettledError{fmt.Errorf("stream %s was deleted; start the bridge again to fill a new one", s.Stream)}
	case notFound:
		js, err = s.create(call)
	case !s.exists && (errors.Is(err, nats.ErrNoResponders) || errors.Is(err, jetstream.ErrJetStreamNotEnabled) ||
		errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount)):
		return unsettledError{usagef("NATS has no JetStream for this user: %v; start nats-server with --jetstream", err)}
	}
	if err != nil {
		return err
	}
	info := js.CachedInfo()
	if info.Cluster != nil && info.Config.Replicas > 1 && info.Cluster.Leader == "" {
		return errors.New("it has no leader")
	}
	if err := s.check(&info.Config); err != nil {
		return finalError{err}
	}
	if !s.exists && s.Copies != 0 && s.Copies != info.Config.Replicas {
		s.notices.note("--stream-replicas %d is not used, because stream %s exists with %d", s.Copies, s.Stream, info.Config.Replicas)
	}
	s.exists, s.window = true, info.Config.Duplicates
	if err := s.findLast(ctx, js); err != nil {
		return err
	}
	s.enableBatches(ctx, info.Config)
	return nil
}

func (s *stream) subjects() (all []string) {
	for _, name := range s.kinds.names() {
		all = append(all, s.Subject+"."+name+".>")
	}
	return all
}

// Codes of JetStream's errors that its client does not name.
const (
	codeInvalidConfig  jetstream.ErrorCode = 10052
	codeSubjectOverlap jetstream.ErrorCode = 10065
	codeNotClustered   jetstream.ErrorCode = 10074
	// codeWrongLastSequence is the form of that error in a NATS cluster.
	codeWrongLastSequence jetstream.ErrorCode = 10164
)

func (s *stream) create(ctx context.Context) (jetstream.Stream, error) {
	c := jetstream.StreamConfig{Name: s.Stream, Description: "Events of an exchange, from: exchange bridge nats",
		Subjects: s.subjects(), Replicas: s.Copies, Duplicates: duplicateWindow, AllowBatchPublish: s.serverHasBatches(),
		Metadata: map[string]string{fromDayKey: s.fromDayNote()}}
	if s.MemoryBytes != 0 {
		c.Storage, c.MaxBytes = jetstream.MemoryStorage, s.MemoryBytes
	}
	if s.Copies == 0 {
		c.Replicas = 3
	}
	js, err := s.api.CreateStream(ctx, c)
	if s.Copies == 0 && codeOf(err) == codeNotClustered {
		c.Replicas = 1
		js, err = s.api.CreateStream(ctx, c)
	}
	switch code := codeOf(err); {
	case code == codeInvalidConfig || code == codeSubjectOverlap || code == codeNotClustered:
		return nil, finalError{usagef("create stream %s: %w; check --subject and --stream-replicas, or create the stream yourself", s.Stream, err)}
	case err != nil:
		return nil, fmt.Errorf("create it with %d replicas: %w", c.Replicas, err)
	}
	s.notices.note("created stream %s for %s; replicas: %d", s.Stream, strings.Join(c.Subjects, " "), c.Replicas)
	return js, nil
}

func codeOf(err error) jetstream.ErrorCode {
	if api, is := errors.AsType[*jetstream.APIError](err); is {
		return api.ErrorCode
	}
	return 0
}

// check refuses a stream from which a bridge could not resume, or that lacks its subjects.
func (s *stream) check(c *jetstream.StreamConfig) error {
	if c.Retention != jetstream.LimitsPolicy || c.NoAck || c.Sealed || c.Mirror != nil {
		return usagef("stream %s does not keep and acknowledge what is published: the bridge needs the retention 'limits', "+
			"and a stream that is neither sealed, a mirror nor without acknowledgements; choose another with --stream", s.Stream)
	}
	for _, subject := range s.subjects() {
		if !slices.ContainsFunc(c.Subjects, func(filter string) bool { return covers(filter, subject) }) {
			return usagef("stream %s does not take the subjects %s: it has %s; check --stream, --subject and --only",
				s.Stream, subject, strings.Join(c.Subjects, " "))
		}
	}
	return nil
}

// covers tells whether a filter matches all subjects of another one, which ends with ">".
func covers(filter, other string) bool {
	words := strings.Split(other, ".")
	for i, word := range strings.Split(filter, ".") {
		if word == ">" {
			return true
		}
		if words[i] == ">" || word != "*" && word != words[i] {
			return false
		}
	}
	return false
}

// findLast goes back from the stream's end to the last message of a bridge. If the stream has
// dropped that message, only a bridge that has seen it knows where to continue.
func (s *stream) findLast(ctx context.Context, js jetstream.Stream) error {
	state := js.CachedInfo().State
	found := func(last position, at uint64) error {
		if at < state.LastSeq && state.LastSeq != s.sequence && state.Msgs > 0 {
			s.notices.trouble("stream %s has messages of another publisher; the bridge skips them", s.Stream)
		}
		s.sequence, s.last = state.LastSeq, last
		return nil
	}
	at := state.LastSeq
	for ; at >= max(state.FirstSeq, 1) && state.Msgs > 0; at-- {
		call, cancel := context.WithTimeout(ctx, natsTimeout)
		m, err := js.GetMsg(call, at)
		cancel()
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			break
		} else if err != nil {
			return err
		}
		if header := m.Header.Get(positionHeader); header != "" {
			last, of, err := parseHeader(header)
			if err != nil {
				return finalError{fmt.Errorf("message %d of stream %s has the unknown position %q; use the program that published it", at, s.Stream, header)}
			} else if of != s.kinds {
				return finalError{usagef("stream %s has %s, and this bridge would publish %s; give the same --only, or another --stream",
					s.Stream, strings.Join(of.names(), ","), strings.Join(s.kinds.names(), ","))}
			}
			s.lastCluster = m.Header.Get(clusterHeader)
			return found(last, at)
		}
		if at == s.sequence && s.last != (position{}) {
			break
		}
		if state.LastSeq-at >= mostForeign {
			return finalError{fmt.Errorf("the last %d messages of stream %s are of other publishers; give the bridge a stream of its own", mostForeign, s.Stream)}
		}
	}
	known, hasOlder := s.last != position{}, state.Msgs > 0 && at >= state.FirstSeq
	unused := at == 0 || at+1 == js.CachedInfo().Config.FirstSeq
	switch {
	case known && at == s.sequence:
		return found(s.last, at)
	case !known && (unused || s.FromDay != "" && !hasOlder):
		if err := s.checkRefillIsAsked(js.CachedInfo()); !unused && err != nil {
			return unsettledError{err}
		}
		s.emptied, s.storedAt = !unused, state.LastTime
		if s.storedAt.Unix() <= 0 {
			s.storedAt = time.Time{}
		}
		return found(position{}, at)
	case known && at < s.sequence:
		return unsettledError{fmt.Errorf("stream %s has lost its messages: it ended with sequence number %d, and now with %d; "+
			"start the bridge again to fill it", s.Stream, s.sequence, state.LastSeq)}
	}
	return unsettledError{fmt.Errorf("stream %s no longer has its last message, %d, so the bridge cannot know where to continue: the "+
		"message was purged or deleted, or has expired. To publish again from the beginning of a day, purge the stream and give --from-day "+
		"with the day of that message or an earlier one, or all",
		s.Stream, at)}
}

// serverHasBatches tells whether the server knows fast batches, which came with NATS 2.14.
func (s *stream) serverHasBatches() bool {
	var major, minor int
	_, _ = fmt.Sscanf(s.conn.ConnectedServerVersion(), "%d.%d", &major, &minor)
	return major > 2 || major == 2 && minor >= 14
}

// enableBatches changes a stream that somebody else has created. Without batches the bridge works,
// but slowly.
func (s *stream) enableBatches(ctx context.Context, c jetstream.StreamConfig) {
	s.batched = c.AllowBatchPublish
	if s.batched || time.Since(s.enabled) < time.Hour {
		return
	}
	s.enabled = time.Now()
	err := fmt.Errorf("they need NATS 2.14, and this is %s", s.conn.ConnectedServerVersion())
	if s.serverHasBatches() {
		call, cancel := context.WithTimeout(ctx, natsTimeout)
		defer cancel()
		c.AllowBatchPublish = true
		_, err = s.api.UpdateStream(call, c)
	}
	s.batched = err == nil
	if s.batched {
		s.notices.note("enabled batches (allow_batched) in stream %s", s.Stream)
	} else {
		s.notices.note("stream %s takes no batches (allow_batched): %v; each message waits for its acknowledgement, which is slow", s.Stream, err)
	}
}

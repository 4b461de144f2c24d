package bridge

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/internal/records"
	"exchange/internal/wait"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// publisher adds the messages of one market to the stream.
type publisher struct {
	*stream
	// standby: the stream had moved on at the last look. sent is the last message that this bridge
	// has sent, which NATS may store long after the answer was due.
	standby bool
	sent    position
	// remembered: NATS has dropped the last batch, whose keys may be in its duplicate window. The
	// next one goes without the header for that.
	remembered bool
	// checked is when the stream's end was last known, reported when the progress was last told.
	checked, reported time.Time
}

// progressEvery is how often a bridge that is behind says so, and what counts as behind.
const progressEvery = 10 * time.Second

// publish returns when the stream has the messages, from this bridge or from another one. It must
// get all messages in order, from before the stream's last one on.
func (p *publisher) publish(ctx context.Context, pending []message) error {
	if time.Since(p.checked) >= checkEvery {
		if err := p.lookAgain(ctx, pending[0].position); err != nil {
			return err
		}
	}
	for {
		for len(pending) > 0 && (pending[0].subject == "" || pending[0].compare(p.last) <= 0) {
			if pending[0].contradicts(p.last) {
				return p.otherLog()
			}
			pending = pending[1:]
		}
		if len(pending) == 0 {
			return ctx.Err()
		}
		if pending[0].contradicts(p.last) {
			return p.otherLog()
		}
		var failure error
		if p.standby {
			wait.Sleep(ctx, standbyPause)
		} else {
			failure = p.send(ctx, pending)
			if failure == nil {
				if p.remembered {
					p.notices.trouble("NATS remembers the keys of messages that stream %s has lost, for its duplicate window; "+
						"the bridge publishes them again without the header %s", p.Stream, jetstream.MsgIDHeader)
				}
				p.checked, p.remembered = time.Now(), false
				p.reportProgress()
				continue
			}
		}
		sequence, last := p.sequence, p.last
		if err := p.lookAgain(ctx, pending[0].position); err != nil {
			return err
		}
		switch {
		case p.last != last:
			p.remembered = false
			p.standby = true
			if p.last.compare(p.sent) > 0 {
				p.notices.trouble("another bridge publishes to stream %s; this one stands by", p.Stream)
			}
		case p.standby:
			p.standby = false
		case p.sequence == sequence:
			if err := p.refused(); err != nil {
				return err
			}
			if !p.remembered && (errors.Is(failure, errPartly) || slices.Contains(codesOfOrder, codeOf(failure))) {
				p.remembered = p.window > duplicateWindow
				if p.remembered { // a short window is waited out
					continue
				}
				failure = fmt.Errorf("%w; NATS may remember the keys for its duplicate window of %v", failure, p.window)
			}
			p.notices.trouble("stream %s takes no message: %v; trying again", p.Stream, failure)
			wait.Sleep(ctx, retryPause)
		}
	}
}

// lookAgain reads the stream's end. If that has moved to a position which the market has passed,
// NATS has lost messages, or another bridge has begun the stream with an earlier day.
func (p *publisher) lookAgain(ctx context.Context, next position) error {
	before := p.last
	if err := p.look(ctx); err != nil {
		return err
	}
	p.checked = time.Now()
	if p.last != before && p.last.compare(next) < 0 {
		return fmt.Errorf("stream %s now ends with entry %d, which the bridge has passed: %w", p.Stream, p.last.entry, records.ErrStale)
	}
	return nil
}

func (p *publisher) otherLog() error {
	return fmt.Errorf("stream %s does not match this log: its last message is from entry %d, of %s, and the cluster has no such entry. "+
		"The stream belongs to another cluster, or has events that a restore or a recovery gave up; nothing was added. "+
		"Begin a new stream with --stream and --subject, or delete this one",
		p.Stream, p.last.entry, time.Unix(0, p.last.time).UTC().Format(time.RFC3339))
}

func (p *publisher) reportProgress() {
	if at := time.Unix(0, p.last.time); time.Since(at) > progressEvery && time.Since(p.reported) > progressEvery {
		if !p.reported.IsZero() {
			p.notices.note("catching up: published up to entry %d, of %s", p.last.entry, at.UTC().Format(time.RFC3339))
		}
		p.reported = time.Now()
	}
}

// The operations of a fast batch, which stand in the reply subject of each of its messages.
const (
	batchStart  = "0"
	batchAppend = "1"
	batchCommit = "2"
)

// send publishes some of the first messages, and moves the stream's end if all are acknowledged.
//
// Each message names the sequence number before it. That alone would not allow many to be under
// way: if a foreign message took the place of one, the next one would fit again. But in a fast
// batch with the mode "fail", NATS stores nothing behind a message that is refused or lost.
func (p *publisher) send(ctx context.Context, pending []message) error {
	most, batch := 1, make([]*message, 0, min(len(pending), batchMessages))
	if p.batched {
		most = batchMessages
	}
	for i := 0; i < len(pending) && len(batch) < most; i++ {
		if pending[i].subject != "" {
			batch = append(batch, &pending[i])
		}
	}
	p.sent = batch[len(batch)-1].position
	id := p.inbox + strings.TrimPrefix(nats.NewInbox(), nats.InboxPrefix)
	flow := id + "." + strconv.Itoa(batchMessages/4) + ".fail."
	var key, expected, position [1]string
	out := nats.Msg{Header: nats.Header{jetstream.MsgIDHeader: key[:], jetstream.ExpectedLastSeqHeader: expected[:],
		positionHeader: position[:]}}
	if p.remembered { // the expected sequence number alone keeps each event single
		delete(out.Header, jetstream.MsgIDHeader)
	}
	if id := p.cluster(); id != "" {
		out.Header.Set(clusterHeader, id)
	}
	var text []byte
	for i, m := range batch {
		operation := batchAppend
		if i == len(batch)-1 {
			operation = batchCommit
		} else if i == 0 {
			operation = batchStart
		}
		out.Subject, out.Data, out.Reply = m.subject, m.body, id
		if len(batch) > 1 {
			out.Reply = flow + strconv.Itoa(i+1) + "." + operation + ".$FI"
		}
		text = m.appendHeader(text[:0], p.kinds)
		key[0], expected[0], position[0] = p.messageID(m), strconv.FormatUint(p.sequence+uint64(i), 10), string(text)
		if err := p.conn.PublishMsg(&out); err != nil {
			return err
		}
	}
	if err := p.awaitAck(ctx, id, uint64(len(batch))); err != nil {
		return err
	}
	p.sequence, p.last = p.sequence+uint64(len(batch)), p.sent
	return nil
}

// messageID returns the id by which NATS drops duplicates, also in a stream that merges several
// clusters. Those have the same keys, but their own subjects. At most one has the default subject,
// whose readers keep the plain key.
func (p *publisher) messageID(m *message) string {
	if p.Subject == DefaultSubject {
		return m.key
	}
	return p.Subject + ":" + m.key
}

var errPartly = errors.New("NATS has stored only a part, or has seen the keys before")

// codesOfOrder are JetStream's errors for a message that does not follow the stream's last one, as
// when NATS has dropped the message before it as a duplicate.
var codesOfOrder = []jetstream.ErrorCode{jetstream.JSErrCodeStreamWrongLastSequence, codeWrongLastSequence}

// awaitAck reads the answers to a batch, and passes over those to earlier ones.
func (p *publisher) awaitAck(ctx context.Context, id string, count uint64) error {
	for ctx.Err() == nil {
		m, err := p.answers.NextMsg(natsTimeout)
		if err != nil {
			return err
		}
		if !strings.HasPrefix(m.Subject, id) {
			continue
		}
		var answer struct {
			Type      string              `json:"type"` // "ack" is about a part of the batch
			Error     *jetstream.APIError `json:"error"`
			Stream    string              `json:"stream"`
			Sequence  uint64              `json:"seq"`
			Count     uint64              `json:"count"`
			Duplicate bool                `json:"duplicate"`
		}
		switch err := json.Unmarshal(m.Data, &answer); {
		case err != nil:
			return fmt.Errorf("the answer %q is not of JetStream", m.Data)
		case answer.Error != nil:
			return answer.Error
		case answer.Type == "ack":
		case answer.Type != "" || answer.Duplicate || answer.Stream != p.Stream || max(answer.Count, 1) != count ||
			answer.Sequence != p.sequence+count:
			return errPartly
		default:
			return nil
		}
	}
	return ctx.Err()
}

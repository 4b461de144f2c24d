package bridge

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// A stream whose messages were purged or have expired no longer shows where it ended. An operator
// may fill it again with --from-day, which repeats events under new sequence numbers. A supervisor
// that restarts the bridge with its usual flags must not do that. NATS does not tell a purge from
// an expiry, so each bridge notes its --from-day in the stream's metadata, and only another value
// counts as an operator's request.

const (
	fromDayKey = "exchange.from_day"
	// noFromDay is noted for a bridge without the flag.
	noFromDay = "(none)"
)

func (s *stream) fromDayNote() string { return cmp.Or(s.FromDay, noFromDay) }

// checkRefillIsAsked returns an error unless an operator wants an emptied stream to be filled
// again. A stream without a note counts as purged, unless its max_age explains why it is empty.
func (s *stream) checkRefillIsAsked(info *jetstream.StreamInfo) error {
	noted, maxAge := info.Config.Metadata[fromDayKey], info.Config.MaxAge
	var advice string
	switch {
	case s.emptied: // this bridge has decided already, and may have noted its own flag since
		return nil
	case noted == s.FromDay:
		advice = "start the bridge once with another --from-day than before: the day of that message or an earlier " +
			"one, as a date or a feed session"
	case noted == "" && maxAge > 0 && time.Since(info.State.LastTime) >= maxAge:
		advice = "remove the stream's max_age, start the bridge, and set max_age again"
	default:
		return nil
	}
	return fmt.Errorf("stream %s no longer has its last message, %d, which has expired or was purged, and "+
		"--from-day %s would repeat events under new sequence numbers. If the stream's readers drop repeated "+
		"keys, %s", s.Stream, info.State.LastSeq, s.FromDay, advice)
}

// noteFromDay writes this bridge's --from-day into the stream's metadata. The bridge also works
// without the permission to do that.
func (s *stream) noteFromDay(ctx context.Context) {
	call, cancel := context.WithTimeout(ctx, natsTimeout)
	defer cancel()
	js, err := s.api.Stream(call, s.Stream)
	if err == nil {
		c := js.CachedInfo().Config
		if c.Metadata[fromDayKey] == s.fromDayNote() {
			return
		}
		if c.Metadata == nil {
			c.Metadata = map[string]string{}
		}
		c.Metadata[fromDayKey] = s.fromDayNote()
		_, err = s.api.UpdateStream(call, c)
	}
	if err != nil && ctx.Err() == nil && s.FromDay != "" {
		s.notices.note("--from-day cannot be noted in the metadata of stream %s: %v; remove the flag once the stream "+
			"has messages, so that no restart fills an emptied stream again", s.Stream, err)
	}
}

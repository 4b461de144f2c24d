package bridge

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// A stream whose messages were purged or have expired no longer shows where it ended. An operator
// may fill it again with --from-day, which repeats events under new sequence numbers. A supervisor
// that restarts the bridge with its usual flags must not do that. NATS does not tell a purge from
// an expiry, so each bridge adds its --from-day to a list in the stream's metadata. Only a value
// that is not in the list counts as an operator's request, because the bridges of one stream may
// have different flags.

const (
	fromDayKey = "exchange.from_day"
	// noFromDay is noted for a bridge without the flag.
	noFromDay = "(none)"
	// mostNotes bounds the list, which drops its oldest value then.
	mostNotes = 64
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
	case slices.Contains(strings.Fields(noted), s.FromDay):
		advice = "start the bridge once with another --from-day than before (" + noted + "): the day of that " +
			"message or an earlier one, as a date or a feed session"
	case noted == "" && maxAge > 0 && time.Since(info.State.LastTime) >= maxAge:
		advice = "remove the stream's max_age, start the bridge, and set max_age again"
	default:
		return nil
	}
	return fmt.Errorf("stream %s no longer has its last message, %d, which has expired or was purged, and "+
		"--from-day %s would repeat events under new sequence numbers. If the stream's readers drop repeated "+
		"keys, %s", s.Stream, info.State.LastSeq, s.FromDay, advice)
}

// noteFromDay adds this bridge's --from-day to the stream's metadata. The bridge also works
// without the permission to do that.
func (s *stream) noteFromDay(ctx context.Context) {
	call, cancel := context.WithTimeout(ctx, natsTimeout)
	defer cancel()
	js, err := s.api.Stream(call, s.Stream)
	if err == nil {
		c := js.CachedInfo().Config
		notes := strings.Fields(c.Metadata[fromDayKey])
		if slices.Contains(notes, s.fromDayNote()) {
			return
		}
		if c.Metadata == nil {
			c.Metadata = map[string]string{}
		}
		notes = append(notes, s.fromDayNote())
		c.Metadata[fromDayKey] = strings.Join(notes[max(0, len(notes)-mostNotes):], " ")
		_, err = s.api.UpdateStream(call, c)
	}
	if err != nil && ctx.Err() == nil && s.FromDay != "" {
		s.notices.note("--from-day cannot be noted in the metadata of stream %s: %v; remove the flag once the stream "+
			"has messages, so that no restart fills an emptied stream again", s.Stream, err)
	}
}

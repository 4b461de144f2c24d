package state

import (
	"slices"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/store/reports"
)

// A command with very many events does not make the replica look dead to the others: it beats while
// it files them.
func TestFilingManyEventsBeats(t *testing.T) {
	o := emptyOutbox()
	beats, filed := 0, uint64(0)
	o.Beat = func() {
		if last, _ := o.Reports.Last(3); last < filed+beatEvery/2 {
			t.Errorf("a beat after %d events, and the one before after %d", last, filed)
		} else {
			filed = last
		}
		beats++
	}
	events := make([]book.Event, 10*beatEvery)
	for i := range events {
		events[i] = book.Event{Kind: book.Accepted, Session: 3, OutSeq: uint64(i) + 1}
	}
	o.file(events)
	if beats != 10 {
		t.Errorf("%d beats", beats)
	}
}

// No firm learns of its own order before the feed's subscribers can.
func TestFeedIsToldBeforeTheOwner(t *testing.T) {
	o := emptyOutbox()
	var told []string
	f, err := o.Feed.FollowExpress(func() bool { told = append(told, "feed"); return true }, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	f.Arm()
	o.file([]book.Event{{Kind: book.SystemEventOccurred, Session: 3, OutSeq: 1, Feed: 'S', FeedSeq: 1, Code: 'O'}})
	o.Flush(func(sessions []uint16) {
		if slices.Equal(sessions, []uint16{3}) {
			told = append(told, "owner")
		}
	})
	if !slices.Equal(told, []string{"feed", "owner"}) {
		t.Errorf("told: %v", told)
	}
}

func emptyOutbox() *Outbox {
	return new(NewOutbox(new(config.Default()), reports.New(1<<16), nil))
}

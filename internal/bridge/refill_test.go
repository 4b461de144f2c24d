package bridge

import (
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

func TestRefillsAPurgedStreamWithinItsDuplicateWindow(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.create(jetstream.StreamConfig{Duplicates: time.Hour})
	s.trade(3)
	b := s.start()
	s.equal("all")
	b.stop()
	must(t, s.stream().Purge(t.Context()))
	s.trade(2)
	s.options.FromDay = "today"
	b = s.start()
	s.equal("all")
	b.says("are repeated, with their old keys")
	b.says("duplicate window")
}

// A supervisor starts the bridge with the same flags on a later day, when its stream is empty.
func TestRefillsNoStreamWithAGap(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.options.FromDay = "today"
	s.trade(1)
	b := s.start()
	s.equal("all")
	b.stop()
	s.trade(2)
	s.now = time.Now().Add(24 * time.Hour) // after the time at which NATS has stored the messages
	s.newDay("DAY2")
	s.trade(1)
	must(t, s.stream().Purge(t.Context()))
	s.start().fails("To publish them, give --from-day DAY1")
	s.options.FromDay = "DAY1"
	s.start()
	s.equal("all")
}

func TestANewStreamMayBeginWithAnySequenceNumber(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.create(jetstream.StreamConfig{FirstSeq: 1000})
	s.trade(2)
	s.start()
	s.equal("all")
}

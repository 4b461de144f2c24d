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

func TestANewStreamMayBeginWithAnySequenceNumber(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.create(jetstream.StreamConfig{FirstSeq: 1000})
	s.trade(2)
	s.start()
	s.equal("all")
}

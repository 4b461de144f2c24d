package bridge

import (
	"os"
	"regexp"
	"slices"
	"strings"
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

// The streams that the manual recommends for heavy load must have every kind of event once.
func TestTheManualsStreamsHaveAllKinds(t *testing.T) {
	manual, err := os.ReadFile("../../docs/connect/bridge.md")
	must(t, err)
	var got []string
	for _, line := range regexp.MustCompile(`(?m)^exchange bridge nats .* --only (\S+)$`).FindAllSubmatch(manual, -1) {
		got = append(got, strings.Split(string(line[1]), ",")...)
	}
	slices.Sort(got)
	if want := slices.Sorted(slices.Values(KindNames)); !slices.Equal(got, want) {
		t.Errorf("the streams have %v, want %v", got, want)
	}
}

func TestARestartRepeatsNothingAfterABridgeWithOtherFlags(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	for _, from := range []string{"all", "today", ""} {
		s.options.FromDay = from
		s.trade(1)
		b := s.start()
		s.equal("all")
		b.stop()
	}
	must(t, s.stream().Purge(t.Context()))
	for _, from := range []string{"all", "today"} {
		s.options.FromDay = from
		s.start().fails("another --from-day than before (all today (none))")
	}
	if n := s.stream().CachedInfo().State.Msgs; n != 0 {
		t.Errorf("%d messages are repeated", n)
	}
}

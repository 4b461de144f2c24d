//go:build long

package bridge

import (
	"strings"
	"testing"
	"time"

	"exchange/internal/bridge/natstest"

	"github.com/nats-io/nats.go/jetstream"
)

func TestPublishesOnlyLastingEntries(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.trade(5)
	trades, orders := s.export("all")
	s.replica.held.Store(s.at.Index)
	s.trade(5)
	s.snapshot()
	b := s.start()
	s.has(trades, orders)
	b.says("it has no new entries")
	s.has(trades, orders)
	s.replica.held.Store(0)
	s.equal("all")
}

func TestPurgedAndDeletedStreams(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.trade(5)
	b := s.start()
	s.equal("all")

	// A bridge that runs knows where it is.
	s.newDay("DAY2")
	natstest.Await(t, "the new day", func() error {
		_, err := s.stream().GetLastMsgForSubject(t.Context(), "exchange.days.DAY2")
		return err
	})
	s.trade(1)
	s.equal("all")
	trades, orders := s.export("all")
	must(t, s.stream().Purge(t.Context()))
	s.trade(5)
	moreTrades, moreOrders := s.export("all")
	s.has(moreTrades[len(trades):], moreOrders[len(orders):])
	b.stop()

	must(t, s.stream().Purge(t.Context()))
	s.start().fails("cannot know where to continue")
	s.options.FromDay = "today"
	b = s.start()
	s.equal("DAY2")

	must(t, s.js.DeleteStream(t.Context(), DefaultStream))
	s.trade(1)
	b.fails("was deleted")
}

// The user has the permissions that docs/connect/bridge.md lists, but may not enable batches.
func TestCredentialsAndPermissions(t *testing.T) {
	t.Parallel()
	server := natstest.Start(t, `authorization { users: [ {user: admin, password: a},
		{user: bridge, password: hidden, permissions: {subscribe: "_INBOX.>", publish: ["exchange.>",
			"$JS.API.STREAM.INFO.EXCHANGE", "$JS.API.STREAM.MSG.GET.EXCHANGE"]}},
		{user: reader, password: r, permissions: {publish: "$JS.API.>"}} ] }`)
	s := &scene{server: server, venue: newVenue(t, firstMorning), js: natstest.Connect(t, "nats://admin:a@"+server.Address)}
	s.options.Replicas = []string{s.venue.replica().URL}
	s.create(jetstream.StreamConfig{})
	s.trade(20)

	s.options.URL = "nats://bridge:wrong@" + server.Address
	b := s.start()
	b.fails("Authorization Violation")
	if strings.Contains(b.err.Error(), "wrong") {
		t.Errorf("the error has the password: %v", b.err)
	}
	s.options.URL = "nats://bridge:hidden@" + server.Address
	b = s.start()
	b.says("takes no batches")
	s.equal("all")
	b.stop()
	s.trade(1)
	s.options.URL = "nats://reader:r@" + server.Address
	s.start().fails("Permissions Violation")
}

// An operator asks to refill an emptied stream from a day that began after its last message.
func TestRefillsNoStreamWithAGap(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.trade(1)
	b := s.start()
	s.equal("all")
	b.stop()
	s.trade(2)
	s.now = time.Now().Add(24 * time.Hour) // after the time at which NATS has stored the messages
	s.newDay("DAY2")
	s.trade(1)
	must(t, s.stream().Purge(t.Context()))
	s.options.FromDay = "today"
	s.start().fails("To publish them, give --from-day DAY1")
	s.options.FromDay = "DAY1"
	s.start()
	s.equal("all")
}

// A supervisor restarts the bridge with its usual flags after the stream has lost its messages.
func TestARestartRepeatsNothing(t *testing.T) {
	t.Parallel()
	for _, ownStream := range []bool{false, true} {
		s := newScene(t)
		if ownStream {
			s.create(jetstream.StreamConfig{})
		}
		s.options.FromDay = "all"
		s.trade(1)
		b := s.start()
		s.equal("all")
		b.stop()
		must(t, s.stream().Purge(t.Context()))
		s.start().fails("start the bridge once with another --from-day")
		if n := s.stream().CachedInfo().State.Msgs; n != 0 {
			t.Fatalf("%d messages are repeated", n)
		}
		s.options.FromDay = "DAY1"
		s.start()
		s.equal("all")
	}
}

// A bridge of an earlier release, or one without the permission, has noted no --from-day.
func TestAnExpiredStreamWithoutANoteIsNotRefilled(t *testing.T) {
	s := &stream{Options: &Options{FromDay: "all"}}
	info := &jetstream.StreamInfo{State: jetstream.StreamState{LastTime: time.Now().Add(-48 * time.Hour)}}
	for maxAge, refused := range map[time.Duration]bool{0: false, 24 * time.Hour: true, 72 * time.Hour: false} {
		info.Config.MaxAge = maxAge
		if err := s.checkRefillIsAsked(info); (err != nil) != refused {
			t.Errorf("max_age %v: %v", maxAge, err)
		}
	}
}

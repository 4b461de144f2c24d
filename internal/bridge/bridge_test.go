package bridge

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/bridge/natstest"
	"exchange/internal/records"

	"github.com/nats-io/nats.go/jetstream"
)

// A bridge that starts from any snapshot makes the same messages as one that has seen everything.
func TestResumesWithTheSameMessages(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	for _, day := range []string{"DAY2", "DAY3", "DAY4"} {
		s.trade(25)
		s.decide(s.order(1, book.Buy, 3))
		s.snapshot()
		b := s.start()
		s.equal("all")
		b.stop()
		s.newDay(day)
	}
	s.trade(1)
	b := s.start()
	inPieces := s.equal("all")
	b.stop()

	must(t, s.js.DeleteStream(t.Context(), DefaultStream))
	s.start()
	if whole := s.equal("all"); !slices.Equal(whole, inPieces) {
		t.Errorf("one bridge has published %d messages, and four in turn %d, or others", len(whole), len(inPieces))
	}
}

// The stream may end in the middle of a command, and outside of the duplicate window.
func TestResumesWithinACommand(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.trade(3)
	s.newDay("DAY2")
	s.trade(1)
	s.create(jetstream.StreamConfig{MaxMsgs: 1, Discard: jetstream.DiscardNew, Duplicates: 100 * time.Millisecond})
	config := s.stream().CachedInfo().Config
	for ; config.MaxMsgs < 50; config.MaxMsgs += 7 {
		_, err := s.js.UpdateStream(t.Context(), config)
		must(t, err)
		if config.MaxMsgs < 40 {
			b := s.start()
			b.says("maximum messages exceeded")
			b.stop()
		}
	}
	config.MaxMsgs = -1
	_, err := s.js.UpdateStream(t.Context(), config)
	must(t, err)
	s.start()
	s.equal("all")
}

// Foreign messages come all the time, so that some take the place of a message that is under way.
func TestTwoBridgesAndAForeignPublisher(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.create(jetstream.StreamConfig{Duplicates: 100 * time.Millisecond})
	first := s.start()
	s.start()
	var foreign sync.WaitGroup
	foreign.Go(func() {
		for range 300 {
			_, _ = s.js.Publish(t.Context(), "exchange.other", []byte("hello"))
			time.Sleep(time.Millisecond)
		}
	})
	for range 30 {
		s.trade(20)
		time.Sleep(10 * time.Millisecond)
	}
	foreign.Wait()
	s.equal("all")
	first.stop()
	s.trade(10)
	s.equal("all")
}

func TestLeavesAReplicaThatLeadsOrDies(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	second, third := s.venue.replica(), s.venue.replica()
	for _, r := range []*replica{s.replica, second, third} {
		r.members = []string{s.replica.URL, second.URL, third.URL}
	}
	s.replica.leads.Store(true) // the only one that the bridge is given
	s.start()
	s.trade(5)
	s.equal("all")
	third.leads.Store(true)
	natstest.Await(t, "a request", func() error { return unless(second.served.Load() > 0, "none") })
	second.stop()
	third.leads.Store(false)
	s.trade(5)
	s.equal("all")
	if n := s.replica.served.Load(); n != 0 {
		t.Errorf("the leader has served %d requests", n)
	}
}

func TestAGapIsFilledByAnyReplicaOrStopsTheBridge(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	whole := newVenue(t, firstMorning)
	both := func(do func(*venue)) {
		do(s.venue)
		do(whole)
	}
	both(func(v *venue) { v.trade(5) })
	b := s.start()
	before := s.equal("all")
	b.stop()
	both(func(v *venue) {
		v.trade(5)
		v.fillSegment()
		v.snapshot()
		v.trade(5)
	})
	must(t, s.journal.Prune(1, s.at.Index))

	s.start().fails("no replica can give it")
	if n := s.stream().CachedInfo().State.Msgs; n != uint64(len(before)) {
		t.Fatalf("the stream has %d messages, and had %d", n, len(before))
	}

	leader := whole.replica()
	leader.leads.Store(true)
	s.options.Replicas = append(s.options.Replicas, leader.URL)
	s.start()
	s.has(whole.export("all"))
}

func TestRefusesTheStreamOfAnotherLog(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.trade(200)
	b := s.start()
	before := s.equal("all")

	// A restore: the same beginning, and then later commands in fewer entries.
	restored := newVenue(t, firstMorning)
	restored.trade(50)
	restored.now = restored.now.Add(time.Hour)
	restored.trade(10)
	restored.sync()
	s.replica.venue.Store(restored)
	b.fails("does not match this log")

	// Another cluster, with more entries and an earlier clock.
	other := newVenue(t, firstMorning.Add(-time.Hour))
	other.trade(400)
	other.sync()
	s.replica.venue.Store(other)
	s.start().fails("does not match this log")
	if n := s.stream().CachedInfo().State.Msgs; n != uint64(len(before)) {
		t.Errorf("the stream has %d messages, and had %d", n, len(before))
	}
}

// A restore that has lost no published event continues the stream. Commands have numbers that were
// used before, so their keys get the suffix of the ExecIDs, also in a bridge that starts later.
func TestKeysAfterARestore(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.trade(1)
	s.decide(book.Command{Kind: book.Tick, Code: book.NewHistory, InSeq: uint64(s.now.UnixNano())})
	restored := records.History{Command: s.market.Index(), Began: time.Unix(0, s.now.UnixNano()).Add(-time.Millisecond)}
	s.replica.histories = []records.History{restored}
	s.snapshot()
	var trades []natstest.Message
	for want := 2; want <= 3; want++ {
		s.trade(1)
		b := s.start()
		natstest.Await(t, "the trade", func() error {
			all, err := natstest.Read(s.js, DefaultStream)
			trades = slices.DeleteFunc(all, func(m natstest.Message) bool { return m.Subject != "exchange.trades.ABC" })
			return cmp.Or(err, unless(len(trades) == want, "it is missing"))
		})
		b.stop()
	}
	for i, m := range trades {
		suffix, session := records.ExecIDSuffix(restored.Began), records.ServedAs("DAY1", restored.Began)
		if strings.HasSuffix(m.Key, suffix) != (i > 0) || strings.Contains(m.Body, session) != (i > 0) {
			t.Errorf("trade %d is %s; the restore has the suffix %s and the session %s", i+1, m.Body, suffix, session)
		}
	}
}

// NATS returns from an older copy of its files, as after a power cut, while nobody trades.
func TestPublishesAgainWhatNATSHasLost(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.trade(5)
	s.start()
	s.equal("all")
	s.server.Kill()
	must(t, os.CopyFS(s.server.Store+"-old", os.DirFS(s.server.Store)))
	s.server.Restart()
	s.trade(5)
	s.equal("all")
	s.server.Kill()
	must(t, os.RemoveAll(s.server.Store))
	must(t, os.Rename(s.server.Store+"-old", s.server.Store))
	s.server.Restart()
	s.decide(book.Command{Kind: book.Tick})
	s.equal("all")
}

func TestBeginsAtAnyKeptDay(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	for _, day := range []string{"DAY2", "DAY3"} {
		s.trade(5)
		s.decide(s.order(1, book.Buy, 1))
		s.snapshot()
		s.newDay(day)
	}
	s.trade(5)
	s.sync()
	for from, days := range map[string]string{"all": "all", "2020-01-01": "all", "DAY2": "DAY2 DAY3", "2021-03-02": "DAY2 DAY3",
		"yesterday": "DAY2 DAY3", "today": "DAY3"} {
		s.options.FromDay = from
		b := s.start()
		all := s.equal(strings.Fields(days)...)
		if !strings.Contains(all[0].Body, "start-of-messages") || natstest.Rows(all, "exchange.reference.sessions") == "" {
			t.Errorf("from %s, the stream begins with %s, or has no sessions", from, all[0].Body)
		}
		b.stop()
		must(t, s.js.DeleteStream(t.Context(), DefaultStream))
	}
	s.fillSegment()
	s.snapshot()
	s.trade(1)
	s.sync()
	must(t, s.journal.Prune(1, s.at.Index))
	for from, text := range map[string]string{"DAY2": "do not keep that day", "yesterday": "do not keep that day",
		"2021-03-02": "do not keep that day", "today": "lack the beginning", "2999-01-01": "has not come yet", "2021-02-30": "no such date"} {
		s.options.FromDay = from
		s.start().fails(text)
	}
}

func TestUnfitStreamsAndOptions(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	for text, c := range map[string]jetstream.StreamConfig{
		"needs the retention 'limits'":                 {Retention: jetstream.WorkQueuePolicy},
		"does not take the subjects exchange.orders.>": {Subjects: []string{"exchange.trades.>", "exchange.orders.*"}},
	} {
		s.create(c)
		s.start().fails(text)
		must(t, s.js.DeleteStream(t.Context(), DefaultStream))
	}
	s.trade(5)
	trades, _ := s.export("all")
	s.options.Only = []string{"trades"}
	b := s.start()
	if all := s.has(trades, ""); len(all) != 5 {
		t.Errorf("with only trades, the stream has %d messages", len(all))
	}
	b.stop()
	config := s.stream().CachedInfo().Config
	config.Subjects = []string{"exchange.>"}
	_, err := s.js.UpdateStream(t.Context(), config)
	must(t, err)
	good := s.options
	for text, change := range map[string]func(*Options){
		"give the same --only":  func(o *Options) { o.Only = nil },
		"choose from trades":    func(o *Options) { o.Only = []string{"quotes"} },
		"subjects overlap":      func(o *Options) { o.Stream = "SECOND" },
		"use words of letters":  func(o *Options) { o.Subject = "a.*" },
		"is not a NATS address": func(o *Options) { o.URL = "http://" + s.server.Address },
		"no such file":          func(o *Options) { o.CredentialsFile = "missing.creds" },
	} {
		s.options = good
		change(&s.options)
		s.start().fails(text)
	}
}

// BenchmarkTrades publishes a backlog. Each trade has two orders, so four order events.
func BenchmarkTrades(b *testing.B) {
	for name, perTrade := range map[string]int{"trades": 1, "trades,orders": 5} {
		b.Run(name, func(b *testing.B) {
			s := newScene(b)
			s.trade(b.N)
			s.sync()
			s.options.Only, checkEvery = strings.Split(name, ","), time.Second
			used := func() time.Duration {
				var usage syscall.Rusage
				must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
				return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
			}
			s.start().says("reading replica") // its market is made
			before := used()
			b.ResetTimer()
			for stored := uint64(0); stored < uint64(perTrade*b.N); time.Sleep(200 * time.Millisecond) {
				if stream, err := s.js.Stream(b.Context(), DefaultStream); err == nil {
					stored = stream.CachedInfo().State.Msgs
				}
			}
			b.StopTimer()
			b.ReportMetric(float64(used()-before)/float64(b.N), "bridge-ns/trade")
			b.ReportMetric(float64(s.stream().CachedInfo().State.Bytes)/float64(b.N), "bytes/trade")
			s.server.Kill()
			b.ReportMetric(float64(s.server.Used())/float64(b.N), "nats-ns/trade")
		})
	}
}

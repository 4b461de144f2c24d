//go:build long

package endtoend

import (
	"context"
	"fmt"
	"testing"
	"time"

	"exchange/book"
	"exchange/connect"
	"exchange/fix"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/logon"
	"exchange/internal/testnet"
	"exchange/internal/testprogram"
)

const (
	burstInstruments, burstTries = 100, 30
	// The maker's protection trips at protectedQuotes times burstSize.
	burstSize, protectedQuotes = 10, 5
)

// A taker sends an order against each of a maker's 100 offers, without waiting for an answer. The
// maker does not react at all, and exactly five of its quotes are filled. In the second half of the
// tries, the leader is killed in the burst: before, at or after the trip.
func TestABurstFillsOnlyTheProtectedQuotes(t *testing.T) {
	v := startBurstVenue(t)
	// The maker's replica has no vote, and is never killed. So its quotes need no move in time.
	addresses := new(v.Describe()).Addresses(cluster.Replica.FIXAddress)
	maker, taker := v.logOn("MAKER", addresses[3:]), v.logOn("TAKER", addresses[:3])
	quotes := fix.Quotes{ID: []byte("all"), ResetProtection: true}
	for n := range burstInstruments {
		quotes.Entries = append(quotes.Entries, fix.Quote{Symbol: []byte(burstSymbol(n)),
			BidPx: 9_0000, BidSize: burstSize, OfferPx: 10_0000, OfferSize: burstSize})
	}
	for try := range 2 * burstTries {
		leader := v.awaitTrades(try * protectedQuotes)
		maker.Do(func(i *fix.Initiator, now int64) { i.MassQuote(now, &quotes) })
		maker.expect(try, burstAnswers{acknowledged: 1})

		buy := func(from, to int) {
			taker.Do(func(i *fix.Initiator, now int64) {
				for n := from; n < to; n++ {
					i.NewOrderSingle(now, &fix.Order{ClOrdID: fmt.Appendf(nil, "%d-%d", try, n), Side: book.Buy,
						Symbol: []byte(burstSymbol(n)), TIF: book.ImmediateOrCancel, Price: 10_0000, Qty: burstSize})
				}
			})
		}
		kills, early := try >= burstTries, 0
		if kills {
			early = 1 + try%(2*protectedQuotes)
			buy(0, early)
			if try/(2*protectedQuotes)%2 == 1 { // The next leader must then know the count of these fills.
				taker.await(min(early, protectedQuotes))
			}
			_, err := v.Kill(leader, true)
			v.check(err)
		}
		buy(early, burstInstruments)
		taker.expect(try, burstAnswers{filled: protectedQuotes, cancelled: burstInstruments - protectedQuotes})
		maker.expect(try, burstAnswers{filled: protectedQuotes, tripped: 2*burstInstruments - protectedQuotes})
		if kills {
			v.check(v.Restart(leader))
		}
	}
	v.awaitTrades(2 * burstTries * protectedQuotes)
}

func burstSymbol(n int) string { return fmt.Sprintf("S%d", n) }

type burstVenue struct {
	*cluster.Cluster
	t *testing.T
}

func startBurstVenue(t *testing.T) burstVenue {
	c, err := cluster.Start(cluster.Options{Binary: program, Provider: "tcp", Durability: "disk", Serve: logon.ServeAll,
		Gateways: 1, Light: true, BasePort: testprogram.BasePort(t, "127.0.0.1"),
		Market: func(c *config.Config) {
			c.Instruments, c.Participants, c.OUCHAccounts = nil, []string{"MAKER", "TAKER"}, nil
			for n := range burstInstruments {
				c.Instruments = append(c.Instruments, config.NewInstrument(burstSymbol(n), "0.01", 1))
			}
			c.FIXSessions = []config.FIXSession{
				{Sender: "MAKER", Target: cluster.Target, Participant: "MAKER",
					Protection: logon.Protection{Window: config.Duration(time.Hour), Qty: protectedQuotes * burstSize}},
				{Sender: "TAKER", Target: cluster.Target, Participant: "TAKER"},
			}
			c.Spin, c.KeepAwake = "park", false // a waiting replica uses no processor time
		}})
	v := burstVenue{c, t}
	v.check(err)
	t.Cleanup(c.Stop)
	v.awaitTrades(0)
	return v
}

func (v burstVenue) check(err error) {
	v.t.Helper()
	if err != nil {
		v.t.Fatal(err)
	}
}

// awaitTrades waits until all members serve, with so many trades and an empty book. It returns the
// leader.
func (v burstVenue) awaitTrades(trades int) (leader int) {
	v.t.Helper()
	ctx, cancel := context.WithTimeout(v.t.Context(), servedPatience)
	defer cancel()
	s, err := v.Client().WaitFor(ctx, v.HTTP(), func(s cluster.Survey) bool {
		ready := 0
		for _, r := range s.Answers() {
			if r.Resting == 0 && r.Trades == uint64(trades) && r.ClusterVersion == r.Build.ClusterVersion {
				ready++
			}
		}
		return ready == len(v.HTTP()) && s.Leader != 0 && s.Voters() == 3 && s.AllServe()
	})
	v.check(err)
	return s.Leader
}

// burstAnswers counts the messages that end an order or a MassQuote.
type burstAnswers struct{ acknowledged, filled, cancelled, tripped, refused int }

func (a burstAnswers) sum() int {
	return a.acknowledged + a.filled + a.cancelled + a.tripped + a.refused
}

type burstClient struct {
	*connect.Session[*fix.Initiator]
	t    *testing.T
	name string
	got  burstAnswers // The session's lock guards it.
}

func (v burstVenue) logOn(name string, addresses []string) *burstClient {
	v.t.Helper()
	c := &burstClient{t: v.t, name: name}
	// A busy host must not end a connection, so both sides allow a long silence.
	o := connect.Options{Addresses: addresses, OnReceived: c.received, HeartBtInt: 30, Silence: servedPatience}
	o.Sender, o.Target = name, cluster.Target
	var err error
	c.Session, err = connect.FIX(v.t.Context(), o)
	v.check(err)
	v.t.Cleanup(c.Close)
	return c
}

func (c *burstClient) received(_ *fix.Initiator, r *fix.Received, _ int64) {
	switch {
	case r.Duplicate:
	case r.Is("b") && r.Reason == -1:
		c.got.acknowledged++
	case r.ExecType == 'F' && r.LastQty == burstSize:
		c.got.filled++
	case r.ExecType == '4' && r.Text == book.ProtectionTripped.String():
		c.got.tripped++
	case r.ExecType == '4':
		c.got.cancelled++
	case r.Is("b"), r.Is("3"), r.Is("j"), r.ExecType == '8':
		c.got.refused++
	}
}

// await waits for n answers.
func (c *burstClient) await(n int) (got burstAnswers) {
	c.t.Helper()
	testnet.Until(c.t, func() bool {
		c.Locked(func(int64) { got = c.got })
		return got.sum() >= n
	}, "%s has only %+v of %d answers", c.name, &got, n)
	return got
}

// expect waits for the answers, compares them, and begins a new count.
func (c *burstClient) expect(try int, want burstAnswers) {
	c.t.Helper()
	if got := c.await(want.sum()); got != want {
		c.t.Fatalf("try %d: %s has %+v, want %+v", try+1, c.name, got, want)
	}
	c.Locked(func(int64) { c.got = burstAnswers{} })
}

package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"exchange/internal/cluster"
	"exchange/marketdata/itch"
)

// FeedOptions says what to measure of the market data feed.
type FeedOptions struct {
	Setup
	// samples of each number in flight when pipelined; a twentieth as many with one at a time, and
	// for the skew
	Orders   int
	InFlight []int // orders under way at a time
	Clients  []int // WebSocket clients at a time; none: not measured
	Progress func(what string)
}

const (
	// feedRound is how many orders are entered before the floor has its turn, and before what rests
	// is taken out again.
	feedRound = 8000
	// feedAnswerLen is an added order's packet.
	feedAnswerLen = 3 + itch.AddOrderLen
	// skewPause lies between two orders while the lines are compared: each message travels alone.
	skewPause = 200 * time.Microsecond
)

// Feed measures from an order's first byte out to the arrival of its message on the feed, on the
// same host, through three replicas.
//
//  1. A cluster is started, and another process that answers as many bytes with as many, and does
//     nothing else: the floor.
//  2. One order at a time, and the reader waits for nothing but its message: over SoupBinTCP from
//     the leader, over SoupBinTCP from a follower, and on the leader's line in datagrams. The floor
//     has its turn between the rounds, and so have orders whose report is waited for: so much of
//     the time is not the feed's.
//  3. Many orders under way, and a reader beside: how many messages come in a second.
//  4. How far the lines of the three replicas are apart: the first arrival of a message, on
//     whichever line, to the last.
//  5. What a message costs with so many WebSocket clients (WebSocket), when the cluster has ended,
//     with a floor of its own.
func Feed(ctx context.Context, o FeedOptions) (*Report, error) {
	o.Durability = "memory"
	m := &feedBench{o: o, report: newReport("feed", o.Setup, 3), venue: venue{clients: clients{ouch: 1, plain: true}}}
	m.report.Orders = plainOrders
	var err error
	m.cluster, err = cluster.Start(o.clusterOptions(3, m.market))
	if err != nil {
		return nil, err
	}
	defer m.cluster.Stop()
	defer m.close()
	if err := m.connect(ctx); err != nil {
		return nil, err
	}
	order := ouchOrder(symbols[0], 100)
	echo, err := startEcho(o.Setup, echoSettings{Request: len(appendUnsequenced(nil, &order)), Answer: feedAnswerLen})
	if err != nil {
		return nil, err
	}
	defer echo.end()
	m.baseline, err = echo.dial(1)
	if err != nil {
		return nil, err
	}
	defer m.baseline.close()
	for _, way := range feedWays {
		for _, n := range o.InFlight {
			if n > 1 && !way.pipelined {
				continue
			}
			o.Progress(fmt.Sprintf("measuring %s from the %s, %d in flight", way.name, way.from, n))
			if err := m.latency(ctx, way, n); err != nil {
				return nil, fmt.Errorf("%s, %d in flight: %w", way.name, n, err)
			}
		}
	}
	o.Progress("measuring the skew between lines")
	if err := m.skew(ctx); err != nil {
		return nil, fmt.Errorf("skew between lines: %w", err)
	}
	m.close()
	m.cluster.Stop()
	o.Progress("measuring WebSocket clients")
	err = addWebSocket(ctx, m.report, o.Setup, o.Clients)
	groupByName(m.report.Figures)
	return m.report, err
}

// feedWay is how a message comes.
type feedWay struct {
	name, from string // as in the report's params
	pipelined  bool
	open       func(cluster.Replica) (*feedReader, error)
}

var feedWays = []feedWay{
	{"soupbintcp", "leader", true, openSoup},
	{"soupbintcp", "follower", false, openSoup},
	{"moldudp64", "leader", false, openLine},
}

// feedBench is the benchmark under way.
type feedBench struct {
	venue
	o        FeedOptions
	baseline crowd
	report   *Report
}

// open connects to the feed of the replica that has the way's role now.
func (m *feedBench) open(way feedWay) (*feedReader, error) {
	leader, replicas := m.cluster.Client().Look(m.cluster.HTTP(), false).Leader, m.cluster.Describe().Replicas
	for _, r := range replicas {
		if (r.ID == leader) == (way.from == "leader") {
			return way.open(r)
		}
	}
	return nil, errors.New("no replica leads")
}

// latency measures one way with so many orders under way.
func (m *feedBench) latency(ctx context.Context, way feedWay, inFlight int) error {
	total := m.o.Orders
	if inFlight == 1 {
		total = max(total/20, 1)
	}
	messages, reports, echoes := newSamples(), newSamples(), newSamples()
	err := inRounds(ctx, total, feedRound, func(count int, counted bool) error {
		return m.retry(ctx, func() error {
			reader, err := m.open(way)
			if err != nil {
				return err
			}
			defer reader.conn.Close()
			// This round also lets a MoldUDP64 line notice its receiver.
			answered, err := m.round(ctx, count, inFlight)
			if err = cmp.Or(err, reader.drain()); err != nil {
				return err
			}
			published := newSamples()
			if inFlight == 1 {
				err = m.oneByOne(reader, count, published)
			} else {
				err = m.pipelined(reader, count, inFlight, published)
			}
			if err = cmp.Or(err, m.cancelAll()); err != nil {
				return err
			}
			echoed, err := m.baseline.round(count, inFlight)
			if err == nil && counted {
				messages.add(published)
				reports.add(answered)
				echoes.add(echoed)
			}
			return err
		})
	})
	if err != nil {
		return err
	}
	r, beside := m.report, way.name+" "+way.from
	figure := messages.figure("order_to_feed_message",
		with{"via": way.name, "from": way.from, "replicas": 3, "connections": 1, "in_flight": inFlight})
	answer := reports.figure("order_to_report", with{"beside": beside, "replicas": 3, "connections": 1, "in_flight": inFlight})
	raw := echoes.figure("raw_tcp", with{"beside": beside, "connections": 1, "in_flight": inFlight})
	r.Figures, r.Floors = append(r.Figures, figure, answer), append(r.Floors, raw)
	key := fmt.Sprintf("p50_%s_%s_%d", way.name, way.from, inFlight)
	load := fmt.Sprintf("Medians over %s from the %s, %d in flight", way.name, way.from, inFlight)
	r.ratio("over_order_to_report_"+key, figure.P50, answer.P50, load, "an order's message on the feed", "its report")
	r.ratio("over_raw_tcp_"+key, figure.P50, raw.P50, load, "an order's message on the feed", "an echo server")
	return nil
}

// oneByOne waits for the message of each order with nothing else to do, and takes the report
// afterwards.
func (m *feedBench) oneByOne(reader *feedReader, count int, s *samples) error {
	p := m.traders[0]
	p.renewDeadline()
	for range count {
		p.out = p.request(p.out[:0])
		began := time.Now()
		if _, err := p.conn.Write(p.out); err != nil {
			return err
		}
		if err := reader.await(reader.answers); err != nil {
			return fmt.Errorf("feed: %w", err)
		}
		took := time.Since(began)
		s.record(int64(took))
		s.stretch(1, took)
		if err := p.await(p.answers); err != nil {
			return err
		}
	}
	return nil
}

// pipelined keeps orders under way, while another goroutine reads the feed.
func (m *feedBench) pipelined(reader *feedReader, count, inFlight int, s *samples) error {
	p, sentAt, start := m.traders[0], make([]atomic.Int64, count), time.Now()
	order, sent := p.request, 0
	defer func() { p.request = order }()
	p.request = func(dst []byte) []byte {
		sentAt[sent].Store(int64(time.Since(start)))
		sent++
		return order(dst)
	}
	entered := make(chan error)
	go func() { entered <- p.run(count, inFlight, newSamples()) }()
	var err error
	for got, n := 0, 0; got < count && err == nil; {
		n, _, err = reader.receive(reader.answers)
		for now := int64(time.Since(start)); n > 0 && got < count; n, got = n-1, got+1 {
			s.record(now - sentAt[got].Load())
		}
	}
	s.stretch(int64(count), time.Since(start))
	return cmp.Or(<-entered, err)
}

package bench

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"exchange/internal/cluster"
)

// EntryOptions says what to measure of order entry over one protocol.
type EntryOptions struct {
	Setup
	Protocol *Protocol
	// Orders is the number of samples of each load, and a twentieth of it for one order at a time.
	Orders      int
	InFlight    []int // orders under way at a time on each connection
	Connections []int // sessions at a time
	Replicas    []int // sizes of clusters; the first is compared with the baselines
	Plain       bool  // orders have no Account and no parties, and there are no drop copies
	// Ring chooses the benchmark of that name, which has one connection and plain orders.
	Ring bool
}

// Protocol is FIX or OUCH.
type Protocol struct {
	name string
	// passes is how often all is measured from the start, the second time in the opposite order and
	// so on, so that what else the machine does affects all alike.
	passes int
	// round is how many orders are entered before they are cancelled and the baseline has its turn.
	round int
	codec func(clients) []Figure
}

// The protocols of order entry.
var (
	FIX  = &Protocol{name: "fix", passes: 4, round: 32_000, codec: fixCodecFigures}
	OUCH = &Protocol{name: "ouch", passes: 1, round: 8 * ouchInRow, codec: ouchCodecFigures}
)

const (
	// singleRound is the round with one order at a time, which takes about as long as the others.
	singleRound = 1_000
	// echoWork is how long the second echo server works before it answers.
	echoWork = 5 * time.Microsecond
	// receiverNoticed is how long a MoldUDP64 line takes at most to notice a receiver, and some
	// more.
	receiverNoticed = 20 * time.Millisecond
)

// MostInFlight is how many orders a connection gets in a round, at the most connections.
func (o EntryOptions) MostInFlight() int {
	if o.Ring {
		return min((o.Orders+ringPasses-1)/ringPasses, ringRound)
	}
	return max(min(o.Orders/o.Protocol.passes, o.Protocol.round)/slices.Max(o.Connections), 1)
}

func (o EntryOptions) clients(connections int) clients {
	if o.Protocol == OUCH {
		return clients{ouch: connections, plain: o.Plain}
	}
	return clients{fix: connections, plain: o.Plain}
}

// Entry measures from an order's first byte out to its report's arrival.
//
//  1. A cluster is started. Its first orders, which are not counted, tell how long an order and its
//     report are.
//  2. The baseline is an echo server that answers as many bytes with as many, on as many
//     connections. Rounds through the cluster and through the echo server take turns. All orders
//     rest, at 64 prices; after each round mass cancels take them out. If the policy waits for
//     disks, the durable echo server has a turn too.
//  3. With one order at a time there are two more rounds. A second echo server works for echoWork,
//     about what an order asks of an exchange: it shows what such a pause does to everything around
//     it. And the replicas' MoldUDP64 lines get a receiver, without which they send no packets.
//  4. The same with the other sizes of clusters, and with other FIX engines.
//  5. All of that again for each pass. At the end the codec by itself.
func Entry(ctx context.Context, o EntryOptions) (*Report, error) {
	b := entryBench{o: o, took: series[measurement]{}, echoes: map[string]*echoServer{}}
	defer b.endEchoes()
	var turns []func() error
	for _, replicas := range o.Replicas {
		turns = append(turns, func() error { return b.throughCluster(ctx, replicas) })
	}
	if o.WithPeers {
		dir, err := tempDir("")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(dir)
		programs, err := buildFIXPeers(ctx, dir)
		if err != nil {
			return nil, err
		}
		for _, program := range programs {
			turns = append(turns, func() error { return b.throughPeer(program) })
		}
	}
	for range o.Protocol.passes {
		for _, turn := range turns {
			if err := turn(); err != nil {
				return nil, err
			}
		}
		slices.Reverse(turns)
	}
	return b.report(), nil
}

// load is what is asked of a server: so many sessions at a time, so many orders under way on each.
type load struct{ connections, inFlight int }

// single tells whether there is one order at a time, on one connection.
func (l load) single() bool { return l == load{1, 1} }

// measurement names a figure. replicas is 0 unless the server replicates.
type measurement struct {
	name string
	load
	replicas int
}

// entryBench is what has been measured so far.
type entryBench struct {
	o      EntryOptions
	took   series[measurement]
	echoes map[string]*echoServer // by the name of their figure
	echoed echoSettings           // of the last one
}

func (b *entryBench) endEchoes() {
	for _, e := range b.echoes {
		e.end()
	}
	clear(b.echoes)
}

// share is how many orders of a load one pass has, and how many of them a round has.
func (b *entryBench) share(l load) (total, round int) {
	if l.single() {
		return max(b.o.Orders/b.o.Protocol.passes/20, 1), singleRound
	}
	return max(b.o.Orders/b.o.Protocol.passes, 1), b.o.Protocol.round
}

// throughCluster is one pass through one cluster and the baselines.
func (b *entryBench) throughCluster(ctx context.Context, replicas int) error {
	options := b.o.clusterOptions(replicas, b.o.clients(slices.Max(b.o.Connections)).market)
	options.SameSession = true
	c, err := cluster.Start(options)
	if err != nil {
		return err
	}
	defer c.Stop()
	v := &venue{cluster: c, atFollower: b.o.AtFollower}
	defer v.close()
	for _, connections := range b.o.Connections {
		v.clients = b.o.clients(connections)
		if err := v.connect(ctx); err != nil {
			return err
		}
		b.endEchoes() // they have the drop copies of other firms
		for _, inFlight := range b.o.InFlight {
			if err := b.throughVenue(ctx, v, load{connections, inFlight}, replicas); err != nil {
				return fmt.Errorf("%d replicas, %d in flight: %w", replicas, inFlight, err)
			}
		}
	}
	return nil
}

// throughVenue measures one load. The exchange and the baselines take turns.
func (b *entryBench) throughVenue(ctx context.Context, v *venue, l load, replicas int) error {
	total, size := b.share(l)
	baselines := map[string]crowd{}
	defer func() {
		for _, c := range baselines {
			c.close()
		}
	}()
	return inRounds(ctx, total, size, func(count int, counted bool) error {
		keep := func(m measurement, s *samples, err error) error {
			if err == nil && counted {
				b.took.of(m).add(s)
			}
			return err
		}
		exchange := func(name string, round func(context.Context, int, int) (*samples, error)) error {
			return v.retry(ctx, func() error {
				s, err := round(ctx, count, l.inFlight)
				return keep(measurement{name, l, replicas}, s, err)
			})
		}
		echo := func(name string, replicas int) (err error) {
			if baselines[name] == nil {
				baselines[name], err = b.dialEcho(v, name, replicas)
				if err != nil {
					return err
				}
			}
			s, err := baselines[name].round(count, l.inFlight)
			return keep(measurement{name, l, replicas}, s, err)
		}
		if err := exchange("order_to_report", v.round); err != nil || replicas != b.o.Replicas[0] {
			return err
		}
		if b.o.waitsForDisks() {
			if err := echo(durableFloor, replicas); err != nil {
				return err
			}
		}
		if err := echo("raw_tcp", 0); err != nil || !l.single() {
			return err
		}
		if err := echo("raw_tcp_working", 0); err != nil {
			return err
		}
		return exchange("order_to_report_line_heard", v.roundWithReceivers)
	})
}

// dialEcho connects as many clients as the venue has to an echo server, which it starts if need be.
// The server sends as many messages as the venue, drop copies too, and they are as long.
func (b *entryBench) dialEcho(v *venue, name string, replicas int) (crowd, error) {
	if b.echoes[name] == nil {
		settings := v.echoSettings()
		if name == "raw_tcp_working" {
			settings.Work = echoWork
		}
		settings.Copy = int(v.copyLength.Load()) // the mass cancels between rounds are not measured
		e, err := v.startBaseline(b.o.Setup, settings, replicas)
		if err != nil {
			return nil, err
		}
		b.echoes[name], b.echoed = e, settings
	}
	return b.echoes[name].dial(len(v.traders))
}

// roundWithReceivers is a round in which the ports of the replicas' MoldUDP64 lines are open.
// Nobody reads there: what the sockets do not hold is lost.
func (v *venue) roundWithReceivers(ctx context.Context, count, inFlight int) (*samples, error) {
	for _, r := range v.cluster.Describe().Replicas {
		socket, err := listenToLine(r)
		if err != nil {
			return nil, err
		}
		port, err := socket.File() // the runtime would wake a thread for each datagram
		socket.Close()
		if err != nil {
			return nil, err
		}
		defer port.Close()
	}
	// The lines notice the receivers, and nobody falls asleep meanwhile.
	for opened := time.Now(); time.Since(opened) < receiverNoticed; {
		if _, err := v.traders.round(singleRound/10, inFlight); err != nil {
			return nil, err
		}
	}
	return v.round(ctx, count, inFlight)
}

const atFollowerNote = "The clients are connected to a follower, if the cluster has one"

// report gives all that was measured.
func (b *entryBench) report() *Report {
	r := newReport(b.o.Protocol.name, b.o.Setup, b.o.Replicas[0])
	r.Orders = b.o.clients(1).describe()
	for _, connections := range b.o.Connections {
		for _, inFlight := range b.o.InFlight {
			b.reportLoad(r, load{connections, inFlight})
		}
	}
	for _, figures := range [][]Figure{r.Figures, r.Floors, r.Peers} {
		groupByName(figures)
	}
	r.Figures = append(r.Figures, b.o.Protocol.codec(b.o.clients(1))...)
	if b.o.AtFollower {
		r.Notes = append(r.Notes, atFollowerNote)
	}
	if !b.o.Plain && len(r.Peers) > 0 {
		r.Notes = append(r.Notes, "The other engines get the same orders, but their reports have no Account and no parties, "+
			"and they send no drop copies")
	}
	return r
}

func (b *entryBench) reportLoad(r *Report, l load) {
	add := func(to *[]Figure, name string, replicas int) int64 {
		s, params := b.took[measurement{name, l, replicas}], with{"connections": l.connections, "in_flight": l.inFlight}
		if s == nil {
			return 0
		}
		if replicas != 0 {
			params["replicas"] = replicas
		} else if name == "raw_tcp" {
			params["order_bytes"], params["report_bytes"] = b.echoed.Request, b.echoed.Answer
		} else if name == "raw_tcp_working" {
			params["work_ns"] = int64(echoWork)
		}
		*to = append(*to, s.figure(name, params))
		return s.median()
	}
	// The keys of FIX end with the connections and the orders in flight, those of OUCH with the
	// latter.
	ratio := func(name string, a, c int64, aIs, cIs string) {
		key := fmt.Sprintf("%s_%d_%d", name, l.connections, l.inFlight)
		if b.o.Protocol == OUCH {
			key = fmt.Sprintf("%s_%d", name, l.inFlight)
		}
		if a > 0 {
			r.ratio(key, a, c, fmt.Sprintf("Medians (connections %d, in flight %d)", l.connections, l.inFlight), aIs, cIs)
		}
		if l.single() {
			r.alias(key, name)
		}
	}
	bySize := map[int]int64{}
	for _, replicas := range b.o.Replicas {
		bySize[replicas] = add(&r.Figures, "order_to_report", replicas)
	}
	ours, echo := bySize[r.Replicas], add(&r.Floors, "raw_tcp", 0)
	ratio("over_raw_tcp_p50", ours, echo, "the exchange", "an echo server")
	ratio("over_raw_tcp_working_p50", ours, add(&r.Floors, "raw_tcp_working", 0), "the exchange",
		fmt.Sprint("an echo server that works for ", echoWork))
	ratio("over_raw_durable_p50", ours, add(&r.Floors, durableFloor, r.Replicas), "the exchange", durableWords)
	ratio("line_heard_over_raw_tcp_p50", add(&r.Figures, "order_to_report_line_heard", r.Replicas), echo,
		"the exchange with a MoldUDP64 receiver", "an echo server")
	ratio("replicated_over_unreplicated_p50", bySize[3], bySize[1], "a cluster of three replicas", "one replica")
	for _, name := range fixPeers {
		ratio(name+"_over_ours_p50", add(&r.Peers, name, 0), ours, name+", not replicated,", "the exchange")
	}
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/lab/bench"
	"exchange/internal/logon"

	"github.com/spf13/cobra"
)

// mostInFlight bounds the orders under way on a connection.
const mostInFlight = 1 << 15

// asEntryBenchmark gives c what bench fix and bench ouch have in common.
func asEntryBenchmark(c *cobra.Command, o *bench.EntryOptions, inFlight ...int) *cobra.Command {
	f := c.Flags()
	providerFlag(f, &o.Provider)
	f.StringVar(&o.Durability, "durability", "memory", durabilityText)
	f.IntVar(&o.Orders, "orders", 400_000,
		"orders for each --in-flight, shared evenly by the connections; a twentieth as many with one order in "+
			"flight on one TCP connection")
	f.IntSliceVar(&o.InFlight, "in-flight", inFlight, "orders in flight on each connection")
	f.BoolVar(&o.Plain, "plain", false, plainUsage)
	clusterTLSFlag(f, &o.TLS, "The baselines")
	serveFlag(f, &o.Serve)
	f.BoolVar(&o.AtFollower, "follower", false, "connect to a follower, not to the leader")
	return asBenchmark(c, &o.Setup, func() error {
		if o.AtFollower && o.Serve == logon.ServeLeader {
			return errors.New("--follower: with --serve leader a follower takes no connections")
		}
		if o.Ring && (o.Connections[0] != 1 || f.Changed("plain") && !o.Plain) {
			return errors.New("--ring measures one client with plain orders; leave out --connections and --plain")
		}
		if o.TLS && o.Ring {
			return errors.New("--ring uses shared memory, which has no TLS; leave out --tls")
		}
		if o.TLS && o.WithPeers {
			return errors.New("--with-peers measures the other engines without TLS; leave out --tls")
		}
		return cmp.Or(checkServe(o.Serve), allWithin("--in-flight", o.InFlight, 1, mostInFlight), atLeast("--orders", o.Orders, 1),
			allWithin("--connections", o.Connections, 1, bench.MaxConnections), checkClusterTLS(o.TLS, o.Provider))
	}, func(ctx context.Context) (*bench.Report, error) {
		if asked, most := slices.Max(o.InFlight), o.MostInFlight(); asked > most {
			onStandardError(fmt.Sprintf("--in-flight %d is not reached: a connection's share of a round of orders is %d", asked, most))
		}
		if o.Ring {
			return bench.Ring(ctx, *o)
		}
		return bench.Entry(ctx, *o)
	})
}

const entryHelp = `The baseline runs alternately with it: an echo server, which answers the same number of bytes over
the same number of plain sockets, drop copies included. With one order in flight there are two more measurements: an
echo server that works 5 µs before it answers, and the cluster with a receiver of its MoldUDP64 lines, which
send no packets otherwise.`

const durableHelp = `With --durability disk or one-disk there is also the I/O baseline: a server that only replicates
and syncs. It has one process for each replica, and uses TCP with any --provider. Its clients connect to its leader.
Each process writes the requests to a file and syncs, and the leader answers when the policy is met. The files and the
cluster's journals are on the file system of $TMPDIR.`

func benchFIXCommand() *cobra.Command {
	o := bench.EntryOptions{Protocol: bench.FIX}
	c := &cobra.Command{
		Use: "fix", Short: "Order-to-ack latency over FIX",
		Long: `Starts a cluster of three replicas, then one of a single replica, and keeps --in-flight orders unanswered on one connection, then
on several. Each order has an Account and three parties, and each firm has a drop copy.

` + entryHelp + ` With --with-peers other FIX engines follow.
Everything is done four times, every second time in reverse order.

` + durableHelp,
		Example: "  exchange bench fix\n  exchange bench fix --in-flight 1,64 --json\n  exchange bench fix --connections 1 --with-peers",
	}
	f := c.Flags()
	f.IntSliceVar(&o.Connections, "connections", []int{1, 64}, "sessions at a time")
	f.IntSliceVar(&o.Replicas, "replicas", []int{3, 1}, "sizes of clusters")
	f.BoolVar(&o.WithPeers, "with-peers", false,
		"also measure quickfixgo and, where libquickfix-dev is installed, QuickFIX C++"+peersBuilt)
	return asEntryBenchmark(c, &o, 1, 256)
}

func benchOUCHCommand() *cobra.Command {
	o := bench.EntryOptions{Protocol: bench.OUCH, Replicas: []int{3, 1}, Connections: make([]int, 1)}
	c := &cobra.Command{
		Use: "ouch", Short: "Order-to-ack latency over OUCH",
		Long: `Starts a cluster of three replicas, then one of a single replica, and keeps --in-flight orders unanswered on each connection. Each
firm has a FIX drop copy.

` + entryHelp + `

` + durableHelp + `

--ring repeats the experiment of the Mu paper instead. One client polls a shared-memory connection (IPC), and enters,
cancels and trades plain orders, all of --orders for each --in-flight. Its only baseline is an echo server over the same
kind of connection.`,
		Example: "  exchange bench ouch\n  exchange bench ouch --ring\n  exchange bench ouch --follower\n  exchange bench ouch --in-flight 1,64 --json\n  exchange bench ouch --connections 64 --in-flight 16",
	}
	c.Flags().IntVar(&o.Connections[0], "connections", 1, "accounts at a time, 1 to 64")
	c.Flags().BoolVar(&o.Ring, "ring", false, "send the orders through shared memory, not over TCP")
	return asEntryBenchmark(c, &o, 1, 64, 1024)
}

func benchOrdersCommand() *cobra.Command {
	o := bench.OrdersOptions{Progress: onStandardError}
	c := &cobra.Command{
		Use: "orders", Short: "Many clients: peak throughput, and tail latency below it",
		Long: `Starts a cluster of three replicas. FIX and OUCH clients of up to 32 firms enter and cancel orders,
first as fast as the answers come: with --in-flight requests in flight on each connection, and with one. Then they
send at a fixed rate, for each of --loads, and a request's latency counts from the time when it was due. Each FIX
order has an Account and three parties, and each firm has a drop copy.

The baseline gets the same loads: an echo server, which only reads the requests, and writes as many reports and drop copies of the
same mean lengths. Then a single replica gets them, which shows what replication costs.

With a --time of 20s or more, each load also prints p50, p99 and the maximum of every ten seconds. Give it minutes to see
the pauses of a host and its disk. The two loads without a fixed rate last a minute at most.

` + durableHelp,
		Example: "  exchange bench orders\n  exchange bench orders --fix 0 --ouch 8 --loads 25,75 --json\n" +
			"  exchange bench orders --provider tcp --durability disk --loads 10 --time 5m",
	}
	f := c.Flags()
	providerFlag(f, &o.Provider)
	f.IntVar(&o.FIX, "fix", bench.MaxConnections, "FIX connections, 0 to 64")
	f.IntVar(&o.OUCH, "ouch", bench.MaxConnections, "OUCH connections, 0 to 64")
	f.IntVar(&o.InFlight, "in-flight", 16, "requests in flight on each connection at peak throughput")
	f.IntSliceVar(&o.Loads, "loads", []int{10, 50, 90}, "percent of the rate with one request in flight on each connection")
	f.DurationVar(&o.Time, "time", 3*time.Second, "duration of each load")
	f.StringVar(&o.Durability, "durability", "memory", durabilityText)
	f.BoolVar(&o.Plain, "plain", false, plainUsage)
	clusterTLSFlag(f, &o.TLS, "The baselines")
	return asBenchmark(c, &o.Setup, func() error {
		if o.FIX == 0 && o.OUCH == 0 {
			return errors.New("--fix and --ouch are both 0; choose at least one")
		}
		return cmp.Or(within("--fix", o.FIX, 0, bench.MaxConnections), within("--ouch", o.OUCH, 0, bench.MaxConnections),
			within("--in-flight", o.InFlight, 1, 1024), allWithin("--loads", o.Loads, 1, 100),
			within("--time", o.Time, 10*time.Millisecond, 30*time.Minute), checkClusterTLS(o.TLS, o.Provider))
	}, func(ctx context.Context) (*bench.Report, error) { return bench.Orders(ctx, o) })
}

func benchRESTCommand() *cobra.Command {
	o := bench.RESTOptions{Progress: onStandardError}
	c := &cobra.Command{
		Use: "rest", Short: "Throughput over REST, and its effect on the latency of FIX clients",
		Long: `Starts a cluster of three replicas. Two pre-funded firms send signed orders to the leader, one at a
time on each connection. That gives the peak throughput. Then FIX clients enter and cancel orders at a fixed rate: first
alone, which is the baseline, and then while the REST clients send --rate orders a second.`,
		Example: "  exchange bench rest\n  exchange bench rest --connections 16 --rate 5000 --json",
	}
	f := c.Flags()
	providerFlag(f, &o.Provider)
	f.IntVar(&o.REST, "connections", 32, "REST connections, an even number up to 64")
	f.IntVar(&o.Rate, "rate", 10_000, "REST orders per second while the FIX clients trade")
	f.IntVar(&o.FIX, "fix", 4, "FIX connections, 1 to 64")
	f.IntVar(&o.FIXRate, "fix-rate", 2000, "requests a second of all FIX clients")
	f.DurationVar(&o.Time, "time", 3*time.Second, "duration of each measurement")
	f.StringVar(&o.Durability, "durability", "memory", durabilityText)
	return asBenchmark(c, &o.Setup, func() error {
		if o.REST%2 != 0 {
			return fmt.Errorf("--connections %d: half of them buy and half sell; choose an even number", o.REST)
		}
		return cmp.Or(within("--connections", o.REST, 2, bench.MaxConnections), within("--fix", o.FIX, 1, bench.MaxConnections),
			atLeast("--rate", o.Rate, 1), atLeast("--fix-rate", o.FIXRate, 1), within("--time", o.Time, 10*time.Millisecond, time.Minute))
	}, func(ctx context.Context) (*bench.Report, error) { return bench.REST(ctx, o) })
}

func benchDayCommand() *cobra.Command {
	o := bench.DayOptions{Progress: onStandardError}
	c := &cobra.Command{
		Use: "day", Short: "A day's orders: speed, memory, and the recovery of killed replicas",
		Long: `Starts a cluster of three replicas with the default limits and enters --orders, of which --open stay
open. Then it compares the replicas' memory with what exchange config check calculates, and kills and starts a
follower, the leader, and all replicas. With --fix it then repeats client order ids from all of the day, which must be
rejected as duplicates. 100 million orders need 10 GiB of memory, 40 GiB of disk and some minutes to half an hour.`,
		Example: "  exchange bench day\n  exchange bench day --orders 100000000 --open 5000000\n  exchange bench day --fix --orders 20000000",
	}
	f := c.Flags()
	providerFlag(f, &o.Provider)
	f.IntVar(&o.Orders, "orders", 2_000_000, "orders of the day")
	f.IntVar(&o.Open, "open", 100_000, "orders that are open at the end of the day")
	f.IntVar(&o.Accounts, "accounts", 4, "accounts that enter the orders, on a connection each")
	f.BoolVar(&o.FIX, "fix", false, "enter the orders over FIX, not over OUCH")
	return asBenchmark(c, &o.Setup, func() error {
		err := within("--accounts", o.Accounts, 1, cluster.OUCHTraders)
		if err == nil && (o.Open < 1 || o.Orders < o.Open || o.Orders%o.Open != 0 || o.Open%o.Accounts != 0) {
			return errors.New("--orders must be a multiple of --open, and both multiples of --accounts")
		}
		return err
	}, func(ctx context.Context) (*bench.Report, error) { return bench.Day(ctx, o) })
}

// mostWSClients bounds the WebSocket clients of a benchmark.
const mostWSClients = 10_000

func benchFeedCommand() *cobra.Command {
	o := bench.FeedOptions{Progress: onStandardError}
	c := &cobra.Command{
		Use: "feed", Short: "Latency from an order to its message on the feed, and the delay between the lines",
		Long: `Starts a cluster of three replicas and enters orders over OUCH. A reader on the same host waits for
their messages: over SoupBinTCP from the leader and from a follower, and on the leader's MoldUDP64 line. The baseline
runs alternately with it: an echo server, which answers the same number of bytes over a plain socket. Then it measures
the cost of a message with WebSocket clients, like exchange bench ws.`,
		Example: "  exchange bench feed\n  exchange bench feed --orders 100000 --in-flight 1,256 --json",
	}
	f := c.Flags()
	providerFlag(f, &o.Provider)
	f.IntVar(&o.Orders, "orders", 400_000, "orders for each --in-flight; a twentieth as many with one order in "+
		"flight, and for the skew between lines")
	f.IntSliceVar(&o.InFlight, "in-flight", []int{1, 64, 1024}, "orders in flight")
	f.IntSliceVar(&o.Clients, "clients", []int{1, 100, 1000}, "WebSocket clients at a time")
	return asBenchmark(c, &o.Setup, func() error {
		return cmp.Or(allWithin("--in-flight", o.InFlight, 1, mostInFlight), atLeast("--orders", o.Orders, 1),
			allWithin("--clients", o.Clients, 1, mostWSClients))
	}, func(ctx context.Context) (*bench.Report, error) { return bench.Feed(ctx, o) })
}

func benchWSCommand() *cobra.Command {
	var s bench.Setup
	c := &cobra.Command{
		Use: "ws", Short: "Cost of a level2 message with many WebSocket clients",
		Long: `Serves a feed over WebSocket to clients in another process. It measures the time from the publication
of a message on the feed until a client has read it, over all clients, and the server's processor time for each
message and client. The baseline runs alternately with it: the same number of bytes, with one write for each client,
to the same number of plain sockets.`,
		Example: "  exchange bench ws\n  exchange bench ws --clients 1,5000 --json",
	}
	clients := c.Flags().IntSlice("clients", []int{1, 100, 1000}, "numbers of clients")
	return asBenchmark(c, &s, func() error { return allWithin("--clients", *clients, 1, mostWSClients) },
		func(ctx context.Context) (*bench.Report, error) { return bench.WebSocket(ctx, s, *clients) })
}

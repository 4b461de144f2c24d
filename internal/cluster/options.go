package cluster

import (
	"net"
	"time"

	"exchange/internal/config"
)

// Options says what cluster to start.
type Options struct {
	Dir      string // "": a temporary one, removed at the end
	Demo     bool   // for people to use; others are for tests and measurements
	Fresh    bool   // the market of a lasting demo in Dir is removed, not continued
	Replicas int    // 3 or 5; 0: as in the market that continues, or 3
	// Gateways are members without a vote, with the ids behind those of the Replicas; 0: as in the
	// market that continues, or none.
	Gateways     int
	Spare        int // further places and ids, for a drill
	Provider     string
	Serve        string        // gateway.serve; "": only the leader takes connections
	Durability   string        // "": as in the market that continues, or memory
	BasePort     int           // 0: ports are chosen where there is room
	Heartbeat    time.Duration // between two reads of another's counter; 0: the default
	RestartAfter time.Duration // a replica that dies is started again after this; 0: never
	Binary       string        // the exchange program; "": this one
	Older        string        // another program, with which the replicas begin; see Install
	Market       func(*config.Config)
	// DemoMarket takes the place of Market in a demo, whose clients then wait for Open.
	DemoMarket DemoMarket
	// Keeps makes a new demo with a Dir last, unless it is given a Durability.
	Keeps bool
	// Disposable lets a demo that does not last forget its older history. It is for the sample
	// traders' market. In any other market, that history is the result of the user's test.
	Disposable bool
	// MarketFile names the file or the sample that Market follows; "": there is none.
	MarketFile string
	// Seed fixes the API keys and the operator's password; "": they are random.
	Seed string
	// Listen is the host name or address at which a demo also serves other hosts, over TLS; "": it
	// serves only this host.
	Listen   string
	KeepLogs bool // leave the replicas' logs behind
	// SameSession leaves the replicas in the caller's session, where a benchmark's baselines and
	// peers are. Across sessions a loop cannot yield to the client that it has woken on its own
	// processor, which costs a round trip some 2 µs.
	SameSession bool
	// DrillDisks gives the replicas disks that lose what was not synced with the process, and do
	// what AskDisk says.
	DrillDisks bool
	// Light makes the replicas save memory as those of a demo do.
	Light bool
	// Poison, unless empty, makes the replicas panic at requests whose client id has this text.
	Poison string
	// ClocksAhead, unless 0, is how far the replicas' clocks are ahead of the host's at their
	// start. SetClocks changes that.
	ClocksAhead time.Duration
	// LineReceivers is how many receivers every MoldUDP64 line is sent to beside the first, at
	// 127.0.0.2, 127.0.0.3 … and the same port.
	LineReceivers int
	// Hosts are the replicas' addresses, by id from 1; nil: all are at 127.0.0.1. FeedHost is where
	// their lines are sent then, and Within starts a process in a replica's own network.
	Hosts    []string
	FeedHost string
	Within   func(id int, start func() error) error
	// Dial connects to replicas that have networks of their own; nil: they have none.
	Dial func(address string) (net.Conn, error)
	// Sites are those of the members with Hosts, by id from 1; nil: none is named.
	Sites []string
	// OwnAddresses gives each member a loopback address of its own, unless there are Hosts.
	OwnAddresses bool
	// Installed starts from the files of `exchange config init`, and the caller bootstraps the
	// cluster. Its reference data is only in Base, and the caller creates the market.
	Installed bool
	// TLS takes only the certificates and settings of those files, and needs the provider tcp. The
	// replicas then use TLS with each other, and at their ports fix and ouch; see File.TLS.
	TLS bool
	// Notice is told one line for each change a person would want to know of; may be nil.
	Notice func(string)
}

func (o *Options) members() int { return o.Replicas + o.Gateways }

func (o *Options) hasCertificates() bool { return o.Installed || o.TLS }

package main

import (
	"fmt"
	"time"
)

// contestant is a replicated system, with the settings that it is tried with.
type contestant struct {
	name string
	// The field measures has the values of --measure that apply to the contestant.
	measures []string
	// A change between the servers' settings needs a new cluster. The idle strategies and the
	// pinning change in a running cluster.
	serverKey string
	servers   []string
	idles     []string
	// The field withoutSyncs is one of the servers' settings that is not worth a trial with syncs.
	withoutSyncs string
	// Failover is measured with this setting, and the shortest of the timeouts that is stable.
	failover setting
	timeouts []time.Duration
	system   system
}

func (c *contestant) String() string { return c.name }

// system starts and watches the processes of a contestant. Replicas have the ids 1 to 3.
type system interface {
	// replica prepares a start or a restart of a replica, and returns its command line.
	replica(c *cluster, id int) ([]string, error)
	// client returns the command line of the client.
	client(c *cluster) []string
	// status returns the zero value while the replica is starting.
	status(c *cluster, id int) (status, error)
	// idle gives the replicas the idle strategy, if they have one.
	idle(c *cluster, how string) error
	// warmUp runs the loads until the programs have their full speed.
	warmUp(c *cluster) error
}

type status struct {
	Leads     bool
	Ready     bool // the replica takes part in the cluster, and knows the leader
	Elections int  // changes with each election, if the client might not notice one
	Trades    int
}

var contestants = map[string]*contestant{
	"aeron": &aeron, "library": &library, "machine": &machine, "exchange": &exchange,
}

// load is how the client sends its orders.
type load struct {
	inFlight int
	packed   bool // the application puts several orders into one message or payload
}

// loads has the loads by their names in --measure.
var loads = map[string]load{
	"latency": {inFlight: 1},
	"packed":  {inFlight: 1024, packed: true},
	"alone":   {inFlight: 1024},
}

type setting struct {
	serverKey, server string
	idle              string
	pinned            bool          // the leader has one core to itself
	timeout           time.Duration // for the leader's silence; 0 where failover is not measured
}

func (s setting) String() string {
	text := fmt.Sprintf("%s=%s idle=%s", s.serverKey, s.server, s.idle)
	if s.pinned {
		text += " pinned"
	}
	if s.timeout > 0 {
		text += fmt.Sprint(" timeout=", s.timeout)
	}
	return text
}

// settings lists all combinations for latency and throughput.
func (c *contestant) settings() (all []setting) {
	for _, server := range c.servers {
		for _, idle := range c.idles {
			for _, pinned := range []bool{false, true} {
				all = append(all, setting{serverKey: c.serverKey, server: server, idle: idle, pinned: pinned})
			}
		}
	}
	return all
}

func milliseconds(counts ...time.Duration) []time.Duration {
	for i := range counts {
		counts[i] *= time.Millisecond
	}
	return counts
}

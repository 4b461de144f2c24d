package config

import (
	"crypto/tls"
	"math"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/store/reports"
)

// Host makes the settings of the replication loop.
func (c *Config) Host() (replica.Config, error) {
	on := replica.Config{
		Cluster: c.Cluster, ID: c.ID, Dir: c.Dir, LogBytes: c.Limits.LogBytes,
		HeartbeatInterval: c.Timing.HeartbeatInterval.D(), CommitPush: c.Timing.CommitPush.D(),
		MaxLogPin: c.Timing.MaxLogPin.D(),
		Spin:      c.Spin, FollowerNap: c.FollowerNap.D(), Realtime: c.Realtime, DurabilityFollows: c.durabilityFollows,
		Durability: c.Durability, Tool: "exchange", Secrets: c.tokenSecrets(),
		Provider: replica.Provider{
			Name: c.Provider, Unreachable: c.Replication.Unreachable.D(),
			Device: c.Replication.Device, Port: c.Replication.Port, GIDIndex: c.Replication.GIDIndex,
			TrafficClass: c.Replication.TrafficClass, ServiceLevel: c.Replication.ServiceLevel,
			PartitionKey: c.Replication.PartitionKey,
		},
	}
	if c.JournalDir() != "" {
		on.Journal = c.JournalDir()
		on.MaxBehindEntries, on.MaxBehind = uint64(c.Journal.MaxBehindEntries), c.Journal.MaxBehind.D()
		on.SnapshotEntries = uint64(c.Journal.SnapshotEntries)
		if on.SnapshotEntries == 0 {
			on.SnapshotEntries = math.MaxUint64
		}
		on.SnapshotBytes, on.AwayBytes = uint64(c.Journal.SnapshotBytes), uint64(c.Journal.AwayBytes)
		on.SnapshotEvery, on.SnapshotsKept = c.Journal.SnapshotEvery.D(), c.Journal.Snapshots
		on.JournalDisk, on.SmallJournal = c.JournalDisk, c.InDemo()
	} else {
		on.LeftJournal = c.journalDir()
	}
	on.Members, on.Join = c.Program().Replicas(Listed(c.Members)), c.Join
	var err error
	on.SuspectAfter, err = c.Timing.suspectAfter()
	if err != nil {
		return on, err
	}
	if on.SuspectAfter == 0 && !c.Gateway.ServesAll() {
		on.SuspectAfter = replica.SuspectNever
	}
	on.StateTLS, err = c.stateTLS()
	if err != nil {
		return on, err
	}
	if c.Provider == "tcp" {
		on.Provider.TLS, err = c.replicationTLS()
	}
	return on, err
}

// stateTLS is InnerTLS for Host. A tool gets the same value each time after Follow, so that its
// requests share their connections (package httppool).
func (c *Config) stateTLS() (*tls.Config, error) {
	secure, err := c.InnerTLS()
	if isTool := c.Replication.Shown == nil; secure == nil || !isTool || c.inForce == nil {
		return secure, err
	}
	c.inForce.stateTLS.CompareAndSwap(nil, secure)
	return c.inForce.stateTLS.Load(), nil
}

// InDemo reports whether a demo runs the replica. Such a replica shares a laptop with the others,
// so it saves memory and disk space at some cost in speed.
func (c *Config) InDemo() bool { return c.Demo.OpeningFile != "" }

// BookLimits makes the state machine's bounds.
func (c *Config) BookLimits() book.Limits {
	l := book.DefaultLimits()
	l.Earlier.PriceNodes, l.EarlierInstruments, l.EarlierParticipants = l.PriceNodes, l.Instruments, l.Participants
	l.Instruments, l.Participants = 1<<14, 1<<12
	l.Orders, l.ClientIDs, l.Sessions = c.Limits.Orders, c.Limits.ClientIDs, reports.MaxSessions-1
	l.PriceNodes = max(l.PriceNodes, l.Orders/16)
	// and so it is with a program that knows no later behaviour: it has its own defaults
	if l.Orders == defaultOrders {
		l.Earlier.Orders = 1 << 18
	}
	if l.ClientIDs == defaultClientIDs {
		l.Earlier.ClientIDs = 1 << 21
	}
	return l
}

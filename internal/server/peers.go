package server

import (
	"time"

	"exchange/internal/admin"
	"exchange/internal/records"
	"exchange/internal/server/peers"
)

var _ admin.BridgeHost = operated{}

func (o operated) KnowsStream(name string) bool { return o.r.peers.Bridges.Knows(name) }
func (o operated) RetireStream(name string)     { o.r.peers.Bridges.Retire(name) }

// forPeers returns the parts and functions of this replica that package peers needs.
func (r *Replica) forPeers() peers.Replica {
	return peers.Replica{
		Config: r.cfg, Log: r.log, Status: r.status.Load, Hashes: r.hashes, Clock: r.clock, Plan: r.plan,
		Tables:    r.host.limits.Bounds(),
		UseSecret: r.entry.Directory().SetProofSecret, Fail: r.fail, LacksRoom: r.records.lacksRoom,
		MakesStatements: func() bool { return r.ledger.Making() },
		EpochID:         func() uint64 { return r.loop.Status().EpochID },
		HistoryAt:       func(command uint64) time.Time { return records.HistoryAt(r.records.allHistories(), command) },
	}
}

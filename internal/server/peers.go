package server

import (
	"time"

	"exchange/internal/records"
	"exchange/internal/server/peers"
)

// forPeers returns the parts and functions of this replica that package peers needs.
func (r *Replica) forPeers() peers.Replica {
	return peers.Replica{
		Config: r.cfg, Log: r.log, Status: r.status.Load, Hashes: r.hashes, Clock: r.clock, Plan: r.plan,
		Tables: r.host.limits.Bounds(), MembersChanged: func() bool { return r.members.version() > 0 },
		UseSecret: r.entry.Directory().SetProofSecret, Fail: r.fail,
		EpochID:   func() uint64 { return r.loop.Status().EpochID },
		HistoryAt: func(command uint64) time.Time { return records.HistoryAt(r.records.allHistories(), command) },
	}
}

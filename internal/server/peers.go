package server

import (
	"time"

	"exchange/internal/records"
	"exchange/internal/server/peers"
)

// forPeers returns what the comparison with the other replicas has of this replica.
func (r *Replica) forPeers() peers.Replica {
	return peers.Replica{
		Config: r.cfg, Log: r.log, Status: r.status.Load, Hashes: r.hashes, Clock: r.clock, Plan: r.plan,
		Tables: r.host.limits.Bounds(), MembersChanged: func() bool { return r.members.version() > 0 },
		UseSecret: r.entry.Directory().SetProofSecret, Fail: r.fail,
		HistoryAt: func(command uint64) time.Time { return records.HistoryAt(r.records.allHistories(), command) },
	}
}

package remote

import (
	"context"
	"net/http"
	"slices"
	"time"

	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/store/archive"
	"exchange/internal/wait"
)

const (
	// repairTimeout limits each request of RepairArchive, and its wait for the replica.
	repairTimeout = 5 * time.Second
	repairPoll    = 200 * time.Millisecond
)

// RepairArchive makes the configuration's own replica read the given gaps of its archive, so that
// it notices them. It then waits a while until the replica has fetched the messages, or has found
// that they are gone. It does nothing if the replica does not answer.
func RepairArchive(ctx context.Context, cfg config.Config, gaps []archive.Gap) {
	_ = cfg.FollowCluster() // the file's own address is then the best one
	own, known := cfg.Member(cfg.ID)
	if !known {
		return
	}
	client := replicaapi.NewClient(replicaapi.MemberOptions(&cfg))
	defer client.CloseIdleConnections()
	for _, gap := range gaps {
		path := replicaapi.ArchiveBlocksPath(gap.Stream, gap.Last/archive.BlockMessages, 0)
		if _, err := client.Do(http.MethodGet, cfg.Inner(own), path, "", repairTimeout); err != nil || ctx.Err() != nil {
			return
		}
	}
	fetching := func(gap archive.Gap) bool { return gap.State == archive.Fetching }
	for began := time.Now(); time.Since(began) < repairTimeout && ctx.Err() == nil; wait.Sleep(ctx, repairPoll) {
		var left replicaapi.ArchiveGaps
		_, err := client.Get(cfg.Inner(own), replicaapi.ArchivePath+"?"+replicaapi.ArchiveGapsKey, repairTimeout, &left)
		if err != nil || !slices.ContainsFunc(left.Gaps, fetching) {
			return
		}
	}
}

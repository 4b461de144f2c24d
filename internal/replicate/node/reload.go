package node

import (
	"errors"
	"slices"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/replicate/behind"
	"exchange/internal/replicate/cluster"

	"github.com/rs/zerolog"
)

// A replica whose server has crashed takes the state of another one. If a client repeats the
// command at each new leader, the last server may crash before the first is loaded again. Then only
// the journals have the data, and the replicas load them as after a restart of all.

// ErrReload: the replica has stopped in order, and has to be started again to load its journal.
var ErrReload = errors.New("no replica has the data in its server; start this one again to load its journal")

const (
	// reloadAfter is how many surveys in a row must find no state, surveyPause apart. A replica is
	// without one for a moment whenever it begins an epoch.
	reloadAfter = 4
	surveyPause = 500 * time.Millisecond
)

// watchForLoss stops the replica with ErrReload when its server is discarded and no member can give
// a state. Without a journal it only logs that.
func watchForLoss(server *behind.Server, cfg *cluster.Config, log zerolog.Logger) {
	r := server.Replica.Load()
	for surveys := 0; !r.Stopping(); time.Sleep(surveyPause) {
		if server.Discarded() == nil || !allLost(cfg.Ask(false)) {
			surveys = 0
		} else {
			surveys++
			if surveys == reloadAfter {
				reload(r, cfg, log)
			}
		}
	}
}

// allLost tells whether no voter has a state. A voter that does not answer may have one.
func allLost(s cluster.Survey) bool {
	return !slices.ContainsFunc(s.Replicas, func(r cluster.Report) bool { return r.Votes() && (r.Error != "" || r.Replica.State) })
}

func reload(r *replica.Replica, cfg *cluster.Config, log zerolog.Logger) {
	if cfg.Journal == "" {
		log.Error().Msg("no replica has the data in its server, and this one has no journal; " +
			"to begin without data, stop all replicas, remove their dir, start them, and run found")
		return
	}
	log.Warn().Msg("no replica has the data in its server; this one starts again and loads its journal")
	r.Fail(ErrReload)
}

package daemon

import (
	"runtime/debug"
	"time"

	"exchange/internal/config"
	"exchange/internal/machine"

	"github.com/rs/zerolog"
)

// A replica stays within its container's memory in two ways:
//
//  1. it lowers its default limits until the full tables fit (Config.FitContainer);
//  2. it watches its resident memory, and collects garbage when that comes near the limit.
//
// Go's own memory limit is of no use for the second: it counts all that the tables reserve, and a
// container only the pages that were written to.

const (
	// memoryShare is which part of a container's memory the program uses before it collects garbage
	// at any price: the rest is for what the system keeps of its sockets and files.
	memoryShare = 0.85
	// fastestGrowth is how many bytes a second the process may gain between two looks.
	fastestGrowth = 4 << 30
	// leastGarbage is how many bytes are worth a collection when the data alone fills the share.
	leastGarbage = 16 << 20
)

// obeyMemoryLimit sets the limits and the collector of a replica for a container with so many
// bytes; 0: there is no container.
func obeyMemoryLimit(cfg *config.Config, limit int64, log zerolog.Logger) {
	if limit > 0 {
		share := int64(memoryShare * float64(limit))
		log.Info().Int64("bytes", limit).Msg("the memory of this container is bounded")
		lowered, fits := cfg.FitContainer(share)
		if len(lowered) > 0 {
			log.Warn().Strs("settings", lowered).
				Msg("this container is too small for default limits, so they are lowered, those in [limits] for the whole cluster; add memory, or set other values")
		}
		if !fits {
			log.Warn().Msg("this container is too small for the limits, and the replica is killed if they are reached; add memory, or lower them (exchange config check)")
		}
		w := memoryWatch{share: share, resident: machine.Resident, collect: debug.FreeOSMemory, log: log}
		go func() {
			for {
				time.Sleep(w.look())
			}
		}()
	}
	debug.SetGCPercent(cfg.CollectorPercent(limit))
	if cfg.InDemo() {
		refuseLargePages()
		go collectEarly()
	}
}

// collectEarly returns garbage to the system whenever the resident memory has grown by an eighth.
// The collector's own pace goes by what the tables reserve, so it lets several times as much
// garbage gather as a demo has data.
func collectEarly() {
	var kept int64
	for range time.Tick(time.Second) {
		now := machine.Resident()
		kept = min(kept, now)
		if now > kept+kept/8 {
			debug.FreeOSMemory()
			kept = machine.Resident()
		}
	}
}

// memoryWatch collects garbage when the resident memory is beyond a share.
type memoryWatch struct {
	share    int64
	resident func() int64
	collect  func()
	log      zerolog.Logger
	kept     int64 // resident after the last collection
}

// look collects if that is due, and returns the time until the next look.
func (w *memoryWatch) look() time.Duration {
	now := w.resident()
	w.kept = min(w.kept, now)
	if now > max(w.share, w.kept+leastGarbage) {
		w.collect()
		now = w.resident()
		if now > w.share && w.kept <= w.share {
			w.log.Warn().Int64("bytes", now).Msg("the container's memory is nearly full; add memory, or lower the limits")
		}
		w.kept = now
	}
	untilFull := time.Duration(float64(w.share-now) / fastestGrowth * float64(time.Second))
	return min(max(untilFull, 10*time.Millisecond), time.Second)
}

package replica

import (
	"testing"
	"time"

	"exchange/rdmaio/sim"
)

func TestOnlyStreamsShortenTheTimeout(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*relay)
		short  bool
	}{
		"streams":      {func(*relay) {}, true},
		"not in force": {func(a *relay) { a.off = true }, false},
		"not wanted":   {func(a *relay) { a.unwanted = true }, false},
	} {
		w := newRelays(t, 3, sim.Config{Seed: 7}, c.change)
		w.cfg.HeartbeatInterval, w.cfg.StreamSilence, w.cfg.Leaderless = 0, 0, 0
		w.start(1, 2, 3)
		w.run(40 * time.Millisecond)
		w.paused[1] = true
		w.run(2 * DefaultSuspectAfter)
		if replaced := w.apps[2].r.node.Leading(); replaced != c.short {
			t.Errorf("%s: the stalled leader was replaced: %v", name, replaced)
		}
	}
}

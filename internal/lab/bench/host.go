package bench

import (
	"fmt"

	"exchange/internal/machine"
)

// toleratedPercent is how much of one processor a benchmark may lose without a warning.
const toleratedPercent = 5

// WatchHost is machine.WatchHost for a benchmark.
func WatchHost() func() *machine.HostUse { return machine.WatchHost(toleratedPercent) }

// hostWarning returns the sentences about a disturbed run, or "".
func hostWarning(h *machine.HostUse) string {
	if h == nil || !h.Disturbed {
		return ""
	}
	return fmt.Sprintf("The host disturbed this run: other programs took %.0f %% of a processor, and the hypervisor %.0f %%. "+
		"The times are too long, above all p99; repeat the run on a quiet machine", h.Others, h.Stolen)
}

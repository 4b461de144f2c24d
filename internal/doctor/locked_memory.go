package doctor

import (
	"fmt"
	"strconv"
	"strings"

	"exchange/internal/config"

	"golang.org/x/sys/unix"
)

// lockedMemory checks that this process could pin the memory that an RDMA card accesses.
func (h hostFiles) lockedMemory(cfg *config.Config) Check {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_MEMLOCK, &limit); err != nil {
		return Check{"locked memory", OK, errNotKnown.Error(), ""}
	}
	return h.lockedMemoryWithin(limit.Cur, cfg)
}

func (h hostFiles) lockedMemoryWithin(limit uint64, cfg *config.Config) Check {
	const name = "locked memory"
	may := "any size"
	if limit < 1<<60 {
		may = fmt.Sprintf("at most %d KiB", limit>>10)
	}
	if cfg.Provider != "verbs" {
		return Check{name, OK, may + "; transport " + cfg.Provider + " needs no more", ""}
	}
	needs := pinnedBytes(cfg)
	text := fmt.Sprintf("%s; transport verbs pins up to %d KiB", may, needs>>10)
	switch {
	case limit >= needs:
		return Check{name, OK, text, ""}
	case h.mayLockAnySize():
		return Check{name, OK, text + ", but the limit does not apply to this user", ""}
	}
	return Check{name, Problem, text, "use: ulimit -l unlimited (LimitMEMLOCK=infinity in systemd)"}
}

// pinnedBytes estimates from above how much a replica with the transport verbs pins. Linux counts
// memory once for each registration. The transport registers every block in three protection
// domains, and on a card with untrusted access flags it registers each region a fourth time.
func pinnedBytes(cfg *config.Config) uint64 {
	const (
		domains    = 3
		cardQueues = 1 << 20 // the card's own queues for one member
	)
	log := uint64(cfg.Limits.LogBytes)
	members := uint64(len(cfg.Members))
	streams := min(log, 2<<20)
	window := min(log/4, 256<<10)
	regions := log + streams
	local := log + streams/16 + members*window
	return (domains+1)*regions + domains*local + members*cardQueues
}

// mayLockAnySize reports whether this process has the capability CAP_IPC_LOCK, as root has.
func (h hostFiles) mayLockAnySize() bool {
	const capIPCLock = 14
	status, _ := h.read("proc/self/status")
	_, after, _ := strings.Cut(status, "CapEff:")
	line, _, _ := strings.Cut(after, "\n")
	capabilities, err := strconv.ParseUint(strings.TrimSpace(line), 16, 64)
	return err == nil && capabilities&(1<<capIPCLock) != 0
}

package doctor

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/disk"
	"exchange/internal/machine"

	"golang.org/x/sys/unix"
)

// hostChecks looks at the host's settings. root is where its file systems /proc, /sys and /dev are:
// "/", but for tests. A demo works with all of them, only slower.
func hostChecks(root string, cfg *config.Config, demo bool) []Check {
	h := hostFiles(root)
	all := []Check{h.fencing(cfg, demo), h.overcommit(), h.memory(cfg, demo), h.lockedMemory(cfg)}
	return append(all, h.largePages(), h.governor(), h.idleStates(), h.cpuQuota(), h.isolated())
}

// hostFiles reads what the kernel says in files.
type hostFiles string

func (h hostFiles) read(name string) (string, error) {
	text, err := os.ReadFile(filepath.Join(string(h), name))
	return strings.TrimSpace(string(text)), err
}

// fencing needs userfaultfd with provider shm.
func (h hostFiles) fencing(cfg *config.Config, demo bool) Check {
	err := replica.CanRun("shm")
	switch {
	case demo:
		return found("userfaultfd", "replicas of this host can share memory", err, Warning, "a demo connects its replicas over TCP instead")
	case cfg.Provider == "shm":
		return found("userfaultfd", "replicas of this host can share memory", err, Problem, "set provider = 'tcp', or use Linux 6.4 or later (on Arm, 6.10)")
	}
	return found("provider", cfg.Provider+" can run here", replica.CanRun(cfg.Provider), Problem, "set `provider` to another transport")
}

func (h hostFiles) overcommit() Check {
	const name = "vm.overcommit_memory"
	mode, err := h.read("proc/sys/vm/overcommit_memory")
	switch {
	case err != nil:
		return Check{name, OK, errNotKnown.Error(), ""}
	case mode == "2":
		return Check{name, Problem, "2: a replica may not reserve the addresses that it needs", "use: sysctl vm.overcommit_memory=0"}
	}
	return Check{name, OK, mode, ""}
}

// memory compares what a replica takes at most with what the host has.
func (h hostFiles) memory(cfg *config.Config, demo bool) Check {
	has := machine.Memory(string(h))
	if limit := machine.MemoryLimit(string(h)); limit > 0 {
		has = min(has, limit)
	}
	needs := cfg.MostNeeds().Memory
	switch {
	case has == 0:
		return Check{"memory", OK, errNotKnown.Error(), ""}
	case demo:
		return Check{"memory", OK, GiB(has) + "; a demo's limits fit themselves to that", ""}
	case needs > has:
		return Check{"memory", Warning, fmt.Sprintf("%s, and full tables take %s", GiB(has), GiB(needs)), "lower limits.orders and limits.client_ids, or add memory"}
	}
	return Check{"memory", OK, fmt.Sprintf("%s, of which full tables take %s", GiB(has), GiB(needs)), ""}
}

// GiB writes a number of bytes for people.
func GiB(n int64) string { return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30)) }

func (h hostFiles) largePages() Check {
	mode, err := h.read("sys/kernel/mm/transparent_hugepage/enabled")
	switch {
	case err != nil:
		return Check{"large pages", OK, errNotKnown.Error(), ""}
	case strings.Contains(mode, "[never]"):
		return Check{"large pages", Warning, "never: orders take longer, and so does the end of a killed replica",
			"use: echo madvise > /sys/kernel/mm/transparent_hugepage/enabled"}
	}
	return Check{"large pages", OK, chosen(mode), ""}
}

// chosen gives the word in brackets, with which the kernel marks the present one of several.
func chosen(modes string) string {
	_, after, _ := strings.Cut(modes, "[")
	word, _, _ := strings.Cut(after, "]")
	return word
}

func (h hostFiles) governor() Check {
	files, _ := filepath.Glob(filepath.Join(string(h), "sys/devices/system/cpu/cpu*/cpufreq/scaling_governor"))
	var all []string
	for _, f := range files {
		text, _ := os.ReadFile(f)
		if mode := strings.TrimSpace(string(text)); mode != "" && !slices.Contains(all, mode) {
			all = append(all, mode)
		}
	}
	switch {
	case len(all) == 0:
		return Check{"processor speed", OK, "not controlled here, as in most virtual machines", ""}
	case len(all) > 1 || all[0] != "performance":
		return Check{"processor speed", Warning, "governor " + strings.Join(all, ", ") + ": single orders take longer", "use: cpupower frequency-set -g performance"}
	}
	return Check{"processor speed", OK, "governor performance", ""}
}

// idleStates are those from which a processor takes long to wake up. keep_awake avoids them.
func (h hostFiles) idleStates() Check {
	const slow = 10 // µs
	deepest := 0
	files, _ := filepath.Glob(filepath.Join(string(h), "sys/devices/system/cpu/cpu0/cpuidle/state*/latency"))
	for _, f := range files {
		text, _ := os.ReadFile(f)
		off, _ := os.ReadFile(filepath.Join(filepath.Dir(f), "disable"))
		if n, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil && strings.TrimSpace(string(off)) != "1" {
			deepest = max(deepest, n)
		}
	}
	request := filepath.Join(string(h), "dev/cpu_dma_latency")
	switch {
	case len(files) == 0:
		return Check{"idle states", OK, "not controlled here, as in most virtual machines", ""}
	case deepest <= slow:
		return Check{"idle states", OK, fmt.Sprintf("processors wake up within %d µs", deepest), ""}
	case unix.Access(request, unix.W_OK) == nil:
		return Check{"idle states", OK, fmt.Sprintf("processors wake up within %d µs; keep_awake avoids that", deepest), ""}
	}
	return Check{"idle states", Warning, fmt.Sprintf("processors take up to %d µs to wake up", deepest), "let the exchange write to /dev/cpu_dma_latency (see keep_awake)"}
}

const (
	// syncsMeasured is how often the disk is written to, slowSync from when on that is slow.
	syncsMeasured = 20
	slowSync      = 20 * time.Millisecond
	// leastFree is how much free space a replica cannot do without, bytes.
	leastFree = 1 << 30
)

// diskChecks look at the disk of the journal.
func diskChecks(cfg *config.Config) []Check {
	dir := cfg.JournalDir()
	if dir == "" {
		return []Check{{"journal", OK, "none, with durability none", ""}}
	}
	dir = nearestExisting(dir)
	return []Check{syncCheck(dir), freeCheck(dir, cfg)}
}

func syncCheck(dir string) Check {
	const name = "disk sync"
	took, err := measureSyncs(dir)
	if err != nil {
		return Check{name, Problem, err.Error(), "let the replica's user write to journal.dir, or choose another one"}
	}
	slices.Sort(took)
	median, longest := took[len(took)/2], took[len(took)-1]
	text := fmt.Sprintf("%v in %s, longest %v", median.Round(time.Microsecond), dir, longest.Round(time.Microsecond))
	if median > slowSync {
		return Check{name, Warning, text, "use a faster disk for journal.dir: with durability disk each order waits for it"}
	}
	return Check{name, OK, text, ""}
}

// measureSyncs writes small blocks, as the journal does, into a file that is removed at the end.
func measureSyncs(dir string) (took []time.Duration, err error) {
	f, err := os.CreateTemp(dir, "doctor-*")
	if err != nil {
		return nil, err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	block := make([]byte, 4096)
	for range syncsMeasured {
		begun := time.Now()
		if _, err = f.Write(block); err == nil {
			err = f.Sync()
		}
		if err != nil {
			return nil, err
		}
		took = append(took, time.Since(begun))
	}
	return took, nil
}

func freeCheck(dir string, cfg *config.Config) Check {
	const name = "free disk space"
	needs := cfg.MostNeeds().Disk
	free, _, err := disk.Space(dir)
	text := fmt.Sprintf("%s; full tables take %s", GiB(int64(free)), GiB(needs))
	switch {
	case err != nil:
		return Check{name, OK, errNotKnown.Error(), ""}
	case free < leastFree:
		return Check{name, Problem, text, "free space in " + dir + ": a replica whose disk is full stops"}
	case cfg.KeepsRecords() && int64(free) < int64(cfg.Records.KeepFreeBytes):
		return Check{name, Problem, text, "free space in " + dir + ", or lower records.keep_free_bytes: " +
			"new orders are refused while no majority of the voters has that much free"}
	case int64(free) < needs:
		return Check{name, Warning, text, "use a larger disk for journal.dir, or lower the limits"}
	}
	return Check{name, OK, text, ""}
}

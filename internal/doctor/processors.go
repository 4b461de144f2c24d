package doctor

import (
	"fmt"
	"strconv"
	"strings"

	"exchange/internal/machine"
)

// cpuQuota warns of a quota that the process can use up. The kernel then stops all threads of the
// group until the period ends, which the other replicas take for a stalled leader. Kubernetes gives
// whole cores only to a pod with a CPU limit, and such a quota covers all of the pod's cores.
func (h hostFiles) cpuQuota() Check {
	const name = "CPU quota"
	processors, group := machine.CPUQuota(string(h))
	if processors == 0 {
		return Check{name, OK, "none for this process; run doctor in the replica's unit or container", ""}
	}
	if usable := len(h.usableProcessors()); usable > 0 && processors >= float64(usable) {
		return Check{name, OK, fmt.Sprintf("%.3g processors, which covers all %d that this process may use", processors, usable), ""}
	}
	return Check{name, Warning,
		fmt.Sprintf("%.3g processors in %s: a throttled replica stalls, which causes spurious failovers", processors, group),
		"remove CPUQuota=, --cpus or limits.cpu; to confine a replica, give it whole cores: with AllowedCPUs=, " +
			"or in Kubernetes with the CPU manager's static policy, and limits that equal the requests"}
}

// usableProcessors returns the processors on which this process may run, or none if that is not
// known.
func (h hostFiles) usableProcessors() map[int]bool {
	status, _ := h.read("proc/self/status")
	_, allowed, _ := strings.Cut(status, "Cpus_allowed_list:")
	allowed, _, _ = strings.Cut(allowed, "\n")
	return processorSet(allowed)
}

// isolated warns if this process is confined to isolated processors. Linux does not balance threads
// between those, so all threads would share one.
func (h hostFiles) isolated() Check {
	const name = "isolated processors"
	text, err := h.read("sys/devices/system/cpu/isolated")
	switch {
	case err != nil:
		return Check{name, OK, errNotKnown.Error(), ""}
	case text == "":
		return Check{name, OK, "none; on a host with other work, reserve cores with systemd's AllowedCPUs=", ""}
	}
	isolated, usable := processorSet(text), h.usableProcessors()
	confined := len(usable) > 0
	for processor := range usable {
		confined = confined && isolated[processor]
	}
	if confined {
		return Check{name, Warning, text + ", and this process may use no others: all its threads share one of them",
			"remove isolcpus= from the kernel's command line, and reserve cores with systemd's AllowedCPUs="}
	}
	return Check{name, OK, text + "; do not run the replica on them, because Linux does not spread its threads there", ""}
}

// processorSet reads a list of the kernel, such as "0-3,8".
func processorSet(list string) map[int]bool {
	set := map[int]bool{}
	for part := range strings.SplitSeq(strings.TrimSpace(list), ",") {
		from, to, _ := strings.Cut(part, "-")
		first, err := strconv.Atoi(from)
		last, _ := strconv.Atoi(to)
		for n := first; err == nil && n <= max(first, last); n++ {
			set[n] = true
		}
	}
	return set
}

package verbs

import (
	"fmt"
	"regexp"
	"strings"
)

// kernelState is what the system says of how its kernel is preempted. What cannot be read is empty.
type kernelState struct {
	version string // as uname -v has it
	sched   string // /sys/kernel/debug/sched/preempt, which only root may read
	cmdline string // /proc/cmdline
	config  string // the options that the kernel was built with
}

var (
	presentMode = regexp.MustCompile(`\((\w+)\)`)
	bootMode    = regexp.MustCompile(`(?:^|\s)preempt=(\w+)`)
	builtMode   = regexp.MustCompile(`(?m)^CONFIG_PREEMPT(?:_(NONE|VOLUNTARY|LAZY))?=y$`)
)

// preemption is the kernel's preemption model: none, voluntary, lazy, full, or "" if nothing says
// which.
func (k *kernelState) preemption() string {
	if strings.Contains(k.version, "PREEMPT_RT") {
		return "full"
	}
	if m := presentMode.FindStringSubmatch(k.sched); m != nil {
		return m[1]
	}
	if !strings.Contains(k.version, "PREEMPT") {
		return "voluntary" // or none: the version does not tell those apart
	}
	if !strings.Contains(k.version, "PREEMPT_DYNAMIC") {
		return "full"
	}
	if all := bootMode.FindAllStringSubmatch(k.cmdline, -1); len(all) > 0 {
		return all[len(all)-1][1]
	}
	if m := builtMode.FindStringSubmatch(k.config); m != nil {
		if m[1] == "" {
			return "full"
		}
		return strings.ToLower(m[1])
	}
	return ""
}

// runsToItsEnd is nil if a piece of this kernel that copies a packet is over before anything else
// runs on its CPU: see quiesce.
func (k *kernelState) runsToItsEnd() error {
	const remedy = "Soft-RoCE could go on writing after a right was taken: boot with preempt=voluntary, or use the " +
		"transport tcp"
	switch mode := k.preemption(); mode {
	case "none", "voluntary":
		return nil
	case "":
		return fmt.Errorf("the preemption model of this kernel (%s) is unknown: as root, mount debugfs on /sys/kernel/debug; %s", strings.TrimSpace(k.version), remedy)
	default:
		return fmt.Errorf("this kernel's preemption model is %s: %s", mode, remedy)
	}
}

package idle

import (
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// endsWithParent returns attributes that make the kernel kill the child when its parent dies. This
// works even for a stopped child, which would not notice the end of its input.
func endsWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }

// lower moves all threads of the process to the scheduling class SCHED_IDLE. A high nice value is
// not enough, because such a thread may finish its time slice before it is preempted.
func lower() {
	eachThread(func(id int) bool {
		attr, err := unix.SchedGetAttr(id, 0)
		if err != nil || attr.Policy == unix.SCHED_IDLE {
			return false
		}
		attr.Policy, attr.Priority = unix.SCHED_IDLE, 0
		return unix.SchedSetAttr(id, attr, 0) == nil
	})
}

// These arguments of ioprio_set(2) select a single thread and the idle I/O class.
const (
	ioprioOfThread = 1
	ioprioIdle     = 3 << 13
)

// yield raises the nice value of all threads, and gives their disk I/O the lowest priority.
func yield() {
	eachThread(func(id int) bool {
		_, _, _ = unix.Syscall(unix.SYS_IOPRIO_SET, ioprioOfThread, uintptr(id), ioprioIdle)
		attr, err := unix.SchedGetAttr(id, 0)
		return err == nil && attr.Policy == unix.SCHED_NORMAL && attr.Nice < niceness &&
			unix.Setpriority(unix.PRIO_PROCESS, id, niceness) == nil
	})
}

// eachThread calls change for every thread of the process, and repeats that until a pass changes no
// thread. Threads that start later inherit the change. Errors are ignored, because the process also
// works at its normal priority.
func eachThread(change func(id int) (changed bool)) {
	for changed := true; changed; {
		changed = false
		threads, _ := os.ReadDir("/proc/self/task")
		for _, t := range threads {
			id, _ := strconv.Atoi(t.Name())
			changed = change(id) || changed
		}
	}
}

package machine

import (
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"
)

const (
	// tick is the unit of processor time in /proc.
	tick = 10 * time.Millisecond
	// disturbedTicks is the loss of processor time that rounding alone may give.
	disturbedTicks = 5
	// kernelThread is a bit of the flags in /proc/PID/stat.
	kernelThread = 0x200000
)

// HostUse is the processor time that a measurement could not have, in percent of one processor.
type HostUse struct {
	Others    float64 `json:"other_programs_percent"`
	Stolen    float64 `json:"stolen_percent"` // by the hypervisor
	Disturbed bool    `json:"disturbed"`
}

// WatchHost is called before a measurement. The function that it returns is called when all of the
// measurement's processes have ended, and returns nil if the system does not tell. The measurement
// is disturbed if it has lost more than the tolerated percentage of one processor.
func WatchHost(tolerated float64) func() *HostUse {
	proc, began := os.DirFS("/proc"), time.Now()
	before, known := readHostTicks(proc, os.Getpid())
	return func() *HostUse {
		after, still := readHostTicks(proc, os.Getpid())
		if !known || !still {
			return nil
		}
		return after.since(before, time.Since(began), tolerated)
	}
}

// hostTicks count since the host's start.
type hostTicks struct{ others, stolen int64 }

func (t hostTicks) since(before hostTicks, took time.Duration, tolerated float64) *HostUse {
	others, stolen := max(t.others-before.others, 0), max(t.stolen-before.stolen, 0)
	percent := func(ticks int64) float64 { return 100 * float64(ticks) * float64(tick) / float64(took) }
	return &HostUse{Others: percent(others), Stolen: percent(stolen),
		Disturbed: others+stolen > disturbedTicks && percent(others+stolen) > tolerated}
}

// readHostTicks reads the files of proc(5). A process that has ended is in the time of its parent.
// The kernel's threads are left out, since they work for the measurement too.
func readHostTicks(proc fs.FS, self int) (t hostTicks, known bool) {
	// numbers returns the fields that follow the last mark in a file; a text is 0.
	numbers := func(file, mark string) (all []int64) {
		text, _ := fs.ReadFile(proc, file) // a process may have ended
		if at := strings.LastIndex(string(text), mark); at >= 0 {
			for field := range strings.FieldsSeq(string(text[at+len(mark):])) {
				n, _ := strconv.ParseInt(field, 10, 64)
				all = append(all, n)
			}
		}
		return all
	}
	const steal, flags, userTime = 7, 6, 11 // system time and both of the children follow the last
	cpu := numbers("stat", "cpu ")
	if len(cpu) <= steal {
		return t, false
	}
	t.stolen = cpu[steal]
	files, _ := fs.Glob(proc, "[0-9]*/stat")
	for _, file := range files {
		f := numbers(file, ")")
		if len(f) > userTime+3 && f[flags]&kernelThread == 0 && file != fmt.Sprint(self, "/stat") {
			t.others += f[userTime] + f[userTime+1] + f[userTime+2] + f[userTime+3]
		}
	}
	return t, true
}

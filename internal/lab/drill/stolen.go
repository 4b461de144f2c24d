package drill

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// stealTick is the unit of /proc/stat.
const stealTick = int64(10 * time.Millisecond)

// stolenTime is how long the host of this virtual machine has kept its processors from running, ns;
// 0 without such a host.
func stolenTime() int64 {
	text, _ := os.ReadFile("/proc/stat")
	line, _, _ := strings.Cut(string(text), "\n")
	const steal = 8 // cpu user nice system idle iowait irq softirq steal
	if fields := strings.Fields(line); len(fields) > steal {
		ticks, _ := strconv.ParseInt(fields[steal], 10, 64)
		return ticks * stealTick
	}
	return 0
}

// stealSamples are readings of stolenTime, in order.
type stealSamples []struct{ at, stolen int64 }

func (t *stealSamples) note(at, stolen int64) {
	*t = append(*t, struct{ at, stolen int64 }{at, stolen})
}

// explain tells whether the host took processors during a wait, and enough for all of it.
func (t stealSamples) explain(from, until int64) bool {
	var stolen int64
	for i := 1; i < len(t); i++ {
		if t[i-1].at <= until && t[i].at >= from {
			stolen += t[i].stolen - t[i-1].stolen
		}
	}
	return stolen > 0 && until-from < stolen+stealTick
}

// answerTimes are the good clients' times from order to answer.
type answerTimes struct {
	all []int64
	// undisturbed lacks those that steal time explains, the quick ones too.
	undisturbed []int64
}

func (a *answerTimes) add(from, until int64, t stealSamples) {
	a.all = append(a.all, until-from)
	if !t.explain(from, until) {
		a.undisturbed = append(a.undisturbed, until-from)
	}
}

// judged are the times that count: all, if too few are undisturbed.
func (a *answerTimes) judged() []int64 {
	if len(a.undisturbed) < len(a.all)/4 {
		return a.all
	}
	return a.undisturbed
}

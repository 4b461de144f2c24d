package drill

import (
	"errors"
	"fmt"
	"strings"
	"syscall"

	"exchange/internal/cluster"
)

// Every drill's text ends with pass, fail or unfinished. A drill is unfinished if the user or a
// limit of the host ended it early, and it had found nothing wrong by then.
const unfinished = "unfinished"

// Outcome returns the verdict for people. The field Verdict has fail for an unfinished drill too.
func (r *Report) Outcome() string {
	sofar := *r
	sofar.EndedEarly = false
	if r.EndedEarly && sofar.Passed() {
		return unfinished
	}
	return r.Verdict
}

// Outcome returns the worst outcome of the drills.
func (r *Results) Outcome() string {
	worst := r.Verdict
	for _, d := range r.Drills {
		switch d.Outcome() {
		case "fail":
			return "fail"
		case unfinished:
			worst = unfinished
		}
	}
	return worst
}

var errHostLimit = errors.New("a limit of this host")

// hostLimits has the words of the system and of Go's runtime for each resource that can run out.
var hostLimits = []struct{ words, advice string }{
	{"no space left on device", "a full disk; free space, or choose another --dir"},
	{"disk quota exceeded", "the disk quota; free space, or choose another --dir"},
	{"file too large", "the size of files; raise it (ulimit -f)"},
	{"too many open files", "open files; allow more (ulimit -n)"},
	{"out of memory", "memory; add some, or raise ulimit -v"},
	{"cannot allocate memory", "memory; add some, or raise ulimit -v"},
	{"failed to create new OS thread", "threads; allow more (ulimit -u)"},
	{"pthread_create failed", "threads or their memory; raise ulimit -u and -v"},
}

// WithHostLimit puts a limit of the host in front of the error that has ended a drill, if the error
// or a replica's log shows that the limit was reached. The cluster must not be stopped yet.
func WithHostLimit(c *cluster.Cluster, err error) error {
	return withHostLimit(err, func(words string) bool { return c.Said(words) > 0 })
}

func withHostLimit(err error, logged func(words string) bool) error {
	if err == nil {
		return nil
	}
	for _, l := range hostLimits {
		if strings.Contains(err.Error(), l.words) || logged(l.words) {
			first, _, _ := strings.Cut(err.Error(), "\n") // the other lines are logs and stacks
			return fmt.Errorf("%w: %s\n%s", errHostLimit, l.advice, first)
		}
	}
	// A replica that is short of files refuses connections before the system does.
	var files syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) == nil && files.Cur < 512 {
		return fmt.Errorf("%w\na limit of this host may be the cause: %d open files (ulimit -n)", err, files.Cur)
	}
	return err
}

// withHostLimit is WithHostLimit, unless the drill itself may have made the disks fail.
func (s *scene) withHostLimit(err error) error {
	if s.scenario.disks && s.phases.struck != nil {
		return err
	}
	return WithHostLimit(s.own, err)
}

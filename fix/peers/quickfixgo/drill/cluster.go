package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"
)

// waitTimeout is how long the drill waits for a leader, for a handover, or for the expected answer
// from a client, HAProxy or a replica.
const waitTimeout = 60 * time.Second

// A cluster is a demo or an installed cluster. Both start a replica again that a signal has ended.
type cluster interface {
	start() error
	// stop ends all processes, also after a failed start.
	stop()
	describe() (*description, error)
	// command runs a command of the exchange against the cluster, and returns its standard output.
	command(args ...string) ([]byte, error)
}

// description has the fields of a demo's cluster.json that the drill needs.
type description struct {
	Replicas []replica `json:"replicas"`
	Sessions []login   `json:"fix_sessions"`

	authority string // the file that clients trust; empty without TLS
	leader    int    // the leader's process id, which waitLeader sets
}

type replica struct {
	ID       int    `json:"id"`
	PID      int    `json:"pid"`
	FIX      string `json:"fix"`
	HTTP     string `json:"http"`
	NonVoter bool   `json:"non_voter"`
}

// login is a FIX session. Its SenderCompID is also its username.
type login struct {
	Sender   string `json:"sender"`
	Password string `json:"password"`
}

// addresses returns the FIX addresses of the voters, or those of the non-voters.
func (d *description) addresses(nonVoters bool) (list []string) {
	for _, r := range d.Replicas {
		if r.NonVoter == nonVoters {
			list = append(list, r.FIX)
		}
	}
	return list
}

// output runs a program, and returns its standard output.
func output(program string, args ...string) ([]byte, error) {
	var said bytes.Buffer
	c := exec.Command(program, args...)
	c.Stderr = &said
	out, err := c.Output()
	if err != nil {
		return nil, fmt.Errorf("exchange %s: %w: %s", strings.Join(args, " "), err, &said)
	}
	return out, nil
}

// waitLeader waits until the cluster has one leader and every replica has caught up. It ignores a
// leader whose process id is the last argument. The drill must wait like this before the next kill.
// Otherwise a second replica could die before the first has recovered, and a cluster without
// journals would lose its majority permanently.
func waitLeader(c cluster, not int) (d *description, err error) {
	whole := eventually(func() bool {
		if d, err = c.describe(); err != nil {
			return false
		}
		leaders := 0
		for _, r := range d.Replicas {
			s := statusOf(r.HTTP)
			if s.PID != r.PID || !s.caughtUp() {
				return false
			}
			if s.Role == "leader" && s.Serving { // A new leader takes no command before it serves.
				d.leader = s.PID
				leaders++
			}
		}
		return leaders == 1 && d.leader != not
	})
	if !whole {
		return nil, fmt.Errorf("no leader of a whole cluster in %v", waitTimeout)
	}
	return d, nil
}

// status has the fields of a replica's status that the drill needs.
type status struct {
	PID      int    `json:"pid"`
	Role     string `json:"role"`
	Voter    bool   `json:"voter"`
	NonVoter bool   `json:"non_voter"`
	Serving  bool   `json:"serving"`

	answers bool // also set by a replica that is starting, which has no status yet
}

func (s status) caughtUp() bool { return (s.Voter || s.NonVoter) && s.Role != "learner" }

// statusOf returns a replica's status, or the zero status if the replica does not answer.
func statusOf(address string) (s status) {
	client := http.Client{Timeout: time.Second}
	if answer, err := client.Get("http://" + address + "/v1/status"); err == nil {
		defer answer.Body.Close()
		s.answers = true
		_ = json.NewDecoder(answer.Body).Decode(&s)
	}
	return s
}

// killLeader kills the leader. It then waits until another process leads, and the killed replica
// has restarted and caught up.
func killLeader(c cluster) error {
	d, err := waitLeader(c, 0)
	if err != nil {
		return err
	}
	if err := syscall.Kill(d.leader, syscall.SIGKILL); err != nil {
		return err
	}
	_, err = waitLeader(c, d.leader)
	return err
}

// stopFor is the shortest time for which a leader stays stopped. It is long enough for the other
// replicas to regard the leader as failed.
const stopFor = 300 * time.Millisecond

// handOverAndStop makes the leader hand over. It then pauses the new leader with SIGSTOP until
// another replica has become the leader.
func handOverAndStop(c cluster) (err error) {
	handedOver := eventually(func() bool { // a handover may time out on a busy host
		_, err = c.command("admin", "switchover")
		return err == nil
	})
	if !handedOver {
		return err
	}
	d, err := waitLeader(c, 0)
	if err != nil {
		return err
	}
	if err := syscall.Kill(d.leader, syscall.SIGSTOP); err != nil {
		return err
	}
	defer syscall.Kill(d.leader, syscall.SIGCONT)
	time.Sleep(stopFor)
	leadsInstead := func(r replica) bool { return r.PID != d.leader && statusOf(r.HTTP).Role == "leader" }
	if !eventually(func() bool { return slices.ContainsFunc(d.Replicas, leadsInstead) }) {
		return fmt.Errorf("no replica replaced the stopped leader in %v", waitTimeout)
	}
	return nil
}

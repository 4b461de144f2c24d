// Command drill starts a cluster with `exchange demo`, and lets clients built on other FIX engines
// enter orders. It kills the leader many times, and then checks the results that the clients
// report. With --nights, it resets sequence numbers instead (nights.go).
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// description has the fields of the demo's cluster.json that the drill needs.
type description struct {
	Leader   int `json:"leader"`
	Replicas []struct {
		ID       int    `json:"id"`
		PID      int    `json:"pid"`
		Alive    bool   `json:"alive"`
		FIX      string `json:"fix"`
		HTTP     string `json:"http"`
		NonVoter bool   `json:"non_voter"`
	} `json:"replicas"`
	Sessions []struct {
		Sender   string `json:"sender"`
		Target   string `json:"target"`
		Username string `json:"username"`
		Password string `json:"password"`
	} `json:"fix_sessions"`
}

// seen is the result that a client prints at its end.
type seen struct {
	Engine     string   `json:"engine"`
	Sent       int      `json:"sent"`
	New        int      `json:"new"`
	Rejected   int      `json:"rejected"`
	Logons     int      `json:"logons"`
	Unanswered []string `json:"unanswered"`
	Doubled    []string `json:"doubled"`
	TooLow     []string `json:"too_low"`
	Holes      []string `json:"holes"`
	Reused     []string `json:"reused"`
	Cancelled  []string `json:"cancelled"`
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "drill:", err)
		os.Exit(1)
	}
}

// waitTimeout is how long the drill waits for a leader, for a handover, or for the expected answer
// from HAProxy or a replica.
const waitTimeout = 60 * time.Second

func run() (err error) {
	exchange := flag.String("exchange", "", "the exchange program")
	clients := flag.String("clients", "", "client programs, with commas between; each gets a session of its own")
	kills := flag.Int("kills", 50, "how often the leader is killed")
	settle := flag.Duration("settle", 2500*time.Millisecond, "time from a kill's new leader to the next kill")
	port := flag.Int("base-port", 9600, "of the cluster")
	traders := flag.Int("traders", 4, "our own clients besides")
	haproxy := flag.String("haproxy", "", "the manual's haproxy.cfg: the clients go through HAProxy")
	gateways := flag.Int("gateways", 0, "non-voters: the clients use only those, and must log on only once; "+
		"before each kill the leader hands over, and the next one is stopped")
	nightCount := flag.Int("nights", 0, "in place of kills, so many ends of session time; the clients are pipe programs")
	flag.Parse()
	if *gateways > 0 && *haproxy != "" {
		return errors.New("the manual's HAProxy knows no non-voters: leave out --gateways or --haproxy")
	}
	var dir string
	if dir, err = os.MkdirTemp("", "fix-peers"); err != nil {
		return err
	}
	defer func() {
		if err == nil {
			_ = os.RemoveAll(dir)
		} else {
			fmt.Fprintln(os.Stderr, "drill: the cluster's logs are in", dir)
		}
	}()
	demo := exec.Command(*exchange, "demo", "--quiet", "--dir", filepath.Join(dir, "cluster"), "--base-port",
		fmt.Sprint(*port), "--traders", fmt.Sprint(*traders),
		"--restart-after", "500ms", "--gateways", fmt.Sprint(*gateways))
	if *nightCount > 0 {
		demo.Args = append(demo.Args, "--provider", "tcp", "--durability", "disk")
	}
	demo.Stdout, demo.Stderr = io.Discard, os.Stderr
	demo.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	if err := demo.Start(); err != nil {
		return err
	}
	defer func() {
		if err != nil { // keep the logs, because the demo removes its files when it ends
			logs, _ := filepath.Glob(filepath.Join(dir, "cluster", "*.log"))
			for _, l := range logs {
				_ = os.Link(l, filepath.Join(dir, filepath.Base(l)))
			}
		}
		_ = demo.Process.Signal(syscall.SIGINT)
		_ = demo.Wait()
	}()
	file := filepath.Join(dir, "cluster", "cluster.json")
	d, err := waitLeader(file, 0)
	if err != nil {
		return err
	}
	if *nightCount > 0 {
		manual, err := os.ReadFile("docs/examples/quickfix.cfg")
		if err != nil {
			return err
		}
		n := nights{exchange: *exchange, file: file, dir: dir, manual: string(manual), demo: d}
		return n.run(strings.Split(*clients, ","), *nightCount)
	}
	var addresses []string
	for _, r := range d.Replicas {
		if r.NonVoter == (*gateways > 0) {
			addresses = append(addresses, r.FIX)
		}
	}
	var proxy *balancer
	if *haproxy != "" {
		if proxy, err = startBalancer(*haproxy, file, *port); err != nil {
			return err
		}
		defer proxy.stop()
		addresses = []string{proxy.address(fixPort)}
	}
	var programs []*program
	for i, path := range strings.Split(*clients, ",") {
		first := i / 2 % len(addresses) // so that each replica is the first choice of both engines
		p, err := startClient(path, slices.Concat(addresses[first:], addresses[:first]), d, i, dir)
		if err != nil {
			return err
		}
		defer p.cmd.Process.Kill()
		programs = append(programs, p)
	}
	for n := range *kills {
		time.Sleep(*settle)
		if *gateways > 0 {
			if err := handOverAndStop(*exchange, file); err != nil {
				return fmt.Errorf("before kill %d: %w", n+1, err)
			}
		}
		if d, err = kill(file, d); err != nil {
			return fmt.Errorf("kill %d: %w", n+1, err)
		}
		if proxy != nil {
			if err := proxy.probe(); err != nil {
				return fmt.Errorf("kill %d: %w", n+1, err)
			}
		}
		fmt.Fprintf(os.Stderr, "\rkill %d of %d", n+1, *kills)
	}
	fmt.Fprintln(os.Stderr)
	time.Sleep(*settle)
	return judge(programs, *gateways > 0)
}

// waitLeader polls cluster.json until the cluster has a leader and every replica has caught up. It
// ignores a leader whose process id is the last argument. The drill must wait like this before the
// next kill. Otherwise a second replica could die before the first has recovered, and a cluster
// without journals would lose its majority permanently.
func waitLeader(file string, not int) (*description, error) {
	for end := time.Now().Add(waitTimeout); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		var d description
		text, err := os.ReadFile(file)
		if err != nil || json.Unmarshal(text, &d) != nil || d.Leader == 0 {
			continue
		}
		votes := 0
		for _, r := range d.Replicas {
			if r.Alive && votesNow(r.HTTP, r.PID) {
				votes++
			}
		}
		if pid := d.leader(); pid != 0 && pid != not && votes == len(d.Replicas) {
			return &d, nil
		}
	}
	return nil, fmt.Errorf("no leader of a whole cluster in %v", waitTimeout)
}

// status has the fields of a replica's status that the drill needs.
type status struct {
	PID      int    `json:"pid"`
	Role     string `json:"role"`
	Voter    bool   `json:"voter"`
	NonVoter bool   `json:"non_voter"`
}

// statusOf returns a replica's status, or the zero status if the replica does not answer.
func statusOf(address string) (s status) {
	client := http.Client{Timeout: time.Second}
	if answer, err := client.Get("http://" + address + "/v1/status"); err == nil {
		defer answer.Body.Close()
		_ = json.NewDecoder(answer.Body).Decode(&s)
	}
	return s
}

// votesNow reports whether the replica with this process id is running and has caught up.
func votesNow(address string, pid int) bool {
	s := statusOf(address)
	return s.PID == pid && (s.Voter || s.NonVoter) && s.Role != "learner"
}

func (d *description) leader() int {
	for _, r := range d.Replicas {
		if r.ID == d.Leader && r.Alive {
			return r.PID
		}
	}
	return 0
}

// kill kills the leader. It then waits until another process leads, and the killed replica has
// restarted and caught up.
func kill(file string, d *description) (*description, error) {
	now, err := waitLeader(file, 0)
	if err != nil {
		return nil, err
	}
	pid := now.leader()
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		return nil, err
	}
	return waitLeader(file, pid)
}

// stopFor is the shortest time for which a leader stays stopped. It is long enough for the other
// replicas to regard the leader as failed.
const stopFor = 300 * time.Millisecond

// handOverAndStop makes the leader hand over. It then pauses the new leader with SIGSTOP until
// another replica has become the leader.
func handOverAndStop(exchange, file string) error {
	for end := time.Now().Add(waitTimeout); ; {
		said, err := exec.Command(exchange, "admin", "switchover", "--dir", filepath.Dir(file)).CombinedOutput()
		if err == nil {
			break
		} else if time.Now().After(end) { // retry until then, because a handover may time out on a busy host
			return fmt.Errorf("switchover: %w: %s", err, said)
		}
	}
	time.Sleep(stopFor) // give the demo time to write the new leader into cluster.json
	d, err := waitLeader(file, 0)
	if err != nil {
		return err
	}
	pid := d.leader()
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		return err
	}
	defer syscall.Kill(pid, syscall.SIGCONT)
	time.Sleep(stopFor)
	for end := time.Now().Add(waitTimeout); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		for _, r := range d.Replicas {
			if r.PID != pid && statusOf(r.HTTP).Role == "leader" {
				return nil
			}
		}
	}
	return fmt.Errorf("no replica replaced the stopped leader in %v", waitTimeout)
}

// program is a running client.
type program struct {
	cmd   *exec.Cmd
	stdin io.Closer
	out   *bufio.Reader
}

func startClient(path string, addresses []string, d *description, n int, dir string) (*program, error) {
	sender := fmt.Sprintf("CLIENT%d", n+1)
	args := []string{"--addresses", strings.Join(addresses, ","), "--store", filepath.Join(dir, "store-"+sender),
		"--sender", sender, "--symbol", fmt.Sprintf("XYZ%d", n%4+1)}
	for _, s := range d.Sessions {
		if s.Sender == sender {
			args = append(args, "--target", s.Target, "--username", s.Username, "--password", s.Password)
		}
	}
	c := exec.Command(path, args...)
	c.Stderr = os.Stderr
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	in, err := c.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := c.StdoutPipe()
	if err != nil {
		return nil, err
	}
	return &program{c, in, bufio.NewReader(out)}, c.Start()
}

// judge stops the clients, and returns an error if any of their results shows a fault. If the last
// argument is true, each client must also have logged on exactly once.
func judge(programs []*program, once bool) error {
	for _, p := range programs {
		p.stdin.Close()
	}
	bad := 0
	for _, p := range programs {
		line, err := p.out.ReadBytes('\n')
		if err != nil {
			return fmt.Errorf("a client said nothing: %w", err)
		}
		fmt.Print(string(line))
		var s seen
		if err := json.Unmarshal(line, &s); err != nil {
			return err
		}
		bad += len(s.Unanswered) + len(s.Doubled) + len(s.TooLow) + len(s.Holes) + len(s.Reused) + len(s.Cancelled)
		if s.Sent == 0 || s.Sent != s.New+s.Rejected {
			bad++
		}
		if once && s.Logons != 1 {
			fmt.Fprintf(os.Stderr, "drill: %s logged on %d times\n", s.Engine, s.Logons)
			bad++
		}
	}
	if bad > 0 {
		return fmt.Errorf("%d faults", bad)
	}
	fmt.Println("pass")
	return nil
}

// Package replicated tests the examples. It runs each example as three processes, kills the leader,
// and starts it again.
package replicated

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"exchange/consensus/replica"
)

// cluster is three processes of one example program.
type cluster struct {
	t            *testing.T
	program, dir string
	port         int
	settings     []string // additional command-line flags
	processes    [4]*exec.Cmd
}

func start(t *testing.T, name string) *cluster {
	t.Helper()
	c := begin(t, name)
	c.settings = []string{"-durability", replica.DurabilityNone}
	c.bootstrap()
	return c
}

// bootstrap starts a new cluster as the manual does.
func (c *cluster) bootstrap() {
	c.start(1, "-found")
	c.start(2)
	c.start(3)
}

// begin builds the program, and returns a cluster without any process. Processes that are started
// later are killed when the test ends.
func begin(t *testing.T, name string) *cluster {
	t.Helper()
	c := &cluster{t: t, program: filepath.Join(t.TempDir(), name), dir: t.TempDir(), port: freePorts(t)}
	if out, err := exec.Command("go", "build", "-o", c.program, "./"+name).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Cleanup(func() {
		for id, p := range c.processes {
			if p != nil {
				c.kill(id)
			}
		}
	})
	return c
}

// freePorts finds nine consecutive free ports, and returns the port before them. It listens on that
// port until the test ends, so that two tests never get the same ports.
func freePorts(t *testing.T) int {
	for port := 28000; port < 32000; port += 10 {
		reserved, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			continue
		}
		free := true
		for i := 1; i <= 9 && free; i++ {
			l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port+i))
			free = err == nil
			if free {
				l.Close()
			}
		}
		if free {
			t.Cleanup(func() { reserved.Close() })
			return port
		}
		reserved.Close()
	}
	t.Fatal("no free ports")
	return 0
}

// endsWithParent makes the system kill a replica when the test's process dies. It is nil on systems
// that cannot do that.
var endsWithParent *syscall.SysProcAttr

func (c *cluster) start(id int, flags ...string) {
	flags = append(flags, c.settings...)
	p := exec.Command(c.program, append([]string{"-id", strconv.Itoa(id), "-dir", c.dir, "-port", strconv.Itoa(c.port)}, flags...)...)
	p.Stderr, p.SysProcAttr = os.Stderr, endsWithParent
	if err := p.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.processes[id] = p
}

func (c *cluster) kill(id int) {
	_ = c.processes[id].Process.Kill()
	_ = c.processes[id].Wait()
}

// ask sends a line to a replica, and repeats that until it gets an answer.
func (c *cluster) ask(id int, line string) string {
	c.t.Helper()
	for until := time.Now().Add(time.Minute); time.Now().Before(until); time.Sleep(5 * time.Millisecond) {
		conn, err := net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", c.port+id))
		if err != nil {
			continue
		}
		_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
		fmt.Fprintln(conn, line)
		answer, err := bufio.NewReader(conn).ReadString('\n')
		conn.Close()
		if err == nil {
			return answer[:len(answer)-1]
		}
	}
	c.t.Fatalf("replica %d gives no answer to %q", id, line)
	return ""
}

func (c *cluster) want(id int, line, answer string) {
	c.t.Helper()
	if got := c.ask(id, line); got != answer {
		c.t.Fatalf("replica %d answers %q to %q, not %q", id, got, line, answer)
	}
}

func (c *cluster) status(id int) (s replica.Status, err error) {
	resp, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/v1/replica", c.port+3+id))
	if err != nil {
		return s, err
	}
	defer resp.Body.Close()
	return s, json.NewDecoder(resp.Body).Decode(&s)
}

// leader waits until all three replicas have loaded the replicated state and vote. It returns the
// leader's id.
func (c *cluster) leader() int {
	c.t.Helper()
	var last [4]replica.Status
	for until := time.Now().Add(time.Minute); time.Now().Before(until); time.Sleep(10 * time.Millisecond) {
		ready, leader := 0, 0
		for id := 1; id <= 3; id++ {
			var err error
			last[id], err = c.status(id)
			if err == nil && last[id].Voter && last[id].State {
				ready++
				if last[id].Current {
					leader = id
				}
			}
		}
		if ready == 3 && leader != 0 {
			return leader
		}
	}
	c.t.Fatalf("no leader of three: %+v", last[1:])
	return 0
}

// bury kills the leader. It returns the leader's id, and the id of a replica that still runs.
func (c *cluster) bury() (dead, other int) {
	dead = c.leader()
	c.kill(dead)
	return dead, dead%3 + 1
}

// The leader is killed several times. Each killed replica loses its memory, and fetches the state
// of another replica when it restarts.
func TestCounterSurvivesItsLeaders(t *testing.T) {
	c := start(t, "counter")
	c.want(3, "40", "40")
	c.want(2, "2", "42")
	for range 4 {
		dead, other := c.bury()
		c.want(other, "0", "42")
		c.start(dead)
		c.want(dead, "0", "42")
	}
}

// A replica that has lost its directory rejoins under its old id, however often it had been started
// before. It does not vote until it has fetched the replicated state.
func TestReplicaWithoutItsDirectory(t *testing.T) {
	c := start(t, "counter")
	c.want(3, "42", "42")
	dead, other := c.bury()
	c.start(dead)
	c.leader()
	// Each round kills the replica and removes its incarnation file, which numbers its starts. So
	// the second round kills a process that had itself started without that file.
	for range 2 {
		c.kill(dead)
		if err := os.Remove(filepath.Join(c.dir, fmt.Sprintf("replica-%d.incarnation", dead))); err != nil {
			t.Fatal(err)
		}
		c.want(other, "0", "42")
		c.start(dead)
		c.leader()
		c.want(dead, "0", "42")
	}
}

// Without --found, no new cluster begins, because the disks of an existing one may not be mounted.
func TestNewClusterWaitsForTheOperator(t *testing.T) {
	c := begin(t, "counter")
	for id := 1; id <= 3; id++ {
		c.start(id)
	}
	time.Sleep(time.Second)
	for id := 1; id <= 3; id++ {
		if s, err := c.status(id); err != nil || s.Role != "starting" {
			t.Fatalf("replica %d without --found: %+v, %v", id, s, err)
		}
	}
	c.kill(3)
	c.start(3, "-found")
	c.want(1, "7", "7")
}

// The library's messages tell the user to give --found, so each example must have that flag.
func TestFoundBeginsWithoutAMember(t *testing.T) {
	for name, line := range map[string][2]string{"counter": {"7", "7"}, "kv": {"SET color blue", "OK"}} {
		c := begin(t, name)
		c.settings = []string{"--found"}
		c.start(1)
		c.start(2)
		c.want(1, line[0], line[1])
	}
}

func TestMapSurvivesItsLeader(t *testing.T) {
	c := start(t, "kv")
	c.want(2, "SET color blue", "OK")
	c.want(1, "SET size large", "OK")
	dead, other := c.bury()
	c.want(other, "GET color", "blue")
	c.want(other, "DEL color", "OK")
	c.start(dead)
	c.want(dead, "GET color", "")
	c.want(dead, "GET size", "large")
}

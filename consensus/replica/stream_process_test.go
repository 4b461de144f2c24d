//go:build long && unix

package replica

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"exchange/internal/testnet"
)

// relayProcessEnv names an environment variable that holds a relayProcess as JSON. If it is set,
// the test binary runs that replica instead of the tests.
const relayProcessEnv = "REPLICA_RELAY_PROCESS"

// statusAstray is the exit status of a test replica that stops with errDiverged, after which the
// test restarts it. The error can occur if a majority was killed, and this surviving replica had
// applied more entries than that majority has on disk.
const statusAstray = 3

type relayProcess struct {
	ID            int
	Members       []Member
	Dir, Provider string
}

// relayView is a test replica's answer to a request for /relay.
type relayView struct {
	State          relayState
	Opened         int
	Closed         []string
	Leads, Settled bool
}

func TestMain(m *testing.M) {
	if text := os.Getenv(relayProcessEnv); text != "" {
		var p relayProcess
		err := json.Unmarshal([]byte(text), &p)
		if err == nil {
			err = p.run()
		}
		fmt.Fprintf(os.Stderr, "replica %d: %v\n", p.ID, err)
		if errors.Is(err, errDiverged) {
			os.Exit(statusAstray)
		}
		os.Exit(1)
	}
	os.Exit(m.Run())
}

func (p relayProcess) run() (err error) {
	// Exit when standard input is closed, which means that the test has ended.
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	}()
	a := &relay{id: p.ID, longest: 1000}
	a.fail = func(err error) { a.r.Fail(err) }
	cfg := Config{
		Cluster: "relays", ID: p.ID, Members: p.Members, Dir: p.Dir, Provider: Provider{Name: p.Provider},
		Journal: filepath.Join(p.Dir, fmt.Sprint("journal", p.ID)), Durability: DurabilityDisk,
		StreamSilence: time.Hour, Leaderless: time.Hour, MaxLogPin: time.Hour,
		// The interval is long, because replicas on a loaded host could otherwise take each other
		// for dead and begin a new epoch, which ends all streams. SuspectAfter still detects a
		// stopped leader.
		HeartbeatInterval: 500 * time.Millisecond,
		Waits:             func(why string) { fmt.Fprintf(os.Stderr, "replica %d waits: %s\n", p.ID, why) },
	}
	a.r, err = Open(cfg, a)
	if err != nil {
		return err
	}
	keepAskingToFound(a.r)
	mux := http.NewServeMux()
	mux.Handle("/", a.r.Handler())
	mux.HandleFunc("/relay", func(w http.ResponseWriter, q *http.Request) {
		send, _ := strconv.Atoi(q.FormValue("send"))
		to, _ := strconv.Atoi(q.FormValue("to"))
		var v relayView
		if a.r.Do(func() {
			a.due += send
			if to != 0 {
				a.r.HandOver(to)
			}
			stored := a.r.storage.counts.Load() && a.r.gate.released >= a.r.applied.Index
			v = relayView{a.state, a.opened, a.closed, a.r.lead.current, a.settled() && a.r.node.Votes() && stored}
		}) {
			_ = json.NewEncoder(w).Encode(v)
		}
	})
	go func() { a.r.Fail(http.ListenAndServe(p.Members[p.ID-1].State, mux)) }()
	return a.r.Run()
}

// relayProcesses runs three replicas of the test application relay as processes, with journals.
type relayProcesses struct {
	t       *testing.T
	each    relayProcess
	running map[int]*exec.Cmd
	ended   map[int]chan struct{}
}

func (c *relayProcesses) start(ids ...int) {
	for _, id := range ids {
		c.each.ID = id
		text, _ := json.Marshal(c.each)
		cmd, ended := exec.Command(os.Args[0]), make(chan struct{})
		cmd.Env, cmd.Stderr = append(os.Environ(), relayProcessEnv+"="+string(text)), os.Stderr
		_, err := cmd.StdinPipe()
		if err == nil {
			err = cmd.Start()
		}
		if err != nil {
			c.t.Fatal(err)
		}
		go func() {
			_ = cmd.Wait()
			close(ended)
		}()
		c.running[id], c.ended[id] = cmd, ended
	}
}

func (c *relayProcesses) kill(ids ...int) {
	for _, id := range ids {
		if cmd := c.running[id]; cmd != nil {
			_ = cmd.Process.Kill()
			<-c.ended[id]
			delete(c.running, id)
		}
	}
}

// ask repeats a request until the replica's loop answers it.
func (c *relayProcesses) ask(id int, query string) (v relayView) {
	c.t.Helper()
	c.until(fmt.Sprintf("replica %d answers", id), func() bool {
		select {
		case <-c.ended[id]:
			if c.running[id].ProcessState.ExitCode() != statusAstray {
				c.t.Fatalf("replica %d has ended", id)
			}
			c.start(id)
		default:
		}
		answer, err := http.Get("http://" + c.each.Members[id-1].State + "/relay?" + query)
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		return json.NewDecoder(answer.Body).Decode(&v) == nil
	})
	return v
}

func (c *relayProcesses) until(what string, is func() bool) {
	c.t.Helper()
	for limit := time.Now().Add(2 * time.Minute); !is(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(limit) {
			c.t.Fatalf("never: %s", what)
		}
	}
}

// settle waits until the replicas have applied all the records that they submitted, and have equal
// states.
func (c *relayProcesses) settle(ids ...int) (leader int, state relayState) {
	c.t.Helper()
	c.until("all records are applied", func() bool {
		leader = 0
		for i, id := range ids {
			v := c.ask(id, "")
			if !v.Settled || i > 0 && v.State != state {
				return false
			}
			state = v.State
			if v.Leads {
				leader = id
			}
		}
		return leader != 0
	})
	return leader, state
}

// relayBurst is a number of records that does not fit into a stream's ring buffer.
const relayBurst = 500

func (c *relayProcesses) send(ids ...int) {
	for _, id := range ids {
		c.ask(id, fmt.Sprint("send=", relayBurst))
	}
}

// wantKept checks that each replica still has its first stream, and that the given number of bursts
// was applied from it.
func (c *relayProcesses) wantKept(bursts uint64, ids ...int) {
	c.t.Helper()
	for _, id := range ids {
		if v := c.ask(id, ""); v.Opened != 1 || len(v.Closed) > 0 || v.State.Next[id] != bursts*relayBurst {
			c.t.Fatalf("replica %d: %d records of %d, %d streams, closed: %q",
				id, v.State.Next[id], bursts*relayBurst, v.Opened, v.Closed)
		}
	}
}

func othersThan(id int) []int { return []int{id%3 + 1, (id+1)%3 + 1} }

func TestStreamsBetweenProcesses(t *testing.T) {
	for _, provider := range []string{"tcp", "shm"} {
		t.Run(provider, func(t *testing.T) {
			if err := CanRun(provider); err != nil {
				t.Skip(err)
			}
			c := &relayProcesses{
				t: t, each: relayProcess{Dir: t.TempDir(), Provider: provider},
				running: map[int]*exec.Cmd{}, ended: map[int]chan struct{}{},
			}
			for id := 1; id <= 3; id++ {
				m := Member{ID: id, Replication: testnet.Address(t, "127.0.0.1"), State: testnet.Address(t, "127.0.0.1")}
				c.each.Members = append(c.each.Members, m)
			}
			defer c.kill(1, 2, 3)
			c.start(1, 2, 3)
			c.changeLeaders()
			c.restart()
		})
	}
}

// changeLeaders changes the leader by handover, by pausing its process and by killing it, each time
// with records in flight.
func (c *relayProcesses) changeLeaders() {
	leader, _ := c.settle(1, 2, 3)
	for range 4 {
		c.send(1, 2, 3)
		to := leader%3 + 1
		c.until("the successor leads", func() bool {
			for _, id := range othersThan(to) {
				c.ask(id, fmt.Sprint("to=", to))
			}
			return c.ask(to, "").Leads
		})
		leader = to
	}
	c.send(1, 2, 3)
	_ = c.running[leader].Process.Signal(syscall.SIGSTOP)
	c.send(othersThan(leader)...)
	c.settle(othersThan(leader)...)
	_ = c.running[leader].Process.Signal(syscall.SIGCONT)
	c.send(leader)
	leader, _ = c.settle(1, 2, 3)
	c.wantKept(6, 1, 2, 3)

	c.send(1, 2, 3)
	c.kill(leader)
	c.until("the stream of the dead leader ends", func() bool {
		_, state := c.settle(othersThan(leader)...)
		return !state.Streams[leader].Open
	})
	c.start(leader)
	c.settle(1, 2, 3)
	c.wantKept(7, othersThan(leader)...)
}

// restart kills and restarts a majority, and then all replicas. It checks that each replica then
// has a new command stream, and that records from the new streams are applied.
func (c *relayProcesses) restart() {
	for _, killed := range [][]int{{1, 2}, {1, 2, 3}} {
		_, before := c.settle(1, 2, 3)
		c.send(1, 2, 3)
		c.kill(killed...)
		c.start(killed...)
		c.settle(1, 2, 3)
		c.send(1, 2, 3)
		_, after := c.settle(1, 2, 3)
		for id := 1; id <= 3; id++ {
			if after.Streams[id].Number <= before.Streams[id].Number || after.Next[id] < relayBurst {
				c.t.Errorf("%v killed: replica %d had %+v, and has %+v", killed, id, before.Streams[id], after.Streams[id])
			}
		}
		if after.Records < before.Records+3*relayBurst {
			c.t.Errorf("%v killed: %d records before, %d after three more bursts", killed, before.Records, after.Records)
		}
	}
}

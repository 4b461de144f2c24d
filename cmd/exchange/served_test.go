package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/cluster"
	"exchange/internal/config"
)

// served is a cluster of replicas on this host that were started with serve, each with a
// configuration and a directory of its own.
type served struct {
	t         *testing.T
	cfg       map[int]config.Config
	file      map[int]string
	process   map[int]*exec.Cmd
	log       map[int]*lockedBuffer
	addresses map[int]string
	program   string // empty: the one under test
	only      int    // the replica at which streamOrders logs on; 0: any
}

// servedPatience bounds the waits for a state; no test depends on how long one takes.
const servedPatience = 60 * time.Second

// newServed writes the configurations; nothing runs yet.
func newServed(t *testing.T, change func(*config.Config)) *served {
	s := &served{t: t, cfg: map[int]config.Config{}, file: map[int]string{}, process: map[int]*exec.Cmd{}, log: map[int]*lockedBuffer{}, addresses: map[int]string{}}
	t.Cleanup(journal.Sweep) // what killed ones have left, when their directories are removed
	c := config.Default()
	c.Cluster, c.Provider, c.Members = "served", "tcp", nil
	c.FitMemory(64 << 20)
	base := freeBase(t, []string{"127.0.0.1", "127.0.0.1", "127.0.0.1"})
	for id := 1; id <= 3; id++ {
		m := config.MemberAt("127.0.0.1", base, id)
		c.Members, s.addresses[id] = append(c.Members, m), m.HTTP
	}
	if change != nil {
		change(&c)
	}
	for id := 1; id <= 3; id++ {
		own := c
		own.ID, own.Dir = id, filepath.Join(t.TempDir(), "data")
		s.file[id] = filepath.Join(t.TempDir(), fmt.Sprintf("replica-%d.toml", id))
		s.write(id, own)
	}
	return s
}

// write gives a replica another configuration file.
func (s *served) write(id int, c config.Config) {
	s.t.Helper()
	text, err := c.Encode()
	if err == nil {
		err = os.WriteFile(s.file[id], text, 0o600)
	}
	if err != nil {
		s.t.Fatal(err)
	}
	s.cfg[id] = c
}

// start runs a replica until the end of the test.
func (s *served) start(id int, flags ...string) {
	s.t.Helper()
	s.launch(id, exec.Command(cmp.Or(s.program, program), append([]string{"serve", "-c", s.file[id]}, flags...)...))
}

func (s *served) launch(id int, p *exec.Cmd) {
	s.t.Helper()
	log := new(lockedBuffer)
	p.Stderr = log
	if err := p.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.process[id], s.log[id] = p, log
	s.t.Cleanup(func() {
		_ = p.Process.Signal(syscall.SIGINT) // one that is killed leaves its journal's memory behind
		late := time.AfterFunc(servedPatience, func() { _ = p.Process.Kill() })
		_ = p.Wait()
		late.Stop()
		if s.t.Failed() {
			s.t.Logf("replica %d:\n%s", id, log.String())
		}
	})
}

func (s *served) startAll() {
	for id := 1; id <= 3; id++ {
		s.start(id)
	}
}

// leader waits until another replica than one takes orders.
func (s *served) leader(not int) (leader int) {
	s.t.Helper()
	s.until("somebody leads", func() bool {
		leader = cluster.Look(s.addresses, false).Leader
		return leader != 0 && leader != not
	})
	return leader
}

// whole waits until all replicas vote, and gives the leader. One may lead before the last has
// begun.
func (s *served) whole() int {
	s.t.Helper()
	s.until("all replicas vote", func() bool { return cluster.Look(s.addresses, false).Voters() == 3 })
	return s.leader(0)
}

func (s *served) until(what string, ok func() bool) {
	s.t.Helper()
	for end := time.Now().Add(servedPatience); !ok(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			s.t.Fatalf("it did not happen: %s", what)
		}
	}
}

// ask gives a replica's answer; 0: there is none.
func (s *served) ask(id int, path string) (status int, body string) {
	resp, err := http.Get("http://" + s.addresses[id] + path)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(text)
}

// A replica that waits for the others works and is not ready; with them it is, in its role; and
// without a majority it is not any more.
func TestHealthAndReadiness(t *testing.T) {
	s := newServed(t, nil)
	want := func(id int, path string, status int, text string) {
		t.Helper()
		s.until(fmt.Sprintf("%s of replica %d is %d %s", path, id, status, text), func() bool {
			got, said := s.ask(id, path)
			return got == status && strings.Contains(said, text)
		})
	}
	s.start(1)
	want(1, "/readyz", 503, "waits for other replicas")
	want(1, "/healthz", 200, "ok")
	s.start(2)
	s.start(3)
	leader := s.whole()
	for id := 1; id <= 3; id++ {
		role := "follower, applied index "
		if id == leader {
			role = "leader, applied index "
		}
		if want(id, "/readyz", 200, role); id != leader {
			want(id, "/readyz?role=leader", 503, "follower")
		}
	}
	want(leader, "/readyz?role=leader", 200, "leader")
	want(leader, "/readyz?role=laeder", 400, "role=leader")
	head, err := http.Head("http://" + s.addresses[leader] + "/readyz")
	if err != nil || head.StatusCode != 200 {
		t.Errorf("HEAD: %v, %v", head, err)
	}
	post, err := http.Post("http://"+s.addresses[leader]+"/healthz", "text/plain", nil)
	if err != nil || post.StatusCode != 405 {
		t.Errorf("POST: %v, %v", post, err)
	}
	for id := 1; id <= 3; id++ {
		if id != leader {
			_ = s.process[id].Process.Signal(syscall.SIGKILL)
		}
	}
	want(leader, "/readyz", 503, "no quorum")
	want(leader, "/readyz?role=leader", 503, "no quorum")
	want(leader, "/healthz", 200, "ok")
}

// The log is JSON for programs.
func TestLogFormats(t *testing.T) {
	s := newServed(t, nil)
	_, errs, status := run(t, "", "serve", "-c", s.file[1], "--log-format", "xml")
	if status != 2 || !strings.Contains(errs, "choose one of") {
		t.Errorf("status %d: %s", status, errs)
	}
	s.start(1)
	s.log[1].wait(t, `"message":"replica begins"`, 1)
	if line := s.log[1].String(); !strings.Contains(line, `"http":"`+s.addresses[1]+`"`) || !strings.Contains(line, `"version":"1.0.0"`) {
		t.Errorf("the first line does not say what begins where: %s", line)
	}
}

// Whoever reads the log of a replica stands still. The replica can be stopped all the same.
func TestStopWithABlockedLog(t *testing.T) {
	t.Parallel()
	s := newServed(t, nil)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	fill(t, w)
	p := exec.Command(program, "serve", "-c", s.file[1])
	p.Stderr = w
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- p.Wait() }()
	defer func() { _ = p.Process.Kill() }()
	s.until("it runs", func() bool { status, _ := s.ask(1, "/healthz"); return status == 200 })
	if err := p.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-ended:
		if err != nil {
			t.Errorf("it ends with %v", err)
		}
	case <-time.After(servedPatience):
		t.Error("it does not end")
	}
}

// fill writes to a pipe until it takes nothing more.
func fill(t *testing.T, w *os.File) {
	t.Helper()
	for piece := make([]byte, 4096); ; {
		if err := w.SetWriteDeadline(time.Now().Add(10 * time.Millisecond)); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(piece); errors.Is(err, os.ErrDeadlineExceeded) {
			return
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

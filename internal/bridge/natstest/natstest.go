// Package natstest runs processes of nats-server for tests, and reads their streams. The program is
// the one that go.mod names, or the one in the environment's EXCHANGE_NATS_SERVER.
package natstest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"exchange/internal/testnet"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// patience bounds each wait. No test depends on it to pass.
const patience = 2 * time.Minute

var program = sync.OnceValues(func() (string, error) {
	if path := os.Getenv("EXCHANGE_NATS_SERVER"); path != "" {
		return path, nil
	}
	path, err := exec.Command("go", "tool", "-n", "nats-server").Output()
	return strings.TrimSpace(string(path)), err
})

// Server is one process. It ends with the test.
type Server struct {
	Address string
	// Store is the directory of its streams.
	Store   string
	t       testing.TB
	config  string
	process *exec.Cmd
}

// Start starts a server with JetStream, and further lines of configuration. It does not wait.
func Start(t testing.TB, config string) *Server {
	t.Helper()
	dir := t.TempDir()
	s := &Server{t: t, Address: testnet.Address(t, "127.0.0.1"), Store: filepath.Join(dir, "store"), config: filepath.Join(dir, "nats.conf")}
	config = fmt.Sprintf("listen: %s\njetstream { store_dir: %q, max_file_store: 16GB }\n%s\n", s.Address, s.Store, config)
	must(t, os.WriteFile(s.config, []byte(config), 0o600))
	s.Restart()
	t.Cleanup(s.Kill)
	return s
}

// Cluster starts three servers, and gives their URLs as one.
func Cluster(t testing.TB) (servers []*Server, url string) {
	var routes, urls []string
	for range 3 {
		routes = append(routes, testnet.Address(t, "127.0.0.1"))
	}
	for i, route := range routes {
		s := Start(t, fmt.Sprintf("server_name: n%d\ncluster { name: test, listen: %s, routes: [nats://%s] }",
			i, route, strings.Join(routes, ", nats://")))
		servers, urls = append(servers, s), append(urls, s.URL())
	}
	return servers, strings.Join(urls, ",")
}

// URL has no credentials.
func (s *Server) URL() string { return "nats://" + s.Address }

// Restart starts a server that was killed.
func (s *Server) Restart() {
	path, err := program()
	must(s.t, err)
	s.process = exec.Command(path, "-c", s.config)
	must(s.t, s.process.Start())
}

// Kill is kill -9.
func (s *Server) Kill() {
	_ = s.process.Process.Kill()
	_ = s.process.Wait()
}

// Used is the processor time of a server that was killed.
func (s *Server) Used() time.Duration {
	return s.process.ProcessState.UserTime() + s.process.ProcessState.SystemTime()
}

// Connect waits for a server. The connection outlives kills, and ends with the test.
func Connect(t testing.TB, url string, options ...nats.Option) jetstream.JetStream {
	t.Helper()
	var conn *nats.Conn
	Await(t, "a connection to NATS", func() (err error) {
		conn, err = nats.Connect(url, append(options, nats.MaxReconnects(-1), nats.ReconnectWait(50*time.Millisecond))...)
		return err
	})
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(2*time.Second))
	must(t, err)
	return js
}

// Await calls try until it succeeds.
func Await(t testing.TB, what string, try func() error) {
	t.Helper()
	for end := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		if err := try(); err == nil {
			return
		} else if time.Now().After(end) {
			t.Fatalf("waited for %s: %v", what, err)
		}
	}
}

// Message is a message of a stream. Key is its header Nats-Msg-Id.
type Message struct {
	Sequence           uint64
	Subject, Key, Body string
}

// Read returns the messages that a stream has.
func Read(js jetstream.JetStream, name string) (all []Message, err error) {
	stream, err := js.Stream(context.Background(), name)
	if err != nil || stream.CachedInfo().State.Msgs == 0 {
		return nil, err
	}
	consumer, err := stream.OrderedConsumer(context.Background(), jetstream.OrderedConsumerConfig{InactiveThreshold: 5 * time.Second,
		MaxResetAttempts: 2})
	if err != nil {
		return nil, err
	}
	messages, err := consumer.Messages()
	if err != nil {
		return nil, err
	}
	defer messages.Stop()
	for len(all) == 0 || all[len(all)-1].Sequence < stream.CachedInfo().State.LastSeq {
		m, err := messages.Next(jetstream.NextMaxWait(5 * time.Second))
		if err != nil {
			return nil, err
		}
		about, err := m.Metadata()
		if err != nil {
			return nil, err
		}
		all = append(all, Message{about.Sequence.Stream, m.Subject(), m.Headers().Get(jetstream.MsgIDHeader), string(m.Data())})
	}
	return all, nil
}

// Rows gives the messages below a subject without their schemas and keys, as an export has them in
// JSON Lines.
func Rows(all []Message, subject string) string {
	var rows strings.Builder
	for _, m := range all {
		if strings.HasPrefix(m.Subject, subject+".") {
			key := m.Key[strings.IndexByte(m.Key, ':')+1:]
			_, fields, _ := strings.Cut(m.Body, `,"key":"`+key) // a repeated message may lack the header
			_, fields, _ = strings.Cut(fields, `",`)
			rows.WriteString("{" + fields + "\n")
		}
	}
	return rows.String()
}

// SameRows returns an error with the first line in which two texts differ.
func SameRows(stream, export string) error {
	got, want := strings.Split(stream, "\n"), strings.Split(export, "\n")
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			return fmt.Errorf("the stream has %d rows, the export %d; row %d is\n%s\nand\n%s", len(got)-1, len(want)-1, i+1, got[i], want[i])
		}
	}
	return nil
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

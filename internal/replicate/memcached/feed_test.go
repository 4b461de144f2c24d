package memcached

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"
)

// pickyServer is a memcached that treats some values badly, and refuses flush_all.
type pickyServer struct {
	mu     sync.Mutex
	values map[string]string
	// At the value "stall", the server stops in the middle of its answer. It sends on stalls when
	// it has stopped, and once more before it continues.
	stalls chan struct{}
}

func (p *pickyServer) serve(conn net.Conn) {
	defer conn.Close()
	for in := bufio.NewReader(conn); ; {
		r, err := readRequest(in)
		value := string(r.change.value)
		if err != nil || value == "hang up" {
			return
		}
		answer := "ERROR"
		p.mu.Lock()
		switch {
		case value == "no memory":
			answer = "SERVER_ERROR Out of memory during read"
		case value == "out of step":
			answer = "CLIENT_ERROR what\r\nSTORED\r\nERROR"
		case r.action == actionChange:
			p.values[r.change.key], answer = value, "STORED"
		case r.action == actionMeta:
			delete(p.values, r.change.key)
			answer = "HD"
		}
		p.mu.Unlock()
		if value == "stall" {
			_, _ = io.WriteString(conn, answer[:3])
			answer = answer[3:]
			p.stalls <- struct{}{}
			p.stalls <- struct{}{}
		}
		_, _ = io.WriteString(conn, answer+"\r\n")
	}
}

func (p *pickyServer) keys() (all []item, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key := range p.values {
		all = append(all, item{key: key})
	}
	return all, nil
}

// startFeed returns a feed that is not running yet, so that commands can be added as one batch.
func startFeed(t *testing.T) (*feed, *pickyServer, net.Listener) {
	dir, err := os.MkdirTemp("", "feed") // shorter than the test's own directory
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	address := &net.UnixAddr{Name: filepath.Join(dir, "socket")}
	l, err := net.ListenUnix("unix", address)
	if err != nil {
		t.Fatal(err)
	}
	p := &pickyServer{values: map[string]string{}, stalls: make(chan struct{})}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go p.serve(conn)
		}
	}()
	dial := func() (*net.UnixConn, error) { return net.DialUnix("unix", nil, address) }
	conn, err := dial()
	if err != nil {
		t.Fatal(err)
	}
	server := feedServer{dial, p.keys, func() {}, func(error) {}, busySessions(1)}
	f := newFeed(conn, server, zerolog.Nop())
	t.Cleanup(func() {
		f.fail(io.EOF)
		l.Close()
	})
	return f, p, l
}

func set(key, value string) []byte {
	return (&item{key: key, value: []byte(value)}).appendTo(nil, kindSet)
}

func (p *pickyServer) expect(t *testing.T, f *feed, want map[string]string) {
	t.Helper()
	if err := f.catchUp(t.Context()); err != nil {
		t.Fatal(err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !maps.Equal(p.values, want) {
		t.Errorf("the server has %.20q, want %.20q", p.values, want)
	}
}

// A refused command removes its key's old value, and costs nothing else.
func TestRefusedCommand(t *testing.T) {
	for value, answer := range map[string]string{
		"no memory":   "SERVER_ERROR Out of memory during read",
		"out of step": `SERVER_ERROR memcached did not store the item: "CLIENT_ERROR what"`,
		"hang up":     `SERVER_ERROR memcached did not store the item: ""`,
	} {
		f, p, _ := startFeed(t)
		large := strings.Repeat("x", 1_000_000)
		got := make([]string, 5)
		for i, command := range [][]byte{
			set("lost", "old"), set("again", value), set("again", "new"), set("lost", value), set("large", large),
		} {
			f.add(command, &got[i])
		}
		go f.run()
		p.expect(t, f, map[string]string{"again": "new", "large": large})
		if !slices.Equal(got, []string{"", answer, "", answer, ""}) || len(f.slots) > 0 {
			t.Errorf("%s: the client gets %q", value, got)
		}
	}
}

func TestRefusedFlush(t *testing.T) {
	f, p, _ := startFeed(t)
	f.add(set("before", "1"), nil)
	f.add((&item{}).appendTo(nil, kindFlush), nil)
	f.add(set("after", "2"), nil)
	go f.run()
	p.expect(t, f, map[string]string{"after": "2"})
}

// Journals of older versions have keys that memcached misreads. Their values must not be executed.
func TestInvalidCommandsAreSkipped(t *testing.T) {
	f, p, _ := startFeed(t)
	f.add(set("kept", "1"), nil)
	for _, key := range []string{"a\x00b", "", "a b", "a\nb", strings.Repeat("k", maxKey+1)} {
		for _, command := range [][]byte{set(key, "md kept"), (&item{key: "kept\x00" + key}).appendTo(nil, kindDelete)} {
			command[0] &^= binaryKey
			f.add(command, nil)
		}
	}
	f.add(set("cut", "")[:commandHeader+1], nil)
	f.add([]byte{kindSet}, nil)
	f.add((&item{}).appendTo(nil, 99), nil)
	if last := f.add(set("\r\t\u00a0", "2"), nil); last != 2 {
		t.Errorf("%d commands were accepted", last)
	}
	go f.run()
	p.expect(t, f, map[string]string{"kept": "1", "\r\t\u00a0": "2"})
}

func TestAnOldServerGetsNoKeyInBase64(t *testing.T) {
	for version, old := range map[string]bool{"1.6.9": true, "1.6.6 Ubuntu": true, "1.6.10": false, "1.7.0": false} {
		f, _, _ := startFeed(t)
		f.plainKeysOnly = lacksBase64("VERSION " + version + "\r\n")
		f.add(set("a b", "delete plain"), nil)
		if commands := f.add(set("plain", "1"), nil); (commands == 1) != old {
			t.Errorf("%s gets %d commands", version, commands)
		}
		tooLarge := "ms YSBi 2000000 b\r\n" + strings.Repeat("x", 2000000) + "\r\n"
		for _, text := range []string{"ms YSBi 1 b q\r\nx\r\n", "md YQ== b\r\n", tooLarge} {
			s := &session{server: &server{feed: f}}
			r, err := readRequest(bufio.NewReader(strings.NewReader(text)))
			if err != nil || s.execute(&r) != nil || s.run[0].changes() == old {
				t.Errorf("%s answers %.20q with %q: %v", version, text, r.line, err)
			}
		}
	}
}

func TestFeedFailsWithoutServer(t *testing.T) {
	f, _, l := startFeed(t)
	go f.run()
	if err := f.wait(t.Context(), f.add(set("a", "1"), nil)); err != nil {
		t.Fatal(err)
	}
	l.Close()
	if err := f.wait(t.Context(), f.add(set("a", "hang up"), nil)); err == nil {
		t.Error("a command counts as executed")
	}
}

// Replicas of all versions read each other's commands.
func TestCommandFormat(t *testing.T) {
	command := (&item{"k", 7, 1_800_000_000, []byte("v")}).appendTo(nil, kindSet)
	if got := fmt.Sprintf("%x", appendCommand(nil, command)); got != "11000000"+"01"+"07000000"+"00d2496b00000000"+"0100"+"6b76" {
		t.Error(got)
	}
	command = (&item{key: " "}).appendTo(nil, kindDelete)
	if got := fmt.Sprintf("%x", command); got != "12"+"00000000"+"0000000000000000"+"0100"+"20" {
		t.Error(got)
	}
}

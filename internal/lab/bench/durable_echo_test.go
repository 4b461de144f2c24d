package bench

import (
	"errors"
	"fmt"
	"net"
	"os"
	"testing"
	"time"
)

// withHeldDisks runs a durable echo server, and returns a client and a channel for each disk. The
// first disk is the leader's. A sync takes a value from its channel, and fails after the test.
func withHeldDisks(t *testing.T, replicas int, oneDisk bool) (net.Conn, []chan bool) {
	s := durableSettings{Echo: echoSettings{Request: 1, Answer: 1}, OneDisk: oneDisk}
	disks := make([]chan bool, replicas)
	for id := replicas - 1; id >= 0; id-- {
		listener, port, err := listenBlocking()
		if err != nil {
			t.Fatal(err)
		}
		disks[id] = make(chan bool)
		store := func([]byte) error {
			if !<-disks[id] {
				return os.ErrClosed
			}
			return nil
		}
		run := s.follow
		if id == 0 {
			run = s.lead
		}
		go func() { _ = run(listener, store) }()
		s.Followers = append(s.Followers, port)
	}
	client, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", s.Followers[replicas-1]))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, disk := range disks {
			close(disk)
		}
		_, _ = client.Write([]byte{0}) // an idle leader ends when its next sync fails
		client.Close()
	})
	return client, disks
}

// In each case, the answer must come after the last of the syncs, and after no earlier one. The
// other disks never finish a sync.
func TestDurableEchoAnswersOnlyAfterEnoughSyncs(t *testing.T) {
	for name, c := range map[string]struct {
		replicas int
		oneDisk  bool
		requests [][]int // for each request, the disks in the sequence of their syncs
	}{
		"one replica":    {1, false, [][]int{{0}, {0}}},
		"three replicas": {3, false, [][]int{{1, 0}, {0, 1}}},
		"five replicas":  {5, false, [][]int{{2, 4, 0}, {0, 4, 2}}},
		"one-disk":       {3, true, [][]int{{0}}},
	} {
		t.Run(name, func(t *testing.T) {
			client, disks := withHeldDisks(t, c.replicas, c.oneDisk)
			read := func(limit time.Duration) error {
				_ = client.SetReadDeadline(time.Now().Add(limit))
				_, err := client.Read(make([]byte, 1))
				return err
			}
			for request, syncs := range c.requests {
				if _, err := client.Write([]byte{0}); err != nil {
					t.Fatal(err)
				}
				for done, id := range syncs {
					// A correct server passes with any limit.
					if err := read(20 * time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
						t.Fatalf("request %d: an answer after the syncs %v: %v", request, syncs[:done], err)
					}
					disks[id] <- true
				}
				if err := read(patience); err != nil {
					t.Fatalf("request %d: no answer after the syncs %v: %v", request, syncs, err)
				}
			}
		})
	}
}

func TestLogFileHasNoNameAndDoesNotGrow(t *testing.T) {
	dir := t.TempDir()
	log, err := createLogFile(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer log.file.Close()
	log.offset = logFileBytes - 1
	if err := log.store(make([]byte, 2)); err != nil {
		t.Fatal(err)
	}
	if info, err := log.file.Stat(); err != nil || info.Size() != logFileBytes {
		t.Errorf("the file is %+v: %v", info, err)
	}
	if names, err := os.ReadDir(dir); err != nil || len(names) > 0 {
		t.Errorf("the directory has %v: %v", names, err)
	}
}

package cluster

import (
	"net"
	"os"
	"testing"
)

func TestOnlyTheProcessWithThePortIsTheReplica(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for pid, want := range map[int]bool{os.Getpid(): true, os.Getppid(): false, 0: false, -1: false} {
		if got := listens(pid, l.Addr().String()); got != want {
			t.Errorf("process %d: %v, want %v", pid, got, want)
		}
	}
}

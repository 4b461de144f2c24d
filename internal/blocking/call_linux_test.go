package blocking

import (
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// With one processor, and a collection that moves stacks, the waiting call still gets its answer.
func TestPollLetsOthersRun(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	set := []unix.PollFd{{Fd: -1}, {Fd: int32(r.Fd()), Events: unix.POLLIN}}
	if n, err := Poll(set, 0); n != 0 || err != nil {
		t.Fatalf("an empty pipe: %d, %v", n, err)
	}
	go func() {
		runtime.GC()
		_, _ = w.WriteString("x")
	}()
	n, err := Poll(set, -1)
	for err == unix.EINTR {
		n, err = Poll(set, -1)
	}
	if n != 1 || err != nil || set[1].Revents != unix.POLLIN {
		t.Errorf("got %d, %v, %+v", n, err, set)
	}
}

func TestErrors(t *testing.T) {
	const wait = 0
	word := uint32(1)
	if err := Futex(&word, wait, 2, nil); err != unix.EAGAIN {
		t.Errorf("a word that has changed: %v", err)
	}
	if err := Futex(&word, wait, 1, &unix.Timespec{}); err != unix.ETIMEDOUT {
		t.Errorf("no time: %v", err)
	}
	if err := Fdatasync(-1); err != unix.EBADF {
		t.Errorf("no file: %v", err)
	}
}

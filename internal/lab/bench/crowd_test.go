package bench

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"
)

// The peer answers nothing before the last request has come. A closed loop would never end, and
// one that counts from the write would not see how long the first request waits.
func TestOpenLoopCountsTheWaitOfEveryRequest(t *testing.T) {
	const requests, interval = 50, time.Millisecond
	ours, theirs := net.Pipe()
	defer ours.Close()
	go func() {
		all := make([]byte, requests)
		if _, err := io.ReadFull(theirs, all); err == nil {
			_, _ = theirs.Write(all)
		}
	}()
	p := newPipeline(ours)
	p.request = func(dst []byte) []byte { return append(dst, 1) }
	p.answers = func(b []byte) (int, int, error) { return len(b), len(b), nil }
	s, err := crowd{p}.openLoop(1/interval.Seconds(), requests*interval)
	if err != nil {
		t.Fatal(err)
	}
	if f := s.figure("", nil); f.Samples != requests || f.Max < int64((requests-1)*interval) {
		t.Errorf("%d samples, the longest of %d ns", f.Samples, f.Max)
	}
}

// A response takes a sequence number as a request does, so the two must not overlap.
func TestOpenLoopRespondsBetweenItsRequests(t *testing.T) {
	const requests = 20
	ours, theirs := net.Pipe()
	defer ours.Close()
	go func() { _, _ = io.Copy(theirs, theirs) }()
	var building atomic.Bool
	p, responded := newPipeline(ours), 0
	p.request = func(dst []byte) []byte {
		building.Store(true)
		defer building.Store(false)
		time.Sleep(time.Millisecond)
		return append(dst, 1)
	}
	p.answers = func(b []byte) (int, int, error) { return len(b), len(b), nil }
	p.respond = func(messages []byte) error {
		if building.Load() {
			t.Error("a response is sent while a request is built")
		}
		responded += len(messages)
		return nil
	}
	if _, err := (crowd{p}).openLoop(1000, requests*time.Millisecond); err != nil || responded != requests {
		t.Errorf("responded to %d answers: %v", responded, err)
	}
}

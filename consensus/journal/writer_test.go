package journal

import (
	"testing"
	"time"
)

// The writer waits after an unhurried record until the next one arrives, and stores both with one
// sync.
func TestAnUnhurriedRecordSharesASync(t *testing.T) {
	defer func(usual time.Duration) { unhurriedWait = usual }(unhurriedWait)
	unhurriedWait = time.Hour
	j, err := Open(t.TempDir(), Options{SegmentBytes: 64 << 10, RingBytes: 1 << 20, Manual: true})
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	var e entries
	first := e.next("first")
	first.Unhurried = true
	j.Append(first)
	stored := make(chan uint64, 1)
	go func() {
		j.awaitNextRecord()
		j.Work()
		stored <- j.Stored()
	}()
	for j.sleeper.word.Load() != sleeping && len(stored) == 0 {
		time.Sleep(time.Millisecond)
	}
	j.Append(e.next("second"))
	if index := <-stored; index != 2 {
		t.Errorf("the first sync stored %d records, want 2", index)
	}
}

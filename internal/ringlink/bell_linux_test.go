package ringlink

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"exchange/internal/testnet"
)

// A reader goes to sleep at the moment at which a frame is written. The memory is mapped as in a
// real link, because the race detector treats atomic operations differently there.
func TestAReaderSeesTheFrameOrGetsABell(t *testing.T) {
	file, memory, err := newMemory(memoryBytes(ringBytes))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	defer unmapMemory(memory)
	client, replica := newLink(memory, nil, false), newLink(memory, nil, true)
	var bells, begun, written atomic.Int64
	client.out.bell = func() { bells.Add(1) }
	await := func(count *atomic.Int64, round int64) {
		for spins := 0; count.Load() < round; spins++ {
			if spins > 1000 {
				runtime.Gosched()
			}
		}
	}
	// The test is limited by time, because a round is slow if both sides share a processor.
	var stop atomic.Bool
	var writer sync.WaitGroup
	defer writer.Wait()
	defer begun.Add(1)
	defer stop.Store(true)
	writer.Go(func() {
		for round, b := int64(1), []byte{1}; !stop.Load(); round++ {
			await(&begun, round)
			_, _ = client.Write(b, false)
			written.Store(round)
		}
	})
	end, delay := time.Now().Add(testnet.Share(3*time.Second)), 0
	for round, b := int64(1), make([]byte, 1); time.Now().Before(end); round++ {
		watch, before := replica.Watch(), bells.Load()
		begun.Store(round)
		for range delay {
			watch.Ready()
		}
		sleeps := watch.AskForBell()
		await(&written, round)
		if sleeps && bells.Load() == before {
			t.Fatalf("in round %d, the reader would have slept beside a frame", round)
		}
		if sleeps { // The delay settles where the two sides meet.
			delay = min(delay+1, 500)
		} else {
			delay = max(delay-1, 0)
		}
		watch.CancelBell()
		if n, err := replica.Read(b); n != 1 {
			t.Fatalf("round %d has no frame: %v", round, err)
		}
	}
}

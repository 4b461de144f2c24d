package archive

import (
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// sectorsRead returns how many sectors of 512 bytes some work reads from disks.
func sectorsRead(work func()) int64 {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var before, after unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_THREAD, &before)
	work()
	_ = unix.Getrusage(unix.RUSAGE_THREAD, &after)
	return int64(after.Inblock - before.Inblock)
}

func TestEachPatrolReadsTheDisk(t *testing.T) {
	all, sources := wide(1)
	r := start(t, t.TempDir(), sources...)
	r.growAll(all, 40)
	r.sync()
	r.log.dropCache(segmentName(1))
	if sectorsRead(func() { r.has(all[0], 1) }) == 0 {
		t.Skip("this file system keeps its files in memory")
	}
	for pass := range 2 {
		if read := 512 * sectorsRead(r.patrol); read < 40*5000 {
			t.Errorf("pass %d has read %d bytes from the disk", pass, read)
		}
	}
}

package journal

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// bytesWritten returns how many bytes this thread has passed to write calls.
func bytesWritten(t *testing.T) (written int) {
	text, err := os.ReadFile("/proc/thread-self/io")
	if err != nil {
		t.Skip("this kernel does not count written bytes: ", err)
	}
	if _, err := fmt.Sscanf(string(text), "rchar: %d\nwchar: %d", new(int), &written); err != nil {
		t.Fatal(err)
	}
	return written
}

// All replicas begin a segment at about the same record, so no step may write much of it at once.
func TestZerosAreWrittenJustAheadOfTheRecords(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	want := make([]byte, 2<<20)
	name, before := filepath.Join(t.TempDir(), "segment"), bytesWritten(t)
	f, err := SystemDisk().Create(name, int64(len(want)))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	random, fills := rand.New(rand.NewPCG(1, 2)), 0
	for at := 0; at < len(want)-9000; {
		record := bytes.Repeat([]byte{byte(at) | 1}, 1+random.IntN(9000))
		if _, err := f.WriteAt(record, int64(at)); err != nil {
			t.Fatal(err)
		}
		at += copy(want[at:], record)
		after := bytesWritten(t)
		if extra := after - before - len(record); extra > 2*zerosAhead {
			t.Fatalf("%d zeros were written for the record that ends at %d", extra, at)
		} else if extra > segmentPage {
			fills++
		}
		before = after
	}
	if mean := len(want) / zerosAhead; fills < mean/2 || fills > 2*mean {
		t.Errorf("%d writes came with zeros, want about %d", fills, mean)
	}
	if _, err := f.WriteAt(want[:10], 0); err != nil { // no zeros may follow a write in used space
		t.Fatal(err)
	}
	if got, err := os.ReadFile(name); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the file of %d bytes differs from what was written: %v", len(got), err)
	}
}

// The next long write would overwrite the zeros at once.
func TestAShortWriteAmongLongOnesComesWithoutZeros(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	name, before := filepath.Join(t.TempDir(), "segment"), bytesWritten(t)
	f, err := SystemDisk().Create(name, 2<<20)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var want []byte
	for i := range 20 {
		record := bytes.Repeat([]byte{byte(i + 1)}, []int{100_000, 500}[i%2])
		if n, err := f.WriteAt(record, int64(len(want))); n != len(record) || err != nil {
			t.Fatal(n, err)
		}
		want = append(want, record...)
	}
	if extra := bytesWritten(t) - before - len(want); extra > zerosAhead/4 {
		t.Errorf("%d zeros were written", extra)
	}
	if got, err := os.ReadFile(name); err != nil || !bytes.HasPrefix(got, want) {
		t.Errorf("the file differs from what was written: %v", err)
	}
}

// cachedPages returns one byte for each page of a file, whose lowest bit is set if it is cached.
func cachedPages(t *testing.T, name string, size int) []byte {
	f, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	mapped, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Munmap(mapped)
	pages := make([]byte, size/os.Getpagesize())
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&mapped[0])), uintptr(size),
		uintptr(unsafe.Pointer(&pages[0])))
	if errno != 0 {
		t.Fatal(errno)
	}
	return pages
}

func TestSyncedRecordsLeaveThePageCache(t *testing.T) {
	const size = 4 * cachedBytes
	name := filepath.Join(t.TempDir(), "segment")
	f, err := SystemDisk().Create(name, size)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	record := bytes.Repeat([]byte{1}, 100_000)
	for at := 0; at+len(record) <= size; at += len(record) {
		if _, err := f.WriteAt(record, int64(at)); err != nil {
			t.Fatal(err)
		}
		if err := f.Sync(); err != nil {
			t.Fatal(err)
		}
	}
	cached := func() int { return bytes.Count(cachedPages(t, name, size), []byte{1}) * os.Getpagesize() }
	before := cached()
	f.DropCache()
	if _, reserves := f.(*reservedFile); !reserves || cached() > size/2 {
		t.Skip("this file system cannot reserve space, or keeps its files in memory")
	}
	if before > size/2 {
		t.Errorf("%d of %d bytes were in the page cache", before, size)
	}
}

//go:build linux

package journal

import (
	"fmt"
	"os"
	"sync/atomic"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// BenchmarkGroup compares ways to write and sync one group of records. To measure a particular
// disk:
//
//	JOURNAL_DIR=/data go test -bench Group ./consensus/journal
func BenchmarkGroup(b *testing.B) {
	const file = 64 << 20
	for _, size := range []int{128, 4096, 65536} {
		for _, way := range []struct {
			name   string
			flags  int
			zeroed bool
			write  func(b *testing.B, fd int, buf []byte, at int64)
		}{
			{"reserved,fdatasync", 0, false, writeSync},
			{"zeroed,fdatasync", 0, true, writeSync},
			{"zeroed,O_DSYNC", unix.O_DSYNC, true, writeOnly},
			{"zeroed,O_DIRECT,fdatasync", unix.O_DIRECT, true, writeSync},
			{"zeroed,O_DIRECT,O_DSYNC", unix.O_DIRECT | unix.O_DSYNC, true, writeOnly},
			{"zeroed,io_uring,fdatasync", 0, true, nil},
			{"zeroed,io_uring,O_DIRECT,fdatasync", unix.O_DIRECT, true, nil},
		} {
			b.Run(fmt.Sprintf("%d/%s", size, way.name), func(b *testing.B) {
				dir := os.Getenv("JOURNAL_DIR")
				if dir == "" {
					dir = b.TempDir()
				}
				name := dir + "/measured"
				defer os.Remove(name)
				if way.zeroed {
					f, err := osDisk{}.Create(name, file)
					if err != nil {
						b.Fatal(err)
					}
					if err := f.Sync(); err != nil {
						b.Fatal(err)
					}
					f.Close()
				}
				fd, err := unix.Open(name, unix.O_RDWR|unix.O_CREAT|way.flags, 0o600)
				if err != nil {
					b.Fatal(err)
				}
				defer unix.Close(fd)
				if !way.zeroed {
					if err := unix.Fallocate(fd, 0, 0, file); err != nil {
						b.Fatal(err)
					}
					if err := unix.Fsync(fd); err != nil {
						b.Fatal(err)
					}
				}
				write := way.write
				if write == nil {
					u := newUring(b)
					defer u.close()
					write = u.writeSync
				}
				// O_DIRECT writes whole blocks, so the last block is written again with the next
				// group.
				step, length := int64(size), size
				if way.flags&unix.O_DIRECT != 0 {
					length = max(size, 4096)
				}
				buf := aligned(length)
				for i := range buf {
					buf[i] = byte(i)
				}
				at := int64(0)
				for b.Loop() {
					from := at
					if way.flags&unix.O_DIRECT != 0 {
						from = at &^ 4095
					}
					write(b, fd, buf, from)
					at += step
					if at+int64(length) > file {
						at = 0
					}
				}
			})
		}
	}
}

func aligned(n int) []byte {
	b := make([]byte, n+4096)
	skip := -uintptr(unsafe.Pointer(&b[0])) & 4095
	return b[skip : skip+uintptr(n)]
}

func writeOnly(b *testing.B, fd int, buf []byte, at int64) {
	if _, err := unix.Pwrite(fd, buf, at); err != nil {
		b.Fatal(err)
	}
}

func writeSync(b *testing.B, fd int, buf []byte, at int64) {
	writeOnly(b, fd, buf, at)
	if err := unix.Fdatasync(fd); err != nil {
		b.Fatal(err)
	}
}

// uring is a minimal io_uring, just enough for a write with a linked sync.
type uring struct {
	fd             int
	ring, requests []byte
	p              uringParams
}

type uringParams struct {
	entries, cqEntries, flags, cpu, idle, features, wq uint32
	_                                                  [3]uint32
	sq                                                 struct {
		head, tail, mask, entries, flags, dropped, array, _ uint32
		_                                                   uint64
	}
	cq struct {
		head, tail, mask, entries, overflow, cqes, flags, _ uint32
		_                                                   uint64
	}
}

func newUring(b *testing.B) *uring {
	u := &uring{}
	fd, _, errno := unix.Syscall(unix.SYS_IO_URING_SETUP, 8, uintptr(unsafe.Pointer(&u.p)), 0)
	if errno != 0 {
		b.Skip("this system has no io_uring: ", errno)
	}
	u.fd = int(fd)
	size := max(int(u.p.cq.cqes+u.p.cqEntries*16), int(u.p.sq.array+u.p.entries*4))
	var err error
	u.ring, err = unix.Mmap(u.fd, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		b.Fatal(err)
	}
	u.requests, err = unix.Mmap(u.fd, 0x10000000, int(u.p.entries)*64, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		b.Fatal(err)
	}
	return u
}

func (u *uring) word(at uint32) *uint32 { return (*uint32)(unsafe.Pointer(&u.ring[at])) }

// request adds one request to the submission queue.
func (u *uring) request(op, flags byte, fd int, buf []byte, at int64, how uint32) {
	tail := *u.word(u.p.sq.tail)
	i := tail & *u.word(u.p.sq.mask)
	r := u.requests[i*64 : i*64+64]
	clear(r)
	r[0], r[1] = op, flags
	*(*int32)(unsafe.Pointer(&r[4])) = int32(fd)
	*(*int64)(unsafe.Pointer(&r[8])) = at
	if len(buf) > 0 {
		*(*uintptr)(unsafe.Pointer(&r[16])) = uintptr(unsafe.Pointer(&buf[0]))
		*(*uint32)(unsafe.Pointer(&r[24])) = uint32(len(buf))
	}
	*(*uint32)(unsafe.Pointer(&r[28])) = how
	*u.word(u.p.sq.array + i*4) = i
	atomic.StoreUint32(u.word(u.p.sq.tail), tail+1)
}

func (u *uring) writeSync(b *testing.B, fd int, buf []byte, at int64) {
	const opWrite, opFsync, linked, dataOnly, wait = 23, 3, 4, 1, 1
	u.request(opWrite, linked, fd, buf, at, 0)
	u.request(opFsync, 0, fd, nil, 0, dataOnly)
	head, submit := *u.word(u.p.cq.head), uintptr(2)
	for atomic.LoadUint32(u.word(u.p.cq.tail))-head < 2 { // a signal may end the system call early
		_, _, errno := unix.Syscall6(unix.SYS_IO_URING_ENTER, uintptr(u.fd), submit, 2, wait, 0, 0)
		if errno != 0 && errno != unix.EINTR {
			b.Fatal(errno)
		}
		if errno == 0 {
			submit = 0
		}
	}
	for i := range uint32(2) {
		done := u.p.cq.cqes + (head+i)&*u.word(u.p.cq.mask)*16
		if result := int32(*u.word(done + 8)); result < 0 {
			b.Fatal(unix.Errno(-result))
		}
	}
	atomic.StoreUint32(u.word(u.p.cq.head), head+2)
}

func (u *uring) close() {
	_ = unix.Munmap(u.requests)
	_ = unix.Munmap(u.ring)
	_ = unix.Close(u.fd)
}

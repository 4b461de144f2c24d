package thread

import (
	"encoding/binary"
	"os"
	"syscall"
	"unsafe"
)

// latencyRequest is the file through which a program limits how many µs the host's processors may
// take to wake up. The limit applies while the file is open. See the kernel's
// Documentation/power/pm_qos_interface.rst.
const latencyRequest = "/dev/cpu_dma_latency"

// These are limits in µs. With 0, an idle processor polls and never sleeps. -1 means no limit.
const (
	neverSleep = 0
	noLimit    = -1
)

// Awake asks the system to keep the processors of this host awake. The zero value asks for nothing.
// Only one goroutine may call its methods.
type Awake struct {
	file *os.File
	fd   uintptr
	on   bool
}

// Open opens /dev/cpu_dma_latency, which needs root or write permission for that file.
func (a *Awake) Open() error {
	f, err := os.OpenFile(latencyRequest, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	a.file, a.fd = f, f.Fd()
	return nil
}

// Keep turns the request to stay awake on or off. It does nothing unless Open has succeeded.
func (a *Awake) Keep(on bool) {
	if a.file == nil || a.on == on {
		return
	}
	a.on = on
	us := int32(noLimit)
	if on {
		us = neverSleep
	}
	var b [4]byte
	binary.NativeEndian.PutUint32(b[:], uint32(us))
	// This write never blocks, so it can bypass the Go scheduler. If it fails, the previous limit
	// stays.
	_, _, _ = syscall.RawSyscall(syscall.SYS_WRITE, a.fd, uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)))
}

// Close ends the request to keep the processors awake, by closing /dev/cpu_dma_latency.
func (a *Awake) Close() {
	if a.file != nil {
		a.file.Close()
		a.file = nil
	}
}

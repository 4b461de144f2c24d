//go:build linux && (amd64 || arm64)

package shm

import (
	"fmt"
	"runtime"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

// lifePage is the layout of a process's life page. The page shows whether the process is alive,
// which permissions it has granted, and which revocations it has acknowledged. Only that process
// writes the page, and its peers map it read-only.
type lifePage struct {
	// word is a robust futex. While the process lives, it has the bit futexWaiters and the id of a
	// thread that exists only for this purpose (see the type holder). The kernel sets the bit
	// ownerDied when that thread dies. Provider.Close also sets it.
	word uint32
	_    [60]byte
	// mayRead is 1 if the peer may READ this process's region. It is indexed by peer and domain.
	mayRead [rdmaio.MaxNodes + 1][rdmaio.MaxPDs]uint32
	// mayWrite identifies the peer's current grant of RemoteWrite, and is 0 if there is none. Each
	// grant has a new value. The field only informs the peer: the write protection of the peer's
	// mapping enforces the permission. It is indexed by peer and domain.
	mayWrite [rdmaio.MaxNodes + 1][rdmaio.MaxPDs]uint64
	// revoked counts, for each peer, how often this process has revoked that peer's write
	// permission (RemoteWrite), in all protection domains together.
	revoked [rdmaio.MaxNodes + 1]uint64
	// acked has, for each peer, how many times that peer has revoked this process's write
	// permission, as far as this process has acknowledged it. The peer waits for the
	// acknowledgement before a new grant takes effect. The count is updated only while no WRITE is
	// being copied, so no WRITE continues under a later grant (see fence.grant).
	acked [rdmaio.MaxNodes + 1]uint64
	// ackedIncarnation says, for each peer, which start of that peer (its incarnation) the count in
	// the field acked refers to.
	ackedIncarnation [rdmaio.MaxNodes + 1]uint64
	// served has each peer's last request that this process has served. Such a request asks for a
	// part of the region to be made writable. The array is indexed by peer and domain.
	served [rdmaio.MaxNodes + 1][rdmaio.MaxPDs]uint64
	// wants has this process's newest request to make a part of a peer's region writable. The low
	// 32 bits are the part that it needs, and the high 32 bits count the requests. It is indexed by
	// peer and domain.
	wants [rdmaio.MaxNodes + 1][rdmaio.MaxPDs]uint64
}

const (
	ownerDied = 0x40000000 // FUTEX_OWNER_DIED
	lifeSize  = int(unsafe.Sizeof(lifePage{}))
)

func (l *lifePage) dead() bool { return atomic.LoadUint32(&l.word)&ownerDied != 0 }

func lifeIn(mem []byte) *lifePage { return (*lifePage)(unsafe.Pointer(&mem[0])) }

// robustList is the list of futexes that the kernel marks when a thread dies. It consists of a
// struct robust_list_head and one struct robust_list. It is allocated outside Go's heap.
type robustList struct {
	next    uintptr // in the list's head: points to the field entry
	offset  int64   // the distance from the field entry to the futex word
	pending uintptr
	entry   uintptr // the only list element: points back to the head
}

// holder is the thread that owns the robust futex lifePage.word, which shows that the process is
// alive. The thread is locked and does nothing else, so it ends only when the process dies or the
// transport closes.
type holder struct {
	list    []byte
	release chan struct{}
	gone    chan struct{}
}

// holdLife starts the thread that owns the robust futex page.word. It returns when the futex is
// registered with the kernel and shows that the process is alive.
func holdLife(page *lifePage) (*holder, error) {
	list, err := unix.Mmap(-1, 0, pageSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	if err != nil {
		return nil, fmt.Errorf("map the robust list: %w", err)
	}
	h := &holder{list: list, release: make(chan struct{}), gone: make(chan struct{})}
	started := make(chan error)
	go h.hold(page, started)
	if err := <-started; err != nil {
		_ = unix.Munmap(list)
		return nil, err
	}
	return h, nil
}

func (h *holder) hold(page *lifePage, started chan<- error) {
	defer close(h.gone)
	runtime.LockOSThread() // never unlocked, so the thread exits with this goroutine
	list := (*robustList)(unsafe.Pointer(&h.list[0]))
	head, entry := uintptr(unsafe.Pointer(list)), uintptr(unsafe.Pointer(&list.entry))
	list.entry = head
	list.offset = int64(uintptr(unsafe.Pointer(&page.word))) - int64(entry)
	list.next = entry
	if _, _, e := unix.RawSyscall(unix.SYS_SET_ROBUST_LIST, head, unsafe.Offsetof(list.entry), 0); e != 0 {
		started <- fmt.Errorf("set_robust_list: %w", e)
		return
	}
	atomic.StoreUint32(&page.word, uint32(unix.Gettid())|futexWaiters)
	started <- nil
	<-h.release
	list.next = head // empty the list, because the page may be unmapped before the thread exits
}

// markDead marks the process as dead in the page that its peers watch, and stops the thread that
// owns the page's futex.
func (h *holder) markDead(page *lifePage) {
	atomic.StoreUint32(&page.word, ownerDied)
	// Wake one waiter, as the kernel does at a death. That waiter wakes the others.
	_, _, _ = unix.RawSyscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&page.word)), futexWake, 1, 0, 0, 0)
	close(h.release)
	<-h.gone
	// The list stays mapped, because the thread may not have exited yet, and the kernel reads the
	// list at its exit.
}

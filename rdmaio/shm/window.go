//go:build linux && (amd64 || arm64)

package shm

import (
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

// This file has the side of a write permission that belongs to the region's owner. A part of the
// peer's mapping is "open" if it is not write-protected. In a large region only a few parts are
// open at a time, and these are called the window.
//
//  1. fence.grant records the permission. It opens the mapping only if the peer has acknowledged
//     the last revocation. Otherwise fence.slide opens the mapping later.
//  2. In a region with a window, the peer publishes a request (a "want") with the part that it
//     needs. fence.slide opens that part and the next parts, and protects the least recently
//     requested parts again.
//  3. fence.revoke protects everything that is open.

// A peer can write to at most windowParts parts of a large region at a time. These parts are its
// window. When the peer asks for a part, the next partsAhead parts are made writable too, so that a
// sequential writer rarely waits. The rest of the window has the parts that were requested most
// recently, such as a header that is written now and then.
const (
	windowParts = 8
	partsAhead  = 3
)

// partSize returns the size in bytes of the parts in which a region is made writable for a peer. It
// returns 0 if the region is made writable as a whole. That is always so with huge pages, because
// there are few pages to protect.
func (cfg *Config) partSize(r *region) uint64 {
	window := cfg.Window
	if window == 0 && r.size > WholeRegion {
		window = defaultWindow
	}
	if r.huge || window == 0 || r.size <= window {
		return 0
	}
	return uint64(pages((window + windowParts - 1) / windowParts))
}

// slideWindows serves the peers' new requests to make another part of a region writable. It ignores
// peers without write permission.
func (p *Provider) slideWindows() {
	for _, q := range p.windowed {
		if want, acked, ok := q.readPeerPage(); ok && want != q.slidTo && q.fence.slide(want, acked) {
			q.slidTo = want
		}
	}
}

// openDeferred completes the grants of write permission that had to wait, because the peer had not
// acknowledged the previous revocation. A grant stays in p.deferred until it has taken effect or
// has been revoked.
func (p *Provider) openDeferred() {
	p.deferred = slices.DeleteFunc(p.deferred, func(q *queuePair) bool {
		want, acked, ok := q.readPeerPage()
		return ok && q.fence.slide(want, acked) || q.access&rdmaio.RemoteWrite == 0
	})
}

// readPeerPage reads two values from the shared page in which the peer publishes its state
// (lifePage). The result want is the peer's request to make a part of the region writable, and
// acked is its count of acknowledged revocations. ok is false if the peer has no write permission
// or is not connected.
func (q *queuePair) readPeerPage() (want, acked uint64, ok bool) {
	l := q.owner.peers[q.peer].link
	if q.access&rdmaio.RemoteWrite == 0 || l == nil || q.incarnation != l.incarnation {
		return 0, 0, false
	}
	return atomic.LoadUint64(&l.life.wants[q.owner.cfg.Local][q.pd]), q.owner.ackedBy(l), true
}

// ackedBy returns how many of this process's revocations the peer has acknowledged. It returns 0 if
// the peer's count refers to an earlier incarnation of this process.
func (p *Provider) ackedBy(l *link) uint64 {
	if atomic.LoadUint64(&l.life.ackedIncarnation[p.cfg.Local]) != p.cfg.Incarnation {
		return 0
	}
	return atomic.LoadUint64(&l.life.acked[p.cfg.Local])
}

// fence controls the write protection of one peer's mapping of a local region. The goroutine that
// owns the Provider grants and revokes the permission. Both that goroutine and the one that listens
// to peers may change which parts of the region are writable.
type fence struct {
	uffd            int
	address, length uint64 // the mapping's range in the peer's address space
	incarnation     uint64 // the peer's incarnation
	inbound         *inbound
	part            uint64 // the size in bytes of the parts that are unprotected separately, or 0
	// The field written is the number of the part that any peer last asked to write, other than
	// part 0. The next writer is likely to continue there, so a new grant unprotects that part and
	// the partsAhead parts after it.
	written *atomic.Uint32
	served  *uint64 // shared word that tells the peer its last request for a part that was served

	mu       sync.Mutex
	closed   bool
	revoked  uint64 // the count of revocations that the peer must acknowledge before a grant takes effect
	acked    uint64 // the count of revocations that the peer has acknowledged
	granted  bool
	writable bool // the grant is in effect: the peer has acknowledged, and its mapping has been unprotected
	// The field open lists the parts of the mapping that may be unprotected, with the least
	// recently requested part first. All other parts are protected. It is not used if the field
	// part is 0.
	open []uint32
	done uint64 // the peer's last request to unprotect a part that was served under this grant, or 0
}

// revoke revokes the write permission. Its argument is the count of revocations that the peer must
// acknowledge before a new grant takes effect. revoke returns the errors of the function protect.
// After an error, f.open still lists every part that may be unprotected.
//
// If the mapping is divided into parts, revoke protects only the parts in f.open. Protecting the
// whole mapping would take about 60 ns for each page that was ever written, even if the page is
// already protected. All other parts are protected already: the whole mapping was protected at the
// start, and a part leaves f.open only after it is protected again.
func (f *fence) revoke(revocation uint64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.granted, f.writable = false, false
	f.revoked = revocation
	if f.part == 0 {
		return protect(f.uffd, f.address, f.length, true)
	}
	return f.closeAll()
}

// closeAll write-protects all parts of the mapping that f.open lists. It protects adjacent parts
// with one ioctl, because each ioctl flushes the TLB of every processor that runs the peer.
func (f *fence) closeAll() error {
	slices.Sort(f.open)
	for len(f.open) > 0 {
		last := len(f.open) - 1
		first := last
		for first > 0 && f.open[first-1] == f.open[first]-1 {
			first--
		}
		start := uint64(f.open[first]) * f.part
		end := min(uint64(f.open[last]+1)*f.part, f.length)
		if err := protect(f.uffd, f.address+start, end-start, true); err != nil {
			return err
		}
		f.open = f.open[:first]
	}
	return nil
}

// grant grants the write permission. If it returns an error, nothing is granted.
//
// A WRITE must not continue under a later grant. But the owner cannot see whether the peer was
// stopped in the middle of a WRITE when the permission was revoked. So the mapping stays protected
// until the peer has acknowledged the last revocation. The peer acknowledges only while it is not
// copying, and it checks its grant before each copy. Until the mapping is opened, the peer's WRITEs
// stay in its wait queue.
func (f *fence) grant() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.done = 0
	if f.acked >= f.revoked {
		if err := f.openUp(); err != nil {
			return err
		}
	}
	f.granted = true
	return nil
}

// recordAck records how many revocations the peer has acknowledged, and reports whether the grant
// is in effect.
func (f *fence) recordAck(acked uint64) (open bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.acked = max(f.acked, acked)
	return f.writable
}

// openUp puts the grant into effect. If the mapping is not divided into parts, it unprotects the
// whole mapping. Otherwise it unprotects part 0 and the parts where the last writer stopped. After
// an error, it protects the mapping again.
func (f *fence) openUp() error {
	var err error
	if f.part == 0 {
		if err = protect(f.uffd, f.address, f.length, false); err != nil {
			// The failed call may have unprotected some pages. Protect them again, so that the peer
			// cannot write later without a grant.
			_ = protect(f.uffd, f.address, f.length, true)
		}
	} else {
		if err = f.openPart(0); err == nil {
			err = f.openFrom(f.written.Load())
		}
		if err != nil {
			_ = f.closeAll()
		}
	}
	if err != nil {
		return err
	}
	f.writable = true
	return nil
}

// slide first puts a waiting grant into effect, if the peer has acknowledged the last revocation.
// It then serves the peer's request in the argument want, by unprotecting the requested part of the
// mapping. It reports whether the grant is in effect and the request has been served.
func (f *fence) slide(want, acked uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.acked = max(f.acked, acked)
	if !f.granted || !f.writable && (f.acked < f.revoked || f.openUp() != nil) {
		return false
	}
	if !isNewer(want, f.done) {
		return true
	}
	if f.part != 0 {
		part := uint32(want)
		if part >= f.parts() || f.openFrom(part) != nil {
			return false
		}
		if part != 0 { // Part 0 may hold a header, so it does not show where the next writer will continue.
			f.written.Store(part)
		}
	}
	f.done = want
	atomic.StoreUint64(f.served, want)
	return true
}

// isNewer reports whether a peer's first request to unprotect a part is newer than the second. 0
// means no request. Two goroutines serve these requests, and may see them in any order. If an older
// request were served last, the peer would wait for ever to see its newest request served.
func isNewer(want, done uint64) bool {
	return done == 0 && want != 0 || int32(want>>32-done>>32) > 0
}

func (f *fence) parts() uint32 { return uint32((f.length + f.part - 1) / f.part) }

// openFrom unprotects a part of the mapping and the partsAhead parts after it, wrapping around at
// the region's end. It unprotects the requested part last, so that this part stays writable
// longest.
func (f *fence) openFrom(part uint32) error {
	count := f.parts()
	for ahead := min(partsAhead+1, count); ahead > 0; ahead-- {
		if err := f.openPart((part + ahead - 1) % count); err != nil {
			return err
		}
	}
	return nil
}

// openPart unprotects one part of the mapping. If windowParts other parts are already writable, it
// first protects the least recently requested part.
func (f *fence) openPart(part uint32) error {
	if i := slices.Index(f.open, part); i >= 0 {
		f.open = append(slices.Delete(f.open, i, i+1), part)
		return nil
	}
	if len(f.open) == windowParts {
		if err := f.protectPart(f.open[0], true); err != nil {
			return err
		}
		f.open = f.open[:copy(f.open, f.open[1:])]
	}
	f.open = append(f.open, part) // before the ioctl, so that f.open lists every part that may be writable
	return f.protectPart(part, false)
}

func (f *fence) protectPart(part uint32, on bool) error {
	start := uint64(part) * f.part
	return protect(f.uffd, f.address+start, min(f.part, f.length-start), on)
}

// close closes the fence's userfaultfd. f may be nil or already closed.
func (f *fence) close() {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.closed {
		f.closed = true
		f.granted, f.writable = false, false
		unix.Close(f.uffd)
	}
}

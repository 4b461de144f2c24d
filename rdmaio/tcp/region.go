package tcp

import (
	"errors"
	"sync"
	"sync/atomic"

	"exchange/rdmaio"
	"exchange/rdmaio/internal/contract"
)

// region is memory of this process that peers can access. mu implements fencing: it is held for
// every access by a peer, and for every change of a permission.
type region struct {
	mem  []byte // rounded up to whole words
	size uint64 // the size that was registered, in bytes

	wake atomic.Pointer[func()] // set by Provider.NotifyWrites

	mu          sync.Mutex
	permissions [rdmaio.MaxNodes + 1]permission
}

// permission is one peer's permissions for a region, with the connection on which the peer may use
// them.
type permission struct {
	access      rdmaio.Access
	incarnation uint64 // the peer's incarnation that has the permissions
	epoch       uint64 // the write epoch: it counts the revocations of RemoteWrite
	via         *inbound
}

var (
	errDenied   = errors.New("the owner of the memory denied access")
	errReplaced = errors.New("a newer connection replaced this one")
)

// allowed returns nil if the connection is the pair's current one, its peer has the needed
// permission, and the range lies in the region. The caller must hold r.mu.
func (r *region) allowed(in *inbound, need rdmaio.Access, offset, length uint64) error {
	t := &r.permissions[in.from]
	switch {
	case t.via != in:
		return errReplaced
	case t.access&need == 0 || t.incarnation != in.incarnation || !contract.Fits(offset, length, r.size):
		return errDenied
	}
	return nil
}

// write copies one part of a WRITE into the region, if the peer has the permission. The request
// must also carry the current count of revocations (the write epoch), so that a WRITE from before a
// revocation is refused.
func (r *region) write(in *inbound, q *request, src []byte) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.allowed(in, rdmaio.RemoteWrite, q.offset, uint64(len(src))); err != nil {
		return err
	}
	if q.epoch != r.permissions[in.from].epoch {
		return errDenied
	}
	place(r.mem, q.offset, src)
	return nil
}

// NotifyWrites implements rdmaio.Notifier. The transport calls wake after it has
// executed a batch of requests, and before it responds to them. READs also cause a call.
func (p *Provider) NotifyWrites(pd rdmaio.PD, wake func()) { p.regions[pd].wake.Store(&wake) }

// read copies one part of a READ into dst. The parameter whole is the remaining length of the READ,
// including this part. All of that range is checked, so a READ that ends outside the region returns
// no data.
func (r *region) read(in *inbound, offset, whole uint64, dst []byte) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.allowed(in, rdmaio.RemoteRead, offset, whole); err != nil {
		return err
	}
	fetch(dst, r.mem, offset)
	return nil
}

// admit makes the given connection the pair's current one, so that requests on the previous
// connection have no more effect. It returns the peer's write epoch, which counts the revocations
// of its write permission. It also returns the previous connection, which may be nil.
func (r *region) admit(in *inbound) (epoch uint64, before *inbound) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := &r.permissions[in.from]
	before, t.via = t.via, in
	return t.epoch, before
}

// set changes a peer's permissions. If that revokes RemoteWrite, or moves it to a restarted process
// of the peer, set increments the peer's count of revocations (the write epoch). It then returns
// the connection, if any, on which the peer must be notified of the new count. In all other cases
// the returned connection is nil.
func (r *region) set(peer rdmaio.NodeID, incarnation uint64, a rdmaio.Access) (tell *inbound, epoch uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := &r.permissions[peer]
	if t.access&rdmaio.RemoteWrite != 0 && (a&rdmaio.RemoteWrite == 0 || t.incarnation != incarnation) {
		t.epoch++
		tell = t.via
	}
	t.access, t.incarnation = a, incarnation
	return tell, t.epoch
}

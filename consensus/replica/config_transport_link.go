package replica

import (
	"errors"
	"syscall"
	"time"
)

// linkPause is the time between two attempts to open a transport whose port has no link.
const linkPause = 200 * time.Millisecond

// lacksLink reports whether the error says that the RDMA port has no link or no address yet. Both
// are normal when a host boots faster than its switch.
func (r *Replica) lacksLink(err error) bool {
	missing := errors.Is(err, syscall.ENETDOWN) || errors.Is(err, syscall.EADDRNOTAVAIL)
	return missing && r.cfg.Provider.Name == "verbs"
}

// awaitLink calls open until the RDMA port has its link and its address, and returns the result of
// the last call. Meanwhile the status and the server log show why the replica waits.
func (r *Replica) awaitLink(open func() error) error {
	defer r.waits.Store(r.waits.Load())
	var reported time.Time
	for {
		err := open()
		if !r.lacksLink(err) {
			return err
		}
		if r.stopping.Load() {
			return ErrStopping
		}
		why := "this replica waits for its RDMA port: " + err.Error()
		r.waits.Store(&why)
		if time.Since(reported) >= reportEvery && r.cfg.Waits != nil {
			reported = time.Now()
			r.cfg.Waits(why)
		}
		time.Sleep(linkPause)
	}
}

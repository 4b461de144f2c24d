package replica

import (
	"context"
	"net/http"
	"time"
)

// This file has the slow and the hung disks, hosts and links of the simulation of outages.

// stalls reports whether the host's disk does nothing at present.
func (h *host) stalls() bool { return h.diskHangs.Load() || h.frozen.Load() }

// awaitDisk blocks for the time of the given number of syncs, and while the disk hangs. It does not
// block in Open, which runs on the clock's goroutine, or when the process is ending.
func (p *process) awaitDisk(syncs int) {
	h := p.host
	until := time.Now().Add(time.Duration(int64(syncs) * h.syncTime.Load()))
	for (h.stalls() || time.Now().Before(until)) && h.process.Load() == p && !p.replica.Stopping() {
		time.Sleep(5 * h.site.step)
	}
}

// syncIsDue reports whether the journal's waiting entries have waited for as long as a sync takes.
// The clock's goroutine writes the journal, so it must not block in awaitDisk.
func (p *process) syncIsDue() bool {
	if _, waits := p.replica.storage.Synced(); !waits {
		p.syncBegan = time.Now()
	}
	syncTime := time.Duration(p.host.syncTime.Load())
	waited := time.Since(p.syncBegan)
	return p.replica.Stopping() || !p.host.stalls() && (waited == 0 || waited >= syncTime)
}

// RoundTrip carries a request. If network.timed is set, the request and its answer take time, a
// host that is cut off or frozen stays silent, and the sender may give up.
func (l link) RoundTrip(q *http.Request) (*http.Response, error) {
	if !l.timed.Load() {
		return l.handle(q)
	}
	var answer *http.Response
	var err error
	answered := make(chan struct{})
	go func() {
		oneWay := time.Duration(l.roundTrip.Load()) / 2
		time.Sleep(oneWay)
		if !l.isSilent(q.URL.Host) {
			answer, err = l.handle(q)
			time.Sleep(oneWay)
			close(answered)
		}
	}()
	select {
	case <-answered:
		return answer, err
	case <-q.Context().Done():
		return nil, context.Cause(q.Context())
	case <-time.After(headerTimeout):
		return nil, context.DeadlineExceeded
	}
}

// isSilent reports whether a request to the address gets neither an answer nor a refusal.
func (l link) isSilent(address string) bool {
	l.wires.Lock()
	to := l.at[address]
	l.wires.Unlock()
	return to.frozen.Load() || l.from != nil && l.from.host.frozen.Load() || to.process.Load() != nil && l.to(address) == nil
}

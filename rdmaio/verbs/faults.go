//go:build verbs && linux && cgo

package verbs

/*
#include "device.h"
*/
import "C"

import (
	"errors"
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"

	"exchange/internal/blocking"
	"exchange/rdmaio"
)

// notice passes a line for the log to Config.Notice.
func (p *Provider) notice(id rdmaio.NodeID, what string) {
	if p.cfg.Notice != nil {
		p.cfg.Notice(id, what)
	}
}

// setProblem records a failure of the card that needs a restart of the process. It keeps only the
// first failure, because that one causes the later failures.
func (p *Provider) setProblem(what string) {
	err := fmt.Errorf("verbs: %s: %s", p.port.name, what)
	if p.problem.CompareAndSwap(nil, &err) {
		p.notice(p.cfg.Local, err.Error())
	}
}

// setPortDown records a change of the port's state.
func (p *Provider) setPortDown(down bool) {
	switch was := p.portDown.Swap(down); {
	case down && !was:
		p.notice(p.cfg.Local, p.portDownError().Error())
	case was && !down:
		p.notice(p.cfg.Local, fmt.Sprintf("verbs: %s is active again", p.port.name))
	}
}

func (p *Provider) portDownError() error {
	return fmt.Errorf("verbs: %s is down: check the link", p.port.name)
}

// cardProblem returns the failure that prevents the card from reaching any peer, or nil.
func (p *Provider) cardProblem() error {
	if err := p.problem.Load(); err != nil {
		return *err
	}
	if p.portDown.Load() {
		return p.portDownError()
	}
	return nil
}

// ownProblem returns the failures that the card has reported, or nil. A failure that affects all
// peers (cardProblem) is returned alone. Otherwise the result has the last error for each listed
// peer, unless a later request to that peer has succeeded. ownProblem takes no lock, so the
// goroutine that polls the Provider may call it often.
func (p *Provider) ownProblem() error {
	if err := p.cardProblem(); err != nil {
		return err
	}
	var all []error
	for _, r := range p.peers {
		if r == nil || r.listed() == "" {
			continue
		}
		if err := r.fault.Load(); err != nil {
			all = append(all, fmt.Errorf("verbs: process %d: %w", r.id, *err))
		}
	}
	return errors.Join(all...)
}

// connectFailed reports that the card refused to connect a queue pair to the peer.
func (r *peer) connectFailed(err error) {
	r.fault.Store(&err)
	r.setProblem(err)
}

// reportFailure records and logs the status and the vendor's code of a failed request, unless the
// request was only refused or flushed. A pair does not log the same status twice in a row without a
// success in between, because the owner loop may retry a silent peer for ever.
func (q *queuePair) reportFailure(done *C.struct_x_done) {
	switch done.status {
	case C.IBV_WC_WR_FLUSH_ERR, C.IBV_WC_REM_ACCESS_ERR, C.IBV_WC_REM_INV_REQ_ERR:
		return // These are the ordinary results of fencing.
	}
	err := fmt.Errorf("%s failed a request from GID %s to GID %s: %s (status %d, vendor error %#x)",
		q.owner.port.name, gidText(q.from.source.gid), gidText(q.remote.end.gid),
		C.GoString(C.ibv_wc_status_str(C.enum_ibv_wc_status(done.status))), int(done.status), uint32(done.vendor))
	q.peer.fault.Store(&err)
	if q.peer.reported[q.pd] != uint32(done.status) {
		q.peer.reported[q.pd] = uint32(done.status)
		q.owner.notice(q.peer.id, "verbs: "+err.Error())
	}
}

// forgetFailure clears the recorded failure after a successful request.
func (q *queuePair) forgetFailure() {
	q.peer.reported[q.pd] = C.IBV_WC_SUCCESS
	if q.peer.fault.Load() != nil {
		q.peer.fault.Store(nil)
	}
}

// watchDevice reads the device's events, which would otherwise pile up in the kernel, and reports
// failures. It returns when the transport closes or the device is removed. After a removal, the
// descriptor is always ready but has no events, so polling it would spin.
func (p *Provider) watchDevice() {
	fds := []unix.PollFd{
		{Fd: int32(p.port.c.context.async_fd), Events: unix.POLLIN},
		{Fd: int32(p.stopped), Events: unix.POLLIN},
	}
	for {
		_, err := blocking.Poll(fds, -1)
		if errors.Is(err, syscall.EINTR) {
			continue
		}
		if err != nil || fds[1].Revents != 0 {
			return
		}
		err = p.takeEvents()
		if err != nil || fds[0].Revents&(unix.POLLERR|unix.POLLHUP|unix.POLLNVAL) != 0 {
			p.setProblem("the device was removed: start the process again when it is back")
			return
		}
	}
}

// takeEvents handles all pending events of the device. It returns an error if they cannot be read.
func (p *Provider) takeEvents() error {
	for {
		var port C.int
		event := C.x_event(p.port.c.context, &port)
		switch {
		case event == -C.EAGAIN || event == -C.EINTR:
			return nil
		case event < 0:
			return syscall.Errno(-event)
		case event == C.IBV_EVENT_CQ_ERR:
			p.setProblem("a completion queue has failed: restart the process")
		case event == C.IBV_EVENT_DEVICE_FATAL:
			p.setProblem("the device has failed: start the process again when it is back")
		case port == p.port.c.port: // A device also reports the events of its other ports.
			p.setPortDown(event == C.IBV_EVENT_PORT_ERR)
		}
	}
}

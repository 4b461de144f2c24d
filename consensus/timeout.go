package consensus

import "exchange/internal/planted"

// This file computes the failure timeout. The transport reports at once that a process has died. A
// process that only hangs counts as failed ("silent") when its heartbeat counter has not changed
// for silentIntervals heartbeats. But on a busy machine, a healthy replica sometimes waits that
// long for a processor. So each node measures two kinds of delay:
//
//   - how late its own heartbeats are,
//   - for how many heartbeats a voter's counter stopped before it continued.
//
// The timeout grows with the second longest recent delay, because a single delay says little.
// Delays that are nearly as long as the normal timeout are ignored. Such a replica was stopped or
// cut off until another replica took over, which says nothing about the processors. So the timeout
// has an upper bound, and on a quiet machine it does not grow.

const (
	// silentIntervals is the normal failure timeout, in heartbeats. Each peer has a liveness score,
	// which falls by one for each heartbeat without progress. This many heartbeats take it from
	// scoreMax to below scoreDead.
	silentIntervals = scoreMax - scoreDead + 1
	// stoppedIntervals is the shortest delay that is ignored, in heartbeats. Such a delay means
	// that the replica was suspended, not that it waited for a processor. A leader that is
	// suspended until another replica leads is delayed by about silentIntervals. The limit is
	// lower, so that it still catches that delay, which is measured only in whole heartbeats.
	stoppedIntervals = silentIntervals * 3 / 4
	// delayFactor times the second longest recent delay is added to the timeout. The factor is
	// large, because delays are measured for only a few seconds. The longest delay in an hour is
	// several times longer, and should not cause a failover either.
	delayFactor = 15
	// delayWindow is the length of a measuring window, in heartbeats. A delay is remembered for one
	// to two windows.
	delayWindow = 2000
)

// delays has the two longest delays of the current window and of the previous window, in ns.
type delays struct {
	until         int64
	present, last [2]int64
}

// note records a delay, unless it is at most three heartbeat intervals or at least
// stoppedIntervals. A wake-up may take three intervals even on a quiet machine, for example while
// another process starts.
func (d *delays) note(delay, now, interval int64) {
	if delay <= 3*interval || delay >= stoppedIntervals*interval {
		return
	}
	d.add(delay, now, delayWindow*interval)
}

func (d *delays) add(delay, now, window int64) {
	d.turn(now, window)
	switch {
	case delay > d.present[0]:
		d.present = [2]int64{delay, d.present[0]}
	case delay > d.present[1]:
		d.present[1] = delay
	}
}

// turn begins a new measuring window if the current window has ended.
func (d *delays) turn(now, window int64) {
	if now < d.until {
		return
	}
	d.last = d.present
	if now >= d.until+window {
		d.last = [2]int64{}
	}
	d.present = [2]int64{}
	d.until = now + window
}

// second returns the second longest delay of the current and the previous window together.
func (d *delays) second() int64 {
	return max(min(d.present[0], d.last[0]), d.present[1], d.last[1])
}

// extendedTimeout returns the extended failure timeout on a busy machine, in ns. It returns 0 on a
// quiet machine, where the normal timeout of silentIntervals heartbeats applies.
func (n *Node) extendedTimeout() int64 {
	n.delays.turn(n.now, delayWindow*n.cfg.HeartbeatInterval)
	if d := n.delays.second(); d > 0 && !planted.Bug("silence not adapted to delays") {
		return silentIntervals*n.cfg.HeartbeatInterval + delayFactor*d
	}
	return 0
}

// silentAfter returns the failure timeout: how long a peer may make no progress before it counts as
// failed, in ns.
func (n *Node) silentAfter() int64 {
	return max(n.extendedTimeout(), silentIntervals*n.cfg.HeartbeatInterval)
}

package consensus

import "exchange/internal/planted"

// How long a silent peer counts as alive. The fabric says at once that a process died; one that
// merely stands still is given up when its counter has not moved for silentIntervals heartbeats. On
// a busy machine a healthy replica waits as long as that for a processor, now and then, and so do
// the others. So everyone measures:
//
//   - how late its own heartbeats are,
//   - for how many heartbeats a counter stood still that then went on.
//
// From the second longest such delay of late follows what may be added. A single one says little.
// None is nearly as long as the silence itself: who stood still for that long was stopped, or cut
// off, until another one led, and says nothing about the processors. So there is a bound, and on a
// quiet machine nothing is added.

const (
	// silentIntervals is how many heartbeats without a move take the score of one that lived from
	// the top to below scoreDead.
	silentIntervals = scoreMax - scoreDead + 1
	// stoppedIntervals is the shortest delay that counts as a stop. A leader that is stopped until
	// another one leads wakes up after silentIntervals, or sooner by what measuring in whole
	// heartbeats leaves out.
	stoppedIntervals = silentIntervals * 3 / 4
	// delayFactor is how many times as long as the second longest delay a peer may stand still on
	// top of that: the longest of an hour is several times that of a few seconds.
	delayFactor = 15
	// delayWindow is for how many heartbeats a delay is remembered at least, and twice that at
	// most.
	delayWindow = 2000
)

// delays are the longest of a window and of the one before, ns.
type delays struct {
	until         int64
	present, last [2]int64
}

// note takes in a delay. Three intervals are what a wake-up may take on a quiet machine too, while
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

// turn begins a new window when the present one is over.
func (d *delays) turn(now, window int64) {
	if now < d.until {
		return
	}
	d.last = d.present
	if now >= d.until+window {
		d.last = [2]int64{}
	}
	d.present, d.until = [2]int64{}, now+window
}

// second is the second longest.
func (d *delays) second() int64 {
	return max(min(d.present[0], d.last[0]), d.present[1], d.last[1])
}

// patience is how long a peer's counter may stand still, in addition to what the score takes; 0 on
// a quiet machine.
func (n *Node) patience() int64 {
	n.delays.turn(n.now, delayWindow*n.cfg.HeartbeatInterval)
	if d := n.delays.second(); d > 0 && !planted.Bug("silence not adapted to delays") {
		return silentIntervals*n.cfg.HeartbeatInterval + delayFactor*d
	}
	return 0
}

// silentAfter is how long a peer may stand still before it counts as silent, ns.
func (n *Node) silentAfter() int64 {
	return max(n.patience(), silentIntervals*n.cfg.HeartbeatInterval)
}

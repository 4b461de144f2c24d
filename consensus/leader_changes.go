package consensus

import "fmt"

// Changes counts the changes of leader that a node saw, by the reason why the previous leadership
// ended. A leader that loses its majority and then leads again is counted only by itself: the
// permissions for the other logs did not change.
type Changes struct {
	First      uint64 // no earlier leader, as far as this node knew
	Died       uint64 // the leader's process had ended
	Silent     uint64 // it had stood still for too long
	HandedOver uint64 // it had been asked to
	GaveUp     uint64 // it had lost its majority or its own log, or had stopped
}

// cause is what ended a leadership.
type cause uint8

const (
	causeNone cause = iota
	causeFirst
	causeDied
	causeSilent
	causeHandedOver
	causeGaveUp
	causes
)

// blame records what ended the last leadership. The first cause counts: attempts that fail do not
// change the leader.
func (n *Node) blame(c cause) {
	if n.cause == causeNone {
		n.cause = c
	}
}

// succeeded counts the change when there is a new leader.
func (n *Node) succeeded() {
	n.changes[n.cause]++
	n.cause = causeNone
}

// countedChanges are the changes since this node started.
func (n *Node) countedChanges() Changes {
	c := &n.changes
	return Changes{First: c[causeFirst], Died: c[causeDied], Silent: c[causeSilent], HandedOver: c[causeHandedOver], GaveUp: c[causeGaveUp]}
}

// gaveWay is the reason of a leader or candidate that grants its own log to another replica; its
// status reason says more.
const gaveWay = "this replica gave up the leadership"

// whyNotHolder returns the reason why the present holder loses the permission for our log.
func (n *Node) whyNotHolder() (cause, string) {
	switch h := n.byID[n.holder]; {
	case n.holder == 0:
		return causeFirst, "no earlier leader known"
	case n.holder == n.cfg.Local && n.handedOver:
		return causeHandedOver, gaveWay
	case n.holder == n.cfg.Local:
		return causeGaveUp, gaveWay
	case h.died:
		return causeDied, fmt.Sprintf("replica %d died", h.id)
	case !h.alive:
		return causeSilent, fmt.Sprintf("replica %d is silent", h.id)
	case h.stalled:
		return causeSilent, fmt.Sprintf("replica %d stalled", h.id)
	case h.fresh.flags&flagHandedOver != 0:
		return causeHandedOver, fmt.Sprintf("replica %d does not lead", h.id)
	default:
		return causeGaveUp, fmt.Sprintf("replica %d does not lead", h.id)
	}
}

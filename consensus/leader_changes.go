package consensus

import "fmt"

// Changes counts the changes of leader that a node has seen, by the reason why the previous
// leadership ended. If a leader loses its majority and then leads again, only that leader counts a
// change. Its followers do not, because the same replica keeps write permission for their logs.
type Changes struct {
	First      uint64 // this node knew of no earlier leader
	Died       uint64 // the leader's process ended
	Silent     uint64 // the leader made no progress for too long
	HandedOver uint64 // the leader passed the leadership on deliberately
	GaveUp     uint64 // the leader gave up, for example because it lost its majority
}

// cause is the reason why a leadership ended.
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

// recordCause records why the last leadership ended. It keeps the first cause until there is a new
// leader, because a failed attempt to lead does not count as a change of leader.
func (n *Node) recordCause(c cause) {
	if n.cause == causeNone {
		n.cause = c
	}
}

// countLeaderChange counts a change of leader under the recorded cause. Call it when there is a new
// leader.
func (n *Node) countLeaderChange() {
	n.changes[n.cause]++
	n.cause = causeNone
}

// countedChanges returns the changes of leader since this node started.
func (n *Node) countedChanges() Changes {
	c := &n.changes
	return Changes{
		First: c[causeFirst], Died: c[causeDied], Silent: c[causeSilent],
		HandedOver: c[causeHandedOver], GaveUp: c[causeGaveUp],
	}
}

// gaveWay is the reason in the WriterChanged event when a leader or candidate grants another
// replica write permission for its own log. Status.Reason keeps the more exact reason from
// stepDown.
const gaveWay = "this replica gave up the leadership"

// whyNotHolder returns the reason why the replica that has write permission for this log (n.holder)
// loses that permission.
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
	case h.published.flags&flagHandedOver != 0:
		return causeHandedOver, fmt.Sprintf("replica %d does not lead", h.id)
	default:
		return causeGaveUp, fmt.Sprintf("replica %d does not lead", h.id)
	}
}

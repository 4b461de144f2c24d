package book

import "math"

// An OUCH gateway sends a receipt when its client has kept sending for a while after a report, and
// the FIX gateways of releases up to 1.2.0 did the same. That does not prove that the client has
// read the report: its reading thread may be stuck. So after such a receipt, a fill is only
// presumed to be read. It stays in the queue undelivered.missed, and is repeated after a reset.
// These receipts are proofs, and drop the fill: that of a Disconnect, that of an OUCH login with a
// sequence number, and from cluster version 17 on every FIX receipt.

// A session keeps its latest maxPresumed fills that are presumed to be read. While all sessions
// together have maxPresumedOfAll, a session can only grow to fewPresumed.
const (
	maxPresumed      = 1 << 14
	maxPresumedOfAll = 1 << 17
	fewPresumed      = 1 << 8
)

// provenFrom returns the lowest sequence number for which the command's receipt is a proof. A FIX
// engine asks for the messages that it has missed, but an OUCH client can skip them.
func (c *Command) provenFrom(rules clusterVersion) uint64 {
	switch {
	case !rules.keepsFillsUntilRead(), rules.confirmsOnlyByProof() && c.Protocol != OUCH:
		return 0
	case c.Kind != Disconnect:
		return math.MaxUint64
	case c.Protocol == OUCH:
		return c.receipt().From
	}
	return 0
}

// changesPosition reports whether the report is a fill, or the cancel of a trade.
func (r *keptReport) changesPosition() bool {
	kind := r.Kind
	if kind == CarriedOver {
		kind = r.Original().Kind
	}
	return kind == Filled || kind == TradeCancelled
}

// presumeRead keeps a copy of a fill that the client has probably read.
func (d *delivery) presumeRead(p *period, r *keptReport) {
	if p.presumed >= maxPresumed || p.presumed >= fewPresumed && d.presumed >= maxPresumedOfAll {
		d.dropOldestPresumed(p)
	}
	kept := d.reports.push(&p.missed)
	kept.number, kept.made = r.number, presumedRead
	kept.set(&r.Event)
	d.reports.foreseeWrite(kept)
	p.presumed++
	d.presumed++
}

// acceptPresumed is called when a session's connection was lost with its replica. Under cluster
// version 16, that connection's presumed fills then count as read.
func (d *delivery) acceptPresumed(rules clusterVersion, session uint16) {
	if rules.confirmsOnlyByProof() {
		return
	}
	p := &d.periods[session]
	d.dropPresumed(p, func(r *keptReport) bool { return r.Index >= p.offered })
}

// dropOldestPresumed drops the session's oldest presumed fill. If other reports stand before that
// fill, the whole queue has to be copied. It then drops half of the fills, to make that rare.
func (d *delivery) dropOldestPresumed(p *period) {
	if oldest := p.missed.first(); oldest.made == presumedRead {
		d.reports.foreseeDrop(oldest)
		d.pop(p, &p.missed)
		return
	}
	stay := p.presumed / 2
	d.dropPresumed(p, func(*keptReport) bool { return p.presumed > stay })
}

// dropPresumed offers each presumed fill of a session to a function, oldest first, and drops the
// fill if the function returns true.
func (d *delivery) dropPresumed(p *period, drops func(*keptReport) bool) {
	if p.presumed == 0 {
		return
	}
	for range p.missed.len {
		if r := p.missed.first(); r.made == presumedRead && drops(r) {
			d.pop(p, &p.missed)
		} else {
			*d.reports.push(&p.missed) = *r
			d.reports.pop(&p.missed)
		}
	}
}

// pop removes the oldest report from one of a session's queues.
func (d *delivery) pop(p *period, q *reportQueue) {
	if q.first().made == presumedRead {
		p.presumed--
		d.presumed--
	}
	d.reports.pop(q)
}

// countPresumed counts a session's presumed fills after they were read from a snapshot.
func (d *delivery) countPresumed(p *period) {
	for _, r := range p.missed.all {
		if r.made == presumedRead {
			p.presumed++
			d.presumed++
		}
	}
}

package sim

import "exchange/rdmaio"

// Some cards do not execute separate WRITEs in the order of posting, even on one pair. A WRITE may
// overtake an earlier WRITE when data travels in several packets or over several paths to memory.
// (ibv_query_qp_data_in_order says what a card promises.) Config.Overtaking simulates such a card.
// It keeps the guarantees that every card gives:
//
//   - WRITEs to the same bytes stay in order.
//   - A READ sees the WRITEs that were posted before it.
//   - A request completes only when all earlier requests have taken effect.

// WritesInOrder implements rdmaio.Ordered. It returns true if Config.Overtaking is 0.
func (p *Provider) WritesInOrder() bool { return p.net.cfg.Overtaking == 0 }

// overtake simulates a card that reorders WRITEs. It picks a WRITE that is not the next in its
// queue, and makes it visible before the earlier requests. The simulation may tear that WRITE, so
// that only a part becomes visible. overtake reports whether it found a suitable WRITE.
func (n *Network) overtake(q *QueuePair) bool {
	var able [8]uint64
	found := 0
	for i := q.placed + 1; i != q.tail && found < len(able); i++ {
		r := q.at(i)
		if r.opcode != rdmaio.Write || r.deadline-n.cfg.RetryTime+n.cfg.MinLatency > n.now {
			// No WRITE overtakes a READ, and no WRITE arrives sooner than MinLatency after it was
			// posted.
			break
		}
		if !r.early && !r.half && q.overlapsNoEarlier(i) && q.target(r.opcode, r.grant, r.remote, len(r.local)) != nil {
			able[found] = i
			found++
		}
	}
	if found == 0 {
		return false
	}
	r := q.at(able[n.rng.IntN(found)])
	dst := q.target(r.opcode, r.grant, r.remote, len(r.local))
	if !n.placeTorn(q, r, dst) {
		r.early = true
		copy(dst, r.source())
	}
	return true
}

// overlapsNoEarlier reports whether the request at position i has no remote byte in common with any
// earlier request that has not reached the peer yet.
func (q *QueuePair) overlapsNoEarlier(i uint64) bool {
	r := q.at(i)
	for k := q.placed; k != i; k++ {
		if o := q.at(k); o.remote < r.remote+uint64(len(r.local)) && r.remote < o.remote+uint64(len(o.local)) {
			return false
		}
	}
	return true
}

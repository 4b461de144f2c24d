package ouch

import "hash/maphash"

// keptDelivered is the most reports that the exchange repeats in a new session.
const keptDelivered = 1 << 17

var deliveredSeed = maphash.MakeSeed()

// delivered recognizes the reports that a new session repeats. It compares all their bytes,
// because both sides of a trade have one Match Number, and a test market may use it again.
type delivered struct {
	hashes []uint64 // a ring buffer for the latest reports
	count  int
	// earlier counts each hash of the earlier sessions, until the new session's first System Event.
	earlier map[uint64]int
}

func (d *delivered) endSession() {
	d.earlier = make(map[uint64]int, len(d.hashes))
	for _, hash := range d.hashes {
		d.earlier[hash]++
	}
}

// add records a message. It returns false if an earlier session has delivered that message.
func (d *delivered) add(message []byte) bool {
	hash := maphash.Bytes(deliveredSeed, message)
	if d.earlier[hash] > 0 {
		d.earlier[hash]--
		return false
	}
	if len(d.hashes) < keptDelivered {
		d.hashes = append(d.hashes, 0)
	}
	d.hashes[d.count%keptDelivered] = hash
	d.count++
	return true
}

// isNew reports whether the initiator has not delivered a report yet. The exchange keeps executions
// much longer than cancels, so cancels must not displace them here.
func (i *Initiator) isNew(r *Report, message []byte) bool {
	switch {
	case r.Type == Executed, r.Type == BrokenTrade:
		return i.trades.add(message)
	case r.Type == Canceled, r.Type == AIQCanceled, r.Type == Replaced && r.State == StateDead:
		return i.cancels.add(message)
	case r.Type == SystemEvent:
		i.trades.earlier, i.cancels.earlier = nil, nil
	}
	return true
}

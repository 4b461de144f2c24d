package book

// Only cluster version 13, and the upgrade from it, reach this file. That version has blotters (the
// lists of orders and fills for REST), but does not record which entries they have dropped. The
// method keepsHorizons reports whether a version records that.

// presumedHorizon estimates which orders and fills a blotter (a REST session's list of orders and
// fills) has dropped, for a cluster version that does not record that. It assumes that a blotter
// has dropped entries only if all blotters together are nearly full, and this blotter is among the
// fullest. It also assumes that the oldest entries were dropped first.
func (all *blotters) presumedHorizon(b *blotter) (h WebHorizon) {
	const near = 2 * droppedAtOnce
	ended := func(b *blotter) int { return b.ended.Len() }
	if all.ended > KeptWebOrders-near && ended(b) > max(ended(all.fullest(ended))-near, 0) {
		first := b.ended.Find(b.endings[0])
		h.Order, h.Created = first.ID, first.Ended
		for id, o := range b.ended.Above(first.ID) { // dropped orders may have ids above first.ID too
			h.Order = id
			if o.Created > first.Ended {
				break
			}
		}
	}
	fills := func(b *blotter) int { return b.fills.Len() }
	if all.fills > KeptWebFills-near && fills(b) > fills(all.fullest(fills))-near {
		for position, f := range b.fills.Above(0) {
			h.Fill, h.FillTime = position-1, f.Time
			break
		}
	}
	return h
}

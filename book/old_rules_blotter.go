package book

// Only cluster version 13, and the change from it to a newer one, reach this file. That version has
// blotters, but does not keep how far back they reach (keepsHorizons).

// presumedHorizon is for older rules, which keep none. Only a blotter that is among the fullest at
// the bound can have dropped something, and that has ended before all that it still has.
func (all *blotters) presumedHorizon(b *blotter) (h WebHorizon) {
	const near = 2 * droppedAtOnce
	ended := func(b *blotter) int { return b.ended.Len() }
	if all.ended > KeptWebOrders-near && ended(b) > max(ended(all.fullest(ended))-near, 0) {
		first := b.ended.Find(b.endings[0])
		h.Order, h.Created = first.ID, first.Ended
		for id, o := range b.ended.Above(first.ID) { // a dropped id may lie among these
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

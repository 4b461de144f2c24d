package ouch

import "exchange/book"

// addDetailTags adds a tag to a Replaced report for each of these terms that the order has: a
// minimum quantity, a display size, and an expiry (in seconds from the event's time).
func (r *Report) addDetailTags(e *book.Event, instrument *Instrument, dir Directory) {
	if e.Details() == 0 {
		return
	}
	d, _ := dir.Details(e.Details())
	if d.MinQty != 0 {
		r.Tags.Set(TagMinQty, uint64(d.MinQty*instrument.Lot))
	}
	if d.Display != 0 {
		r.Tags.Set(TagMaxFloor, uint64(d.Display*instrument.Lot))
	}
	if e.TIF == book.GoodTillDate && d.Expire > e.Time {
		r.Tags.Set(TagExpireTime, uint64((d.Expire-e.Time+second/2)/second))
	}
}

package book

// spillsDetails reports whether the oldest optional order fields leave memory during the day, so
// that no request is rejected for them (order_details_batches.go).
func (rules rulesVersion) spillsDetails() bool { return rules >= MakersBehaviour }

// dropsFormerFields reports whether a full history of orders' former fields drops its oldest entry,
// and whether a TradeCancel can bring the fields of its trade. Earlier versions reject the request
// that would add an entry.
func (rules rulesVersion) dropsFormerFields() bool { return rules >= MakersBehaviour }

// reducesOverRate reports whether a Replace above its session's rate is executed if it only lowers
// the order's quantity (session_rate.go).
func (rules rulesVersion) reducesOverRate() bool { return rules >= MakersBehaviour }

// repeatsPriceBand reports whether the feed repeats the price band of a running call phase after a
// halt, after a resume, and on a new day.
func (rules rulesVersion) repeatsPriceBand() bool { return rules >= MakersBehaviour }

package book

// boundsCorrectionsByOrders reports whether only the terms of its orders bound a correction. The
// instrument's minimum value does not count then, and an order without a limit takes any price.
func (rules rulesVersion) boundsCorrectionsByOrders() bool { return rules >= MakersBehaviour }

package book

// remembersEarlierNumbers reports whether the market remembers an OUCH session's UserRefNums of
// earlier days (session_ouch_days.go). In earlier versions, only the gateway looks for resends.
func (rules rulesVersion) remembersEarlierNumbers() bool { return rules >= MakersBehaviour }

// keepsLatestFormerNumbers reports whether an OUCH session's latest former UserRefNums always find
// their orders, including those of rejected Replaces (session_ouch_former.go).
func (rules rulesVersion) keepsLatestFormerNumbers() bool { return rules >= MakersBehaviour }

// sellsIncludeShortSales reports whether an OUCH Mass Cancel with Side S cancels short sales too.
func (rules rulesVersion) sellsIncludeShortSales() bool { return rules >= MakersBehaviour }

// keepsFillsUntilRead reports whether a fill is repeated after a reset unless the client has shown
// that it read the fill (session_delivery_presumed.go).
func (rules rulesVersion) keepsFillsUntilRead() bool { return rules >= MakersBehaviour }

// knowsPastRequests reports whether the ids of earlier days still find the orders that stayed open,
// and the answers to mass cancels (day_past_requests.go).
func (rules rulesVersion) knowsPastRequests() bool { return rules >= MakersBehaviour }

package book

// This file lists what cluster version 16 has changed, in the same way as rules_names.go.

// walksOwnOrders reports whether a sweep of one firm's orders visits only that firm's orders, while
// the firm's new orders wait. A mass cancel is then refused only for the firm's own work.
func (rules rulesVersion) walksOwnOrders() bool { return rules >= MakersBehaviour }

// endsVoidsFirst reports whether the void orders in the way of an incoming order end before that
// order is checked.
func (rules rulesVersion) endsVoidsFirst() bool { return rules >= MakersBehaviour }

// endsWithdrawnAtOnce reports whether a waiting order that a sweep selects is cancelled right after
// its acceptance, and not when the sweep reaches it.
func (rules rulesVersion) endsWithdrawnAtOnce() bool { return rules >= MakersBehaviour }

// sparesImmediateOrders reports whether a client's mass cancel leaves the orders that cannot rest.
// From cluster version 20 on, it cancels them again.
func (rules rulesVersion) sparesImmediateOrders() bool {
	return rules >= MakersBehaviour && rules < SafeBehaviour
}

// waitsForAuctions reports whether a request waits for a running auction instead of being rejected.
func (rules rulesVersion) waitsForAuctions() bool { return rules >= MakersBehaviour }

// hasSeveralLines reports whether a request can wait although no instrument is busy. A snapshot
// then stores what each request waits for.
func (rules rulesVersion) hasSeveralLines() bool { return rules >= MakersBehaviour }

// reducesBehindReplace reports whether a reduction cuts its order at once although a Replace of the
// order is waiting.
func (rules rulesVersion) reducesBehindReplace() bool { return rules >= MakersBehaviour }

// refusesDisabledChains reports whether an OUCH Replace of a waiting request is rejected while
// order entry is disabled. In earlier versions, it gets no answer.
func (rules rulesVersion) refusesDisabledChains() bool { return rules >= MakersBehaviour }

// reducesInEveryPhase reports whether a Replace that only lowers the quantity is accepted in a
// halt and in every phase.
func (rules rulesVersion) reducesInEveryPhase() bool { return rules >= MakersBehaviour }

// reducesByOUCHReplace reports whether an OUCH Replace that only lowers the quantity counts as a
// reduction (session_ouch_reduction.go).
func (rules rulesVersion) reducesByOUCHReplace() bool { return rules >= MakersBehaviour }

// ticksAfterOUCHRequest reports whether an OUCH request that needs nothing more, such as a Replace,
// also does a Tick's piece of all unfinished work. A waiting request then does that in the middle
// of another piece, so that the work of a command has no bound.
func (rules rulesVersion) ticksAfterOUCHRequest() bool { return rules < MakersBehaviour }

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

// boundsCorrectionsByOrders reports whether only the terms of its orders bound a correction. The
// instrument's minimum value does not count then, and an order without a limit takes any price.
func (rules rulesVersion) boundsCorrectionsByOrders() bool { return rules >= MakersBehaviour }

// freezesAccounts reports whether an operator can freeze a participant (operator_freeze.go).
func (rules rulesVersion) freezesAccounts() bool { return rules >= MakersBehaviour }

// keepsFeesWithinFunds reports whether a buy for an amount of money never costs more than that
// amount. In earlier versions, the fees that are rounded up for each fill can exceed it.
func (rules rulesVersion) keepsFeesWithinFunds() bool { return rules >= MakersBehaviour }

// knowsOmnibus reports whether a participant can have the setting AccountTerms.Omnibus.
func (rules rulesVersion) knowsOmnibus() bool { return rules >= MakersBehaviour }

// takesWebAccounts reports whether a REST order can have an account.
func (rules rulesVersion) takesWebAccounts() bool { return rules >= MakersBehaviour }

// keepsEntryChangesApart reports whether the audit log has a separate list for the single changes
// of an action that changes several entries of the reference data.
func (rules rulesVersion) keepsEntryChangesApart() bool { return rules >= MakersBehaviour }

// namesCancelledAccount reports whether the answer to a mass cancel has the account that the
// request has selected.
func (rules rulesVersion) namesCancelledAccount() bool { return rules >= MakersBehaviour }

// namesOrderInWebReject reports whether the reject of a REST cancel describes its order.
func (rules rulesVersion) namesOrderInWebReject() bool { return rules >= MakersBehaviour }

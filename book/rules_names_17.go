package book

// This file lists what cluster version 17 has changed, in the same way as rules_names.go.

// confirmsOnlyByProof reports whether each FIX receipt is a proof that the client has read its
// reports, and the failure of a replica confirms nothing (session_delivery_presumed.go).
func (rules rulesVersion) confirmsOnlyByProof() bool { return rules >= contractsBehaviour }

// guardsPastIDs reports whether a client order id of an earlier day finds only an order of the
// request's account, and is not enough to change an order (day_past_requests.go).
func (rules rulesVersion) guardsPastIDs() bool { return rules >= contractsBehaviour }

// beginsOUCHSessionsAfresh reports whether a reset forgets an OUCH account's earlier UserRefNums,
// and whether it sets the flag closeUnreported.
func (rules rulesVersion) beginsOUCHSessionsAfresh() bool { return rules >= contractsBehaviour }

// rejectsRetiredAtOnce reports whether a new order of a removed or moved session is rejected on
// arrival. In earlier versions, it may wait until the session is closed, and then gets no answer.
func (rules rulesVersion) rejectsRetiredAtOnce() bool { return rules >= contractsBehaviour }

// releasesBeforePhase reports whether the requests that have waited for a finished auction take
// part in the next auction, even if SetPhase comes before the next Tick.
func (rules rulesVersion) releasesBeforePhase() bool { return rules >= contractsBehaviour }

// freesNumberFirst reports whether the UserRefNum of a waiting Replace whose order has ended is
// freed before the check for resends. In version 16, that check ignores a new request with this
// UserRefNum.
func (rules rulesVersion) freesNumberFirst() bool { return rules >= contractsBehaviour }

// grantsWholeCapacity reports whether a participant can have AccountTerms.WholeCapacity.
func (rules rulesVersion) grantsWholeCapacity() bool { return rules >= contractsBehaviour }

// namesFullBook reports whether a participant without shares gets BookFull when an instrument has
// no room for another trailing stop or all-or-none order. In version 16, the reason names a share.
func (rules rulesVersion) namesFullBook() bool { return rules >= contractsBehaviour }

// keepsStopsWithFunds reports whether a stop with funds may have a time in force other than
// ImmediateOrCancel, and so outlive the day.
func (rules rulesVersion) keepsStopsWithFunds() bool { return rules >= contractsBehaviour }

// repeatsRejectedFunds reports whether the reject of a REST order has the order's funds.
func (rules rulesVersion) repeatsRejectedFunds() bool { return rules >= contractsBehaviour }

// packsUndelivered reports whether a snapshot stores each undelivered report as its difference from
// the previous one (session_delivery_packed.go).
func (rules rulesVersion) packsUndelivered() bool { return rules >= contractsBehaviour }

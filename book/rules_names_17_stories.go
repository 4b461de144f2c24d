package book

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

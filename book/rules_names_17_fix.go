package book

// confirmsOnlyByProof reports whether each FIX receipt is a proof that the client has read its
// reports, and the failure of a replica confirms nothing (session_delivery_presumed.go).
func (rules rulesVersion) confirmsOnlyByProof() bool { return rules >= contractsBehaviour }

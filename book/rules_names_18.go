package book

// This file lists what cluster version 18 has changed, in the same way as rules_names.go.

// repeatsUntilLogonTaken reports whether each FIX Logon after a reset repeats the undelivered
// reports, until the client has taken up the new sequence numbers (session_delivery_period.go).
func (rules rulesVersion) repeatsUntilLogonTaken() bool { return rules >= repeatsBehaviour }

// awaitsOUCHClose reports whether the first OUCH login after a reset waits for the Disconnect of
// the old connection, and otherwise gets that connection's fills again. In version 17, a login
// before that Disconnect drops the fills that are presumed to be read.
func (rules rulesVersion) awaitsOUCHClose() bool { return rules >= repeatsBehaviour }

// Package leader creates the commands that the leading replica proposes by itself. The book has no
// clock and reads no file. So everything that depends on the time or on settings has to become a
// command, and this package does that. The loop takes these commands (Leader.Take) before the
// commands of clients.
//
// In this package, a "plan" is the schedule in a replica's configuration file.
//
//	leader.go    the queue, and the methods that the loop calls
//	start.go     opening the market as it is configured
//	founding.go  asking the other replicas before a new market opens
//	version.go   raising the cluster version when all replicas support a newer one
//	bounds.go    the limits of orders and ids that all replicas have room for
//	schedule.go  adopting the schedule in the files of a majority
//	next_day.go  beginning trading days by that schedule
//	phases.go    following calendars, and ending call phases
//	outage.go    what comes first after an outage of the whole cluster
//	expiry.go    which markets stay closed while the time is in doubt
//	ticks.go     advancing the market's time when no orders arrive
//	pieces.go    pacing large work, which the market does in pieces
//	editor.go    an operator's changes of reference data
//	rights.go    checking an operator's login against the queued changes
package leader

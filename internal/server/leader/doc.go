// Package leader has what the leading replica does besides passing clients' commands on. The book
// has no clock and reads no file, so all that time or settings decide becomes a command here. The
// loop takes these commands (Leader.Take) before those of clients.
//
//	leader.go    the queue, and what the loop calls
//	start.go     bringing the market to its configured start
//	founding.go  the first rules of a new cluster
//	listings.go  instruments of the file, under rules without reference data
//	rules.go     raising the rules version when all replicas know a newer one
//	bounds.go    the lowest limits among the replicas
//	schedule.go  the schedule in the files of a majority
//	next_day.go  beginning days by that schedule
//	phases.go    calendars, and the ends of calls
//	outage.go    what comes first after the whole cluster was away
//	ticks.go     time without orders
//	pieces.go    the pieces of large work, and what comes before them
//	editor.go    an operator's changes of reference data
//	rights.go    whether an operator's login holds in the order of the log
package leader

// Package peers compares a replica with the other members of its cluster: their states, clocks,
// programs, settings, limits and schedules. It only learns and reports. Package leader decides what
// follows from it.
//
//	monitor.go         the questions, once a second, and the comparison of states
//	hashes.go          this replica's state hashes after its last commands
//	clock.go           the time of day, which follows a majority of the clocks
//	clock_readings.go  how the other voters' clocks are read
//	versions.go        the newest rules version that all programs know
//	settings.go        the settings that must be equal
//	tables.go          what all replicas' tables have room for
//	schedules.go       the schedule in the files of a majority
//	proof_secret.go    the key of the proofs of passwords, on which all agree
package peers
